using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>The chunks of anti-entropy arrive before the mutations of the leader, n1.</summary>
public sealed class OvertakenStreamTests : RoundSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Followers_in_a_background_session_can_succeed_their_leader(bool isRequested)
    {
        var (leader, client) = (Nodes["n1"].Replica, Nodes.Connect("n2"));
        var served = leader.Status.Counters.ChunksSent;
        Nodes.Net.Loses = static (_, _, message) => message is Mutations;
        Nodes.Connect("n1").Begin("MSET " + string.Join(' ', Enumerable.Range(0, 200).Select(static i => $"k{i} v")));
        foreach (var host in new[] { Nodes["n2"], Nodes["n3"] })
        {
            if (isRequested)
                host.Turn(() => host.Replica.Administration.Repair());
            else
                host.Turn(() => host.Replica.Receive(new RepairInvite(leader.Incarnation)));
        }
        // The sessions' next chunks never come.
        Nodes.Delays = static (_, message) => message is DigestRequest { Partition: > 4 and not DigestRequest.Root };
        Nodes.RunUntil(() => leader.Status.Counters.ChunksSent >= served + 2);
        Nodes.Run(100);

        Nodes.Cluster.Crash(leader);
        Heal();

        client.Lines("INCR n", "DBSIZE").ShouldBe("1 1");
    }
}
