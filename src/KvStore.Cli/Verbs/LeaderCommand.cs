using KvStore.Cli.Arguments;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Verbs;

/// <summary>Runs <c>kv cluster leader [NAME]</c>: prints the command leader, or moves the role to a node.</summary>
internal sealed class LeaderCommand(CommandLine line, Terminal terminal)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits up to <c>--timeout</c> for the named leader, or for any, and prints its name.</summary>
    public async Task<int> RunAsync()
    {
        var groups = new GroupRunner(line, terminal);
        if (line.Cluster!.Address is not { } wanted)
            return await groups.OnEachAsync((connection, _, output) => PrintAsync(connection, wanted: null, output));
        using var node = await groups.ConnectToGroupOfMemberAsync(wanted);
        await node.AskAsync("KVCLUSTER", "LEADER", wanted);
        return await PrintAsync(node, wanted, terminal);
    }

    private async Task<int> PrintAsync(NodeConnection connection, string? wanted, Terminal output)
    {
        for (var waited = TimeSpan.Zero; ; waited += PollInterval)
        {
            var reply = await connection.AskAsync("KVCLUSTER", "LEADER");
            var leader = reply.Kind == ReplyKind.Null ? null : reply.ToString();
            if (leader is not null && (wanted is null || leader == wanted))
                return ReplyOutput.Print(reply, line, output);
            if (waited >= line.Timeout)
                throw new FailedException(Failure(wanted, leader));
            await terminal.Pause(PollInterval);
        }
    }

    private string Failure(string? wanted, string? leader) => leader is null
        ? $"{line.Endpoint} knows no command leader after {line.Timeout.TotalSeconds:0.###} s; it may be loading"
        : $"{wanted} did not become the command leader within {line.Timeout.TotalSeconds:0.###} s; it is {leader}";
}
