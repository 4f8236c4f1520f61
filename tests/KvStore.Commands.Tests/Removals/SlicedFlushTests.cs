using System.Text;
using KvStore.Commands.Tests.Blocking;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Serving.Families.Keys;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Removals;

/// <summary>Flushes of more keys than one step takes. Time stands still, so a slice ends by its steps.</summary>
public sealed class SlicedFlushTests
{
    private const int Keys = KeyspaceCommands.MaxEntriesFlushedAtOnce + 2_000;

    [Theory]
    [InlineData(0, "one")]
    [InlineData(1, "leader")]
    public void Others_are_served_during_FLUSHDB_and_a_write_after_its_reply_survives(int gateway, string level)
    {
        using var cluster = FilledCluster();
        var client = cluster.Send(gateway, $"CONSISTENCY {level}", "FLUSHDB", "SET k1 new");
        RunSlice(cluster);
        long.Parse(cluster.Ask(0, "DBSIZE")).ShouldBeInRange(1, Keys - 1);
        cluster.Ask(2, "SELECT 1", "SET other 1").ShouldBe("OK OK");
        client.Status.ShouldBe(BatchStatus.Suspended);
        while (cluster[0].Removals.HasWork)
            RunSlice(cluster);
        client.Replies.ShouldBe("OK OK OK");
        cluster.Ask(2, "KEYS *", "SELECT 1", "KEYS *").ShouldBe("k1 OK other");
        cluster[0].ServerInfo.Administered.ShouldBe(["FLUSHDB"]);
    }

    [Fact]
    public void A_key_that_is_modified_during_FLUSHDB_loses_its_old_value()
    {
        using var cluster = FilledCluster();
        cluster.Send(0, "FLUSHDB");
        RunSlice(cluster);
        var key = cluster.Ask(0, "RANDOMKEY");
        cluster.Ask(0, $"INCR {key}").ShouldBe("2");
        while (cluster[0].Removals.HasWork)
            RunSlice(cluster);
        cluster.Ask(0, "DBSIZE").ShouldBe("0");
    }

    [Fact]
    public void FLUSHDB_in_a_transaction_is_one_step()
    {
        using var cluster = FilledCluster();
        cluster.Ask(0, "MULTI", "FLUSHDB", "DBSIZE", "EXEC").ShouldBe("OK QUEUED QUEUED OK 0");
    }

    [Fact]
    public void FLUSHDB_spares_an_earlier_write_to_another_database_that_has_not_arrived()
    {
        using var cluster = FilledCluster();
        cluster.Post(1, "SELECT 1\nSET other 1\n");
        // The two writes take this node's clock past that one's version.
        cluster.Send(0, "SET a 1", "SET a 2", "FLUSHDB");
        while (cluster[0].Removals.HasWork)
            RunSlice(cluster);
        cluster.Ask(0, "SELECT 1", "GET other").ShouldBe("OK 1");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_only_replica_raises_the_flush_version_unless_another_database_has_keys(bool hasOther)
    {
        using var groups = TestGroups.OfDefaultGroup("n1");
        var (client, replica) = (groups.Connect("n1"), groups["n1"].Replica);
        groups.Net.Turn(replica, Fill);
        client.Lines("SELECT 1", hasOther ? "SET other 1" : "PING", "SELECT 0");
        client.Lines("FLUSHDB", "DBSIZE", "SELECT 1", "DBSIZE").ShouldBe($"OK 0 OK {(hasOther ? 1 : 0)}");
        (replica.Data.FlushVersion == VersionStamp.None).ShouldBe(hasOther);
    }

    [Fact]
    public void FLUSHALL_during_a_move_is_sliced_and_the_fence_waits_for_it()
    {
        using var groups = new TestGroups(isBalanced: false);
        var (client, host) = (groups.Connect("g1-1"), groups["g1-1"]);
        groups.Net.Turn(host.Replica, Fill);
        client.Lines("SELECT 15", "SET last 1");
        groups.Cluster.Plan();
        groups.RunUntil(() => host.Replica.Groups.Map.Move is not null);
        host.Removes = false;
        client.Begin("FLUSHALL");
        groups.RunUntil(() => !groups.Cluster.Map.Fenced.IsEmpty);
        groups.Run(1_000);
        groups.Cluster.Map.Move!.Phase.ShouldBe(MovePhase.Fenced);
        host.Removes = true;
        client.AwaitLines().ShouldBe("OK");
        groups.RunUntil(() => groups.Cluster.IsAtRest);
        client.Lines("DBSIZE", "SELECT 0", "DBSIZE").ShouldBe("0 OK 0");
    }

    private static BlockingCluster FilledCluster()
    {
        var cluster = new BlockingCluster();
        cluster.Nodes.Cluster.Turn(cluster[0].Replica, Fill);
        cluster.Settle();
        return cluster;
    }

    private static void Fill(Replica replica)
    {
        for (var i = 0; i < Keys; i++)
            replica.Writes.Set(Encoding.ASCII.GetBytes($"k{i}"), "1"u8);
    }

    private static void RunSlice(BlockingCluster cluster)
    {
        cluster.Nodes.Cluster.Turn(cluster[0].Replica, _ => cluster[0].Removals.RunSlice());
        cluster.Settle();
    }
}
