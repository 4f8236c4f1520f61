using System.Text;
using System.Text.Json;
using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Groups;

/// <summary>A verb's work on one group. The group is null in a cluster that has only one.</summary>
internal delegate Task<int> GroupVerb(NodeConnection connection, NodeGroup? group, Terminal terminal);

/// <summary>Runs a verb that is about one group on every group, or on the group of a node.</summary>
internal sealed class GroupRunner(CommandLine line, Terminal terminal)
{
    /// <summary>
    /// Runs a verb on each group, and returns the highest exit code. With several groups each line of the output begins
    /// with its group, and JSON is <c>{"groups":{name:output}}</c>. A group that fails does not stop the others.
    /// </summary>
    public async Task<int> OnEachAsync(GroupVerb verb)
    {
        using var asked = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        if (await ClusterLayout.AskIfSeveralAsync(asked, line.Endpoint!) is not { } layout)
            return await verb(asked, null, terminal);
        var exitCode = ExitCode.Ok;
        var members = new List<string>();
        foreach (var group in layout.InUse)
        {
            var (code, output) = await CaptureAsync(verb, group);
            exitCode = Math.Max(exitCode, code);
            var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            if (line.Json)
                members.Add($"{Quoted(group.Name)}:{string.Concat(lines)}");
            else
                Array.ForEach(lines, text => terminal.WriteLine($"{group.Name} | {text}"));
        }
        if (line.Json)
            terminal.WriteOutput(Encoding.UTF8.GetBytes($"{{\"groups\":{{{string.Join(',', members)}}}}}\n"));
        return exitCode;
    }

    /// <summary>Connects to a node in the group of a member.</summary>
    public Task<NodeConnection> ConnectToGroupOfMemberAsync(string name) => ConnectAsync(layout => Task.FromResult(
        layout.Groups.FirstOrDefault(g => g.Nodes.Any(n => n.Name == name))
        ?? throw new FailedException($"no group has a node '{name}'; kv shards lists them")));

    /// <summary>Connects to a node in the group of a registered replica, which need not be a member now.</summary>
    /// <param name="name">The replica.</param>
    /// <param name="isMeant">Chooses among replicas of that name. A node that changed its group has two.</param>
    public Task<NodeConnection> ConnectToGroupOfReplicaAsync(string name, Func<Reply, bool> isMeant) =>
        ConnectAsync(async layout =>
        {
            NodeGroup? found = null;
            NoConnectionException? failure = null;
            foreach (var group in layout.InUse.OrderByDescending(static g => g.Nodes.Any(static n => n.IsAsked)))
            {
                try
                {
                    using var connection = await group.ConnectAsync(line);
                    var replicas = (await connection.AskAsync("KVDATA", "REPLICAS")).Items;
                    if (replicas.Any(r => r.Text("name") == name && isMeant(r)))
                        return group;
                    found ??= replicas.Any(r => r.Text("name") == name) ? group : null;
                }
                catch (NoConnectionException error)
                {
                    failure = error;
                }
            }
            return found ?? throw (Exception?)failure
                ?? new FailedException($"there is no replica '{name}'; kv replicas lists them");
        });

    private static string Quoted(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    private async Task<NodeConnection> ConnectAsync(Func<ClusterLayout, Task<NodeGroup>> choose)
    {
        var asked = await NodeConnection.OpenAsync(line.Endpoint!, line.Timeout);
        ClusterLayout? layout;
        try
        {
            layout = await ClusterLayout.AskIfSeveralAsync(asked, line.Endpoint!);
        }
        catch
        {
            asked.Dispose();
            throw;
        }
        if (layout is null)
            return asked;
        asked.Dispose();
        return await (await choose(layout)).ConnectAsync(line);
    }

    private async Task<(int ExitCode, string Output)> CaptureAsync(GroupVerb verb, NodeGroup group)
    {
        using var output = new MemoryStream();
        var captured = new Terminal(terminal.Input, output, terminal.Error)
        {
            Prompt = terminal.Prompt,
            Pause = terminal.Pause,
            Mask = terminal.Mask,
        };
        try
        {
            using var connection = await group.ConnectAsync(line);
            return (await verb(connection, group, captured), Encoding.UTF8.GetString(output.ToArray()));
        }
        catch (Exception error) when (error is NoConnectionException or RefusedException or FailedException)
        {
            var exitCode = error is NoConnectionException ? ExitCode.NoConnection : ExitCode.ErrorReply;
            if (line.Json)
                return (exitCode, $"{{\"error\":{Quoted(error.Message)}}}");
            terminal.WriteError($"{group.Name} | kv: {error.Message}");
            return (exitCode, "");
        }
    }
}
