using KvStore.Core.Replication.Leader;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Leader;

public sealed class NodeLinkTests
{
    [Theory]
    [InlineData(LinkState.Steady, 1, 3, 4, 5)]
    [InlineData(LinkState.Steady, 1, 3, 2, 5, 4)]
    [InlineData(LinkState.Steady, 1, 3, 5, 2, 4)]
    [InlineData(LinkState.Unsteady, 1, 3, 5)]
    [InlineData(LinkState.Unsteady, 1, 3, 5, 3, 1)]
    public void Only_reports_that_never_arrive_make_a_link_lossy(LinkState state, params int[] sequences)
    {
        var (link, nowMs) = (new NodeLink(new(2), timeoutMs: 1_500, createdMs: 0), 0L);
        foreach (var sequence in sequences)
        {
            nowMs += 100;
            link.Receive(new ReachReport(new(2), new(1), sequence, nowMs, nowMs, default, []), nowMs, nowMs);
            link.Update(nowMs, isAlive: true);
        }

        link.State.ShouldBe(state);
    }
}
