using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>A follower of another group is heard, but its round trips and replies are late.</summary>
public sealed class BusyCalleeTests
{
    [Theory]
    [InlineData(true, 2_000, false)]
    [InlineData(true, 3_500, true)]
    [InlineData(false, 2_000, true)]
    public void Work_excuses_it_for_a_while(bool isBusy, int lateMs, bool timesOut)
    {
        using var nodes = new TestGroups(replicas: 3);
        var write = $"SET {nodes.KeyOf("g2")} 1";
        // Connections take the replicas in turn.
        var clients = Enumerable.Range(0, 3).Select(_ => nodes.Connect("g1-1")).ToList();
        var (caller, callee) = (nodes["g1-1"].Replica, nodes["g2-3"].Replica);
        callee.Health.IsBusy = isBusy;
        nodes.Run(2_000);
        clients.ForEach(client => client.Lines("CONSISTENCY one", write));

        nodes.Net.Loses = (from, to, message) => from == callee.Incarnation && to == caller.Incarnation
            && message is ReachReport or LinkSegment { Number: > 0 };
        clients.ForEach(client => client.Begin(write));
        nodes.Run(lateMs);
        nodes.Net.Loses = static (_, _, _) => false;

        clients.Count(static client => client.AwaitLines() != "OK").ShouldBe(timesOut ? 1 : 0);
    }
}
