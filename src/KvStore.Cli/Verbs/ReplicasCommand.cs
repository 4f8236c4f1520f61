using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Verbs;

/// <summary>Runs <c>kv replicas</c>: the replicas that the cluster keeps deletions for.</summary>
internal sealed class ReplicasCommand(CommandLine line, Terminal terminal)
{
    /// <summary>Prints them and returns the exit code.</summary>
    public Task<int> RunAsync() => new GroupRunner(line, terminal).OnEachAsync(PrintAsync);

    private async Task<int> PrintAsync(NodeConnection connection, NodeGroup? group, Terminal output)
    {
        var replicas = await connection.AskAsync("KVDATA", "REPLICAS");
        if (line.Json)
            return ReplyOutput.Print(replicas, line, output);
        foreach (var replica in replicas.Items)
            output.WriteLine(Line(replica));
        return ExitCode.Ok;
    }

    private static string Line(Reply replica)
    {
        var lag = replica.Number("lag");
        return $"{replica.Text("name")} | {Since(replica)}{(lag >= 0 ? $" | lag {lag}" : "")} | store {replica.Text("store")} | start {replica.Text("start")}";
    }

    /// <summary>The state of a replica, and since when it is in it.</summary>
    public static string Since(Reply replica)
    {
        var sinceMs = replica.Number("since-ms");
        return replica.Text("state") + (sinceMs > 0
            ? $" since {DateTimeOffset.FromUnixTimeMilliseconds(sinceMs):yyyy-MM-ddTHH:mm:ssZ}"
            : "");
    }
}
