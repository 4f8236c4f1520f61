using KvStore.EndToEnd.Tests.Partitions;
using KvStore.EndToEnd.Tests.Processes;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Hangfire on the second and third node at level linearizable, while the first leads and fails.</summary>
[Trait("Category", "Slow")]
public sealed class LinearizableHangfireTests(ITestOutputHelper output)
{
    private const int JobsPerFault = 120;

    // The timeout is long, because a busy machine must not look like a lost majority.
    private static readonly string[] Settings =
    [
        "--set", "kv.consistency.level=linearizable",
        "--set", "kv.consistency.voters=3",
        "--set", "kv.consistency.timeout=60s",
    ];

    [Fact]
    public async Task Each_job_runs_once_and_no_call_fails_when_the_leader_is_killed_or_paused()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3, Settings);
        await using var load = await HangfireLoad.StartAsync(
            cluster.Nodes.Skip(1).Select(static node => $"127.0.0.1:{node.GatewayPort}"));
        var faults = 2 * Races.UpTo(20);
        for (var fault = 0; fault < faults; fault++)
            await FailLeaderAsync(cluster, load, kills: fault % 2 == 0);
        await VerifyAsync(load, faults);
    }

    [NetworkFact]
    public async Task Each_job_runs_once_and_no_call_fails_when_the_leader_is_isolated_or_cut_one_way()
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(stableAfter: "10m", Settings);
        await using var load = await HangfireLoad.StartAsync(
            cluster.Nodes.Skip(1).Select(RoutedTunnel.EndpointOf), new RoutedTunnel(cluster));
        var faults = 2 * Races.UpTo(20);
        for (var fault = 0; fault < faults; fault++)
            await CutLeaderAsync(cluster, load, isolates: fault % 2 == 0);
        await VerifyAsync(load, faults);
    }

    private async Task VerifyAsync(HangfireLoad load, int faults)
    {
        await load.UntilIdleAsync();
        output.WriteLine($"{load.Accepted} jobs through {faults} faults");
        load.Accepted.ShouldBe(faults * JobsPerFault);
        load.Refusals.ShouldBeEmpty();
        load.Lost.ShouldBeEmpty();
        load.Repeated.ShouldBeEmpty();
    }

    private static async Task CutLeaderAsync(RoutedCluster cluster, HangfireLoad load, bool isolates)
    {
        var victim = cluster.Nodes[0];
        // Its peers decline to follow a node whose link has only just come back, or has been flapping.
        await Eventually.AreTrueAsync(
            async () => await victim.AskAsync("CONSISTENCY all\nDEL nothing\nKVCLUSTER LEADER n1") == "OK\n0\nOK"
                && (await Task.WhenAll(cluster.Nodes.Select(static node => node.AskAsync("INFO replication"))))
                    .All(static info => info.Contains("\nleader:n1", StringComparison.Ordinal)),
            () => $"n1 does not vote and lead:\n{victim.Output}");
        var enqueued = load.EnqueueAsync(JobsPerFault);
        await load.UntilMoreHaveRunAsync(JobsPerFault / 10);
        // Alone, this loses only the packets that go to the leader.
        cluster.Network.Cut(1);
        int[] others = isolates ? [2, 3] : [];
        Array.ForEach(others, other => cluster.Network.CutLink(1, other));
        await enqueued;
        await load.UntilIdleAsync();
        Array.ForEach(others, other => cluster.Network.HealLink(1, other));
        cluster.Network.Heal(1);
        await cluster.UntilWholeAsync();
    }

    private static async Task FailLeaderAsync(ClusterUnderTest cluster, HangfireLoad load, bool kills)
    {
        var victim = cluster.Nodes[0];
        await Eventually.AreTrueAsync(
            async () => await victim.TalkAsync($"CONSISTENCY all\nDEL nothing\nKVCLUSTER LEADER {victim.Name}\n") ==
                "OK\n0\nOK\n" && await cluster.UntilOneLeaderAsync() == victim,
            () => $"{victim.Name} does not vote and lead:\n{victim.Output}");
        var enqueued = load.EnqueueAsync(JobsPerFault);
        await load.UntilMoreHaveRunAsync(JobsPerFault / 10);
        if (kills)
            await victim.KillAsync();
        else
            victim.Pause();
        await enqueued;
        await load.UntilIdleAsync();
        if (kills)
            await cluster.RestartAsync(victim);
        else
            victim.Resume();
        await cluster.WaitUntilReadyAsync();
    }
}
