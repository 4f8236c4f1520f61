using System.Text.Json;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>Runs <c>kv history --purge</c> on one node after the other. It fails unless it has reached all.</summary>
internal sealed class PurgeCommand(CommandLine line, Terminal terminal)
{
    private const string Warning = "All nodes delete their history. No earlier moment can then be restored from them.";

    /// <summary>A purge takes as long as a snapshot.</summary>
    private static readonly TimeSpan SnapshotTime = TimeSpan.FromMinutes(30);

    private readonly List<string> _purged = [];
    private readonly SortedSet<string> _forgotten = new(StringComparer.Ordinal);
    private readonly SortedDictionary<string, string> _failed = new(StringComparer.Ordinal);

    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync()
    {
        if (line.Data!.Words.Count > 0)
            throw new UsageException("history --purge takes no folder: it purges the running cluster");
        var questions = new DiscardCommands(line, terminal);
        questions.RequireConfirmable("history --purge");
        var layout = await ClusterLayout.AskAsync(line);
        if (!await questions.ConfirmAsync(Warning, "purge", "to continue"))
            return ExitCode.ErrorReply;
        foreach (var group in layout.Owners.Where(static group => group.Nodes.Count == 0))
            _failed[$"group {group.Name}"] = "none of its nodes is running";
        foreach (var node in layout.Nodes)
            await PurgeAsync(node);
        _purged.ForEach(name => _failed.Remove(name));
        if (line.Json)
            terminal.WriteLine(JsonSerializer.Serialize(new { purged = _purged, failed = _failed }));
        foreach (var name in _forgotten.Except(_purged.Concat(_failed.Keys), StringComparer.Ordinal))
            terminal.WriteError($"kv: warning: {name} was removed or forgotten; its data folder still has its history");
        foreach (var (name, reason) in _failed)
            terminal.WriteError($"kv: {name} may still have its history: {reason}");
        return _failed.Count == 0 ? ExitCode.Ok : ExitCode.ErrorReply;
    }

    private async Task PurgeAsync(GroupNode node)
    {
        try
        {
            using var connection = await node.ConnectIfReachableAsync(line);
            foreach (var replica in (await connection.AskAsync("KVDATA", "REPLICAS")).Items)
            {
                if (replica.Text("state") == "forgotten")
                    _forgotten.Add(replica.Text("name"));
                else
                    _failed.TryAdd(replica.Text("name"), "it is away; purge again when it is back");
            }
            connection.ExtendTimeout(SnapshotTime);
            var reply = await connection.SendAsync("KVHISTORY", "PURGE");
            if (reply.IsError && !reply.ToString().EndsWith("kv.durability is off", StringComparison.Ordinal))
                throw new RefusedException(reply);
            _purged.Add(node.Name);
            if (!line.Json)
                terminal.WriteLine($"{node.Name}: {(reply.IsError ? "keeps no history" : "purged")}");
        }
        catch (Exception error) when (error is NoConnectionException or RefusedException)
        {
            _failed[node.Name] = error.Message;
        }
    }
}
