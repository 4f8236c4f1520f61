using KvStore.Engine.Membership;

namespace KvStore.Engine.Tests.Membership;

/// <summary>Which nodes a membership asks, and when it founds a cluster itself.</summary>
public sealed class SeedPlanTests
{
    [Theory]
    [InlineData("1,2,3", true, 2, "1,3,4", "1,2,3,4", false)]
    [InlineData("1,2,3", true, 1, "2,3,4", "1,2,3,4", true)]
    [InlineData("1", true, 1, "3,2", "1,2,3", true)]
    [InlineData("1", true, 1, "", "1", true)]
    [InlineData("", true, 2, "3,1", "2,1,3", true)]
    [InlineData("", false, 2, "3,1", "1,2,3", false)]
    [InlineData("", false, 1, "3,2", "1,2,3", true)]
    public void A_downed_node_asks_seeds_and_former_members_and_never_founds_a_cluster_after_a_timeout(
        string seeds, bool startsAlone, int self, string former, string asked, bool isHead)
    {
        var config = SeedPlan.ToRejoinWithoutElection(Settings(seeds, startsAlone), Node(self), Nodes(former))
            .ToConfig();

        config.GetStringList("akka.cluster.seed-nodes").Select(Address.Parse).ShouldBe(Nodes(asked));
        config.GetTimeSpan("akka.cluster.seed-node-timeout")
            .ShouldBe(isHead ? TimeSpan.FromDays(3650) : TimeSpan.FromMilliseconds(250));
    }

    [Theory]
    [InlineData(1, 5000)]
    [InlineData(2, 250)]
    public void At_its_start_the_first_seed_waits_as_configured_and_any_other_asks_again(int self, int timeoutMs) =>
        SeedPlan.AtStart(Settings("1,2,3", startsAlone: true), Node(self)).Timeout
            .ShouldBe(TimeSpan.FromMilliseconds(timeoutMs));

    [Fact]
    public void Without_a_setting_the_first_seed_waits_for_the_others_before_it_founds_a_cluster()
    {
        var config = ConfigurationFactory.ParseString($"akka.cluster.seed-nodes = [\"{Node(1)}\", \"{Node(2)}\"]");
        SeedPlan.AtStart(config, Node(1)).Timeout.ShouldBe(TimeSpan.FromSeconds(5));
    }

    private static Config Settings(string seeds, bool startsAlone) =>
        ConfigurationFactory.ParseString($"kv.cluster.start-alone = {(startsAlone ? "on" : "off")}")
            .WithFallback(new SeedPlan(Nodes(seeds), TimeSpan.FromSeconds(5)).ToConfig());

    private static Address[] Nodes(string ports) =>
        [.. ports.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(int.Parse).Select(Node)];

    private static Address Node(int port) => new("akka.tcp", "kvstore", "127.0.0.1", port);
}
