using KvStore.Cli.Arguments;
using KvStore.Cli.Connections;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;

namespace KvStore.Cli.Verbs;

/// <summary>
/// Runs <c>kv voters</c>: shows the nodes that are asked at the levels above one, or changes them.
/// </summary>
internal sealed class VotersCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Asks the node, prints its answer, and returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        string[] change = line.Data!.Words switch
        {
            [] => [],
            ["add", var name] => ["ADD", name],
            ["remove", var name] => ["REMOVE", name],
            ["replace", var former, var name] => ["ADD", name, "REMOVE", former],
            _ => throw new UsageException($"voters takes {DataArguments.Verbs["voters"].Takes}"),
        };
        using var connection = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        var reply = await connection.AskAsync(["KVDATA", "VOTERS", .. change]);
        var exitCode = ReplyOutput.Print(reply, line, terminal);
        // On standard error, so that the output stays a list of names.
        if (change.Length == 0
            && !reply.IsError
            && await connection.AskAsync(["KVDATA", "VOTERS", "PENDING"]) is { Kind: ReplyKind.Bulk } pending)
            terminal.WriteError($"kv: {pending}");
        return exitCode;
    }
}
