using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A first seed that is restarted out of reach founds a second cluster of the same database.</summary>
[Trait("Category", "Slow")]
public sealed class TwoClustersTests
{
    private const string StartAlone = "kv.consistency.without-majority=serve";

    [NetworkFact]
    public Task They_become_one_by_themselves_and_keep_the_writes_of_both() => RunAsync(isTold: false);

    [NetworkFact]
    [Trait("Category", "Gate")]
    public Task They_become_one_when_an_operator_says_heal() => RunAsync(isTold: true);

    [NetworkFact]
    [Trait("Category", "Gate")]
    public async Task A_first_seed_that_reaches_the_others_joins_them_and_founds_nothing()
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(stableAfter: "10m");

        var restarted = await cluster.RestartAsync(cluster.Nodes[0]);

        // It takes writes by now, so it is in a cluster.
        (await restarted.AskAsync("CLUSTER INFO")).ShouldContain("cluster_known_nodes:3");
    }

    [NetworkFact]
    public async Task A_first_seed_that_waits_for_a_majority_serves_no_stale_data_and_finds_its_cluster()
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync(stableAfter: "3s");
        (await cluster.Nodes[0].AskAsync("SET k old")).ShouldBe("OK");
        await cluster.UntilIdenticalAsync(keys: 1);
        cluster.Network.Cut(1);
        var alone = await cluster.RelaunchAsync(cluster.Nodes[0]);
        (await cluster.Nodes[1].AskAsync("SET k new")).ShouldBe("OK");
        await alone.UntilInfoAsync("kvstore_members:1", "waiting_for_majority:1");
        (await alone.AskAsync("GET k")).ShouldStartWith("ERR LOADING");

        cluster.Network.Heal(1);

        await alone.UntilInfoAsync("loading:0");
        (await alone.AskAsync("GET k")).ShouldBe("new");
    }

    [NetworkFact]
    public async Task A_side_that_the_voters_forgot_returns_by_itself_and_sets_its_writes_aside()
    {
        await using var cluster = new RoutedCluster();
        await cluster.StartAsync("3s", "--set", StartAlone, "--set", "kv.replication.forget-after=5s");
        cluster.Network.Cut(1);
        var alone = await cluster.RestartAsync(cluster.Nodes[0]);
        (await alone.AskAsync("FLUSHALL\nSET k v")).ShouldBe("OK\nOK");
        await cluster.Nodes[1].UntilInfoAsync("kvstore_members:2", "replicas_forgotten_by_vote:1");

        cluster.Network.Heal(1);

        await cluster.UntilWholeAsync();
        await alone.UntilInfoAsync("set_aside_backups:1");
        await alone.UntilLoggedAsync("the FLUSHALL of");
        alone.Output.ShouldMatch(@"the FLUSHALL of \d{4}-\d\d-\d\d [\d:]+Z");
    }

    private static async Task RunAsync(bool isTold)
    {
        await using var cluster = new RoutedCluster();
        // Without a disk the restarted node is a stranger, which only an operator merges.
        await cluster.StartAsync("3s", "--set", StartAlone, "--set", $"kv.durability={(isTold ? "off" : "on")}");
        cluster.Network.Cut(1);
        var (alone, majority) = (await cluster.RestartAsync(cluster.Nodes[0]), cluster.Nodes[1]);
        await alone.UntilInfoAsync("kvstore_members:1");
        await majority.UntilInfoAsync("kvstore_members:2");
        SteadyWriter[] writers = isTold ? [new(majority)] : [new(alone), new(majority)];

        cluster.Network.Heal(1);
        if (isTold)
        {
            await majority.UntilInfoAsync("clusters_outside:1");
            (await majority.AskAsync("KVCLUSTER HEAL")).ShouldContain("told to join the cluster of 2");
        }
        await cluster.UntilWholeAsync();

        var written = await Task.WhenAll(writers.Select(static writer => writer.StopAsync()));
        await cluster.UntilIdenticalAsync(written.Sum());
    }
}
