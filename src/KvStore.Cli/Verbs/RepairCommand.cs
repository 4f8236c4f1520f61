using KvStore.Cli.Arguments;
using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Verbs;

/// <summary>
/// Runs <c>kv repair</c>: has a node compare its data with every peer's and exchange what differs, and watches until
/// that is done.
/// </summary>
internal sealed class RepairCommand(CommandLine line, Terminal terminal)
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(200);

    /// <summary>Repairs and returns the exit code.</summary>
    public Task<int> RunAsync() => new GroupRunner(line, terminal).OnEachAsync(RepairAsync);

    private async Task<int> RepairAsync(NodeConnection connection, NodeGroup? group, Terminal output)
    {
        await connection.AskAsync("KVDATA", "REPAIR");
        using var progress = new Progress(terminal);
        Reply status;
        while (true)
        {
            status = await connection.AskAsync("KVDATA", "REPAIR", "STATUS");
            if (status.Number("done") != 0)
                break;
            progress.Show(
                string.Join(
                    ", ",
                    status.Field("peers").Items.Select(
                        static p => $"{p.Text("peer")} {p.Text("phase")} {p.Number("percent")}%")));
            await terminal.Pause(BetweenLooks);
        }
        progress.Clear();
        var peers = status.Field("peers").Items;
        foreach (var name in await AwayReplicas.FindAsync(connection, peers.Select(static peer => peer.Text("peer"))))
            output.WriteError($"kv: {name} was not repaired: it is away");
        if (line.Json)
            return Math.Max(ReplyOutput.Print(status, line, output), ExitCodeOf(peers));
        foreach (var peer in peers)
            output.WriteLine(Line(peer));
        if (peers.Count == 0)
            output.WriteLine("this node has no peers");
        return ExitCodeOf(peers);
    }

    private static int ExitCodeOf(IReadOnlyList<Reply> peers) =>
        peers.Any(IsFailed) ? ExitCode.ErrorReply : ExitCode.Ok;

    private static bool IsFailed(Reply peer) => peer.Text("phase") == "failed";

    private static string Line(Reply peer)
    {
        if (IsFailed(peer))
            return $"{peer.Text("peer")}: failed at {peer.Number("percent")}%; it resumes automatically when the peer is reachable";
        return peer.Number("slots-differing") == 0
            ? $"{peer.Text("peer")}: identical"
            : $"{peer.Text("peer")}: {peer.Number("slots-differing")} slots differed; received {peer.Number("received")} entries, sent {peer.Number("sent")}";
    }
}
