using KvStore.Node.Forming;
using KvStore.Node.Tests.Healing;

namespace KvStore.Node.Tests.Forming;

/// <summary>Which member a node asks to admit it.</summary>
public sealed class JoinTargetsTests
{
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
