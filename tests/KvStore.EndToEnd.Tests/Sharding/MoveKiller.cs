using KvStore.Client;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Sharding;

/// <summary>A node's part in a move.</summary>
internal enum Victim
{
    Sender,
    Importer,
    DonorFollower,
    ReceiverFollower,
    Rebalancer,
}

/// <summary>Runs a rebalance, and kills and restarts nodes in the phases of its moves.</summary>
/// <param name="cluster">The cluster.</param>
/// <param name="untilProgress">Waits until the clients have succeeded many more times.</param>
/// <param name="output">Gets a line for each kill.</param>
internal sealed class MoveKiller(ShardedCluster cluster, Func<Task> untilProgress, ITestOutputHelper output)
{
    public const string Copying = "copying";
    public const string Fenced = "fenced";
    public const string Committed = "committed";

    /// <summary>So slow that the first move copies until the throttle is lifted.</summary>
    private const string Crawl = "5";

    /// <summary>Rebalances with kills. Those while copying must come first.</summary>
    public async Task RebalanceAsync(string[] options, params (Victim Victim, string Phase)[] kills)
    {
        await using var kv = cluster.StartKv(["rebalance", "--yes", "--throttle", Crawl, .. options]);
        await UntilAsync(status => status.IsRebalancing() || kv.HasExited);
        kv.HasExited.ShouldBeFalse(kv.Output);
        foreach (var (victim, _) in kills.Where(static kill => kill.Phase == Copying))
            await KillAsync(victim, await UntilAsync(HasCopiedKeys));
        await UntilAsync(HasCopiedKeys);
        await cluster.AskAsync("KVSHARDS", "THROTTLE", 0);
        foreach (var (victim, phase) in kills.Where(static kill => kill.Phase != Copying))
        {
            // These phases are short. If the polls miss one, the kill comes in the next, or not at all.
            await UntilAsync(static status => PhaseOf(status) == Copying || !status.IsRebalancing());
            var seen = await UntilAsync(
                status => PhaseOf(status) == phase || PhaseOf(status) == Committed || !status.IsRebalancing());
            if (seen.Move() is not null)
                await KillAsync(victim, seen);
        }
        // The first kv may have lost its node. This one waits for the same rebalance.
        await cluster.RunKvAsync(["rebalance", "--yes", .. options]);
        (await cluster.StatusAsync()).Find("rebalance")!.Text("error").ShouldBeEmpty();
    }

    private static string? PhaseOf(Reply status) => status.Move()?.Text("phase");

    private static bool HasCopiedKeys(Reply status) => PhaseOf(status) == Copying && status.Move()!.Number("keys") > 0;

    private static string NameOf(Victim victim, Reply status)
    {
        var group = status.Group(victim switch
        {
            Victim.Sender or Victim.DonorFollower => status.Move()!.Text("from"),
            Victim.Importer or Victim.ReceiverFollower => status.Move()!.Text("to"),
            _ => status.Text("first-group"),
        });
        var wantsLeader = victim is not (Victim.DonorFollower or Victim.ReceiverFollower);
        return group.NodeNames().First(name => name == group.Text("leader") == wantsLeader);
    }

    private async Task KillAsync(Victim victim, Reply status)
    {
        var (node, move) = (cluster[NameOf(victim, status)], status.Move()!);
        await node.KillAsync();
        output.WriteLine(
            $"{DateTime.UtcNow:HH:mm:ss.fff} killed {node.Name} ({victim}): "
            + $"{move.Text("from")} -> {move.Text("to")}, {move.Text("phase")}");
        // Its group still has a majority, so every key must be served again without it.
        await untilProgress();
        await cluster.RestartAsync(node);
    }

    // Also waits for leaders, since the victims are found by them.
    private async Task<Reply> UntilAsync(Func<Reply, bool> condition)
    {
        Reply? status = null;
        await Eventually.AreTrueAsync(
            async () => condition(status = await cluster.StatusAsync())
                && status.Groups().All(static group => group.Text("leader").Length > 0),
            () => $"the rebalance does not advance: {status}",
            interval: TimeSpan.FromMilliseconds(1));
        return status!;
    }
}
