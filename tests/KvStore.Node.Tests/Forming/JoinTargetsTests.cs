using KvStore.Node.Forming;
using KvStore.Node.Tests.Healing;

namespace KvStore.Node.Tests.Forming;

/// <summary>Which member a node asks to admit it.</summary>
public sealed class JoinTargetsTests
{
    [Theory]
    [InlineData(false, false, nameof(NearbyCluster.Minority))]
    [InlineData(true, false, nameof(NearbyCluster.Majority))]
    [InlineData(true, true, nameof(NearbyCluster.Stranger))]
    public void A_cluster_is_ranked_by_its_database_and_its_majority(bool hasMajority, bool isStranger, string expected)
    {
        var (targets, picture) = (new JoinTargets(), Pictures.Of("a") with { HasMajority = hasMajority });
        targets.OnCluster(new("akka.tcp", "kv", "a", 1), picture, 0, isStranger);
        targets.Best.ToString().ShouldBe(expected);
    }

    [Fact]
    public void A_member_that_misses_a_probe_loses_its_turn_to_one_that_answers()
    {
        var targets = new JoinTargets();
        targets.OnCluster(new("akka.tcp", "kv", "a", 1), Pictures.Of("ab"), 0);
        targets.Choose(0).ShouldNotBeNull().Host.ShouldBe("a");
        foreach (var (nowMs, asked) in ((long, string)[])[(100, "a"), (500, "b")])
        {
            targets.OnCluster(new("akka.tcp", "kv", "b", 1), Pictures.Of("ab"), nowMs);
            targets.Choose(nowMs).ShouldNotBeNull().Host.ShouldBe(asked);
        }
    }

    [Fact]
    public void The_majority_is_asked_first_and_a_member_that_admits_nobody_loses_its_turn()
    {
        var targets = new JoinTargets();
        foreach (var (nowMs, asked) in ((long, string)[])[(0, "c"), (1, "c"), (JoinTargets.TryMs, "a")])
        {
            targets.OnCluster(new("akka.tcp", "kv", "a", 1), Pictures.Of("ab") with { HasMajority = false }, nowMs);
            targets.OnCluster(new("akka.tcp", "kv", "c", 1), Pictures.Of("c") with { HasMajority = true }, nowMs);
            targets.Choose(nowMs).ShouldNotBeNull().Host.ShouldBe(asked);
        }
        targets.Choose(JoinTargets.TryMs + JoinTargets.FreshMs + 1).ShouldBeNull();
    }
}
