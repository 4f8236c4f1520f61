using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Tests.Sharding;

namespace KvStore.Commands.Tests.Routing;

/// <summary>Commands that had begun when their slots started to move.</summary>
public sealed class InterruptedCommandTests : IDisposable
{
    private readonly TestGroups _groups = new(isBalanced: false, settings: new() { TrimSliceMembers = 2_000 });
    private readonly string _moving = GroupCluster.MovingKey();

    public void Dispose() => _groups.Dispose();

    [Theory]
    [InlineData("g1-1")]
    [InlineData("g1-2")]
    public void A_waiting_BLMOVE_whose_destination_has_moved_away_takes_no_element(string node)
    {
        const string staying = "b";
        Slot.OfKey("b"u8).ShouldBeLessThan(Slot.Count / 2);
        var mover = _groups.Connect(node).Begin($"BLMOVE {staying} {_moving} LEFT LEFT 0");
        _groups.Run(300);
        _groups.Rebalance();
        var other = _groups.Connect("g1-1");
        other.Lines($"LPUSH {staying} job").ShouldBe("1");
        mover.AwaitLines().ShouldContain("CROSSSLOT");
        other.Lines($"LLEN {staying}").ShouldBe("1");
    }

    [Fact]
    public void The_fence_waits_for_a_large_removal_that_has_begun()
    {
        var client = _groups.Connect("g1-1");
        var elements = string.Join(' ', Enumerable.Range(0, 1_000));
        for (var i = 0; i < 6; i++)
            client.Lines($"RPUSH {_moving} {elements}");
        _groups["g1-1"].Removes = false;
        client.Begin($"LTRIM {_moving} 0 9");
        _groups.Cluster.Plan();
        _groups.RunUntil(() => !_groups.Cluster.Map.Fenced.IsEmpty);
        _groups.Run(1_000);
        _groups.Cluster.Map.Move!.Phase.ShouldBe(MovePhase.Fenced);
        _groups["g1-1"].Removes = true;
        client.AwaitLines().ShouldBe("OK");
        _groups.RunUntil(() => _groups.Cluster.IsAtRest);
        client.Lines($"LLEN {_moving}").ShouldBe("10");
    }
}
