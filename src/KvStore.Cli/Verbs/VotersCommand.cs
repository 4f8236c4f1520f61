using KvStore.Cli.Arguments;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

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
        var groups = new GroupRunner(line, terminal);
        if (change.Length == 0)
            return await groups.OnEachAsync(ListAsync);
        using var connection = await groups.ConnectToGroupOfReplicaAsync(
            change[1], replica => change[0] == "ADD" ? replica.Text("state") == "live" : replica.Number("votes") != 0);
        return ReplyOutput.Print(await connection.AskAsync(["KVDATA", "VOTERS", .. change]), line, terminal);
    }

    private async Task<int> ListAsync(NodeConnection connection, NodeGroup? group, Terminal output)
    {
        var exitCode = ReplyOutput.Print(await connection.AskAsync("KVDATA", "VOTERS"), line, output);
        // On standard error, so that the output stays a list of names.
        if (await connection.AskAsync("KVDATA", "VOTERS", "PENDING") is { Kind: ReplyKind.Bulk } pending)
            output.WriteError(group is null ? $"kv: {pending}" : $"{group.Name} | kv: {pending}");
        return exitCode;
    }
}
