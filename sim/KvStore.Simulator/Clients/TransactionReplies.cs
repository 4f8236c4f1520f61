using System.Diagnostics.CodeAnalysis;
using KvStore.Client;
using KvStore.Simulator.Clients.Generators;

namespace KvStore.Simulator.Clients;

/// <summary>
/// Finds the replies to commands that were sent between MULTI and EXEC: each is first told that it is queued, and EXEC
/// brings the answers of all, or one error for all.
/// </summary>
internal sealed class TransactionReplies(int commands)
{
    // MULTI and EXEC are answered too.
    private int _awaited = commands + 2;

    /// <summary>
    /// Whether a transaction may hold the command: one that ends it leaves what follows without an EXEC.
    /// </summary>
    public static bool MayHold(ClientOperation operation) =>
        operation.Command is not ("RESET" or "QUIT" or Mistakes.Raw);

    /// <summary>Takes the next reply; true when it was EXEC's, with the answer to each command.</summary>
    public bool TryComplete(Reply reply, [NotNullWhen(true)] out IReadOnlyList<Reply>? answers)
    {
        answers = --_awaited > 0 ? null
            : reply.IsError ? [.. Enumerable.Repeat(reply, commands)]
            : reply.Items;
        return answers is not null;
    }
}
