using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>Runs <c>kv cluster remove NAME</c>: starts the removal on the nodes, and follows it.</summary>
internal sealed class RemoveCommand(CommandLine line, Terminal terminal)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _name = line.Cluster!.Address!;

    /// <summary>Returns the exit code once the node is removed, however long that takes.</summary>
    public async Task<int> RunAsync()
    {
        var confirmation = new DiscardCommands(line, terminal);
        confirmation.RequireConfirmable($"cluster remove {_name}");
        using var connection = await new GroupRunner(line, terminal)
            .ConnectToGroupOfReplicaAsync(_name, static replica => replica.Text("state") == "live");
        var progress = await AskAsync(connection, "STATUS");
        var warning = $"""
            {_name} hands its vote and its writes over to the other nodes, and exits.
            It will not start on its data folder again.
            """;
        if (progress.Text("step") == "none" && !await confirmation.ConfirmAsync(warning, _name, "to remove it"))
            return ExitCode.ErrorReply;
        try
        {
            progress = await FollowAsync(connection, progress);
        }
        catch (NoConnectionException error)
        {
            throw new NoConnectionException(
                $"{error.Message}; the removal may go on, so repeat this command at a node that stays");
        }
        if (line.Json)
            return ReplyOutput.Print(progress, line, terminal);
        terminal.WriteLine($"{_name} is removed");
        return ExitCode.Ok;
    }

    private async Task<Reply> FollowAsync(NodeConnection connection, Reply progress)
    {
        for (var shown = ""; progress.Text("step") != "removed";)
        {
            // Also after a lost request, or a restart of the node.
            if (progress.Text("step") == "none")
                progress = await AskAsync(connection);
            var text = $"[{progress.Number("number")}/{progress.Number("steps")}] {_name}: {progress.Text("detail")}";
            if (text != shown && !line.Json)
                terminal.WriteLine(shown = text);
            await terminal.Pause(PollInterval);
            progress = await AskAsync(connection, "STATUS");
        }
        return progress;
    }

    private async Task<Reply> AskAsync(NodeConnection connection, params string[] options)
    {
        var reply = await connection.SendAsync(["KVCLUSTER", "REMOVE", _name, .. options]);
        OlderNode.Check(reply, line);
        return reply.IsError ? throw new RefusedException(reply) : reply;
    }
}
