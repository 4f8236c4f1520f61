using System.Diagnostics.CodeAnalysis;
using KvStore.Client;
using KvStore.Simulator.Clients.Generators;

namespace KvStore.Simulator.Clients;

/// <summary>
/// Finds the replies to commands that were sent between MULTI and EXEC: each is first told that it is queued, and EXEC
/// brings the answers of all, or one error for all. A script that calls the commands is answered like EXEC.
/// </summary>
internal sealed class TransactionReplies(int commands, bool isScript = false)
{
    // Stands for EXEC's null in the history: none of the commands ran.
    private static readonly Reply WatchBroken = Parse("-EXECABORT a watched key has changed\r\n"u8);

    // MULTI and EXEC are answered too.
    private int _awaited = isScript ? 1 : commands + 2;

    /// <summary>
    /// Whether a transaction may hold the command: one that ends it leaves what follows without an EXEC.
    /// </summary>
    public static bool MayHold(string[] command) => command[0] is not ("RESET" or "QUIT" or Mistakes.Raw);

    /// <summary>Takes the next reply; true when it was EXEC's, with the answer to each command.</summary>
    public bool TryComplete(Reply reply, [NotNullWhen(true)] out IReadOnlyList<Reply>? answers)
    {
        answers = --_awaited > 0 ? null
            : reply.IsError ? [.. Enumerable.Repeat(reply, commands)]
            : reply.Kind == ReplyKind.Null ? [.. Enumerable.Repeat(WatchBroken, commands)]
            : reply.Items;
        return answers is not null;
    }

    private static Reply Parse(ReadOnlySpan<byte> bytes)
    {
        var reader = new ReplyReader();
        reader.Append(bytes);
        return reader.TryRead(out var reply) ? reply : throw new FormatException("The reply is incomplete.");
    }
}
