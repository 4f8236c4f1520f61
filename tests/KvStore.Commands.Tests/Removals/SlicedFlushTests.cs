using System.Text;
using KvStore.Commands.Tests.Blocking;
using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Serving.Families.Keys;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Removals;

/// <summary>
/// Flushes that delete key by key, because database 2 is large too. Time stands still, so a slice ends by its steps.
/// </summary>
public sealed class SlicedFlushTests
{
    private const int Keys = KeyspaceCommands.MaxEntriesFlushedAtOnce + 2_000;

    [Theory]
    [InlineData(0, "one")]
    [InlineData(1, "leader")]
    public void Other_databases_are_served_during_FLUSHDB_and_a_later_write_survives(int gateway, string level)
    {
        using var cluster = FilledCluster();
        var client = cluster.Send(gateway, $"CONSISTENCY {level}", "FLUSHDB", "SET k1 new");
        RunSlice(cluster);
        cluster[0].Replica.Data.Count.ShouldBeInRange(Keys + 1, (2 * Keys) - 1);
        cluster.Ask(2, "SELECT 1", "SET other 1").ShouldBe("OK OK");
        client.Status.ShouldBe(BatchStatus.Suspended);
        while (cluster[0].Removals.HasWork)
            RunSlice(cluster);
        client.Replies.ShouldBe("OK OK OK");
        cluster.Ask(2, "KEYS *", "SELECT 1", "KEYS *").ShouldBe("k1 OK other");
        cluster[0].ServerInfo.Administered.ShouldBe(["FLUSHDB"]);
    }

    [Theory]
    [InlineData(0, "INCR k1|INCR k2|INCR new", "1 1 1", 3)]
    [InlineData(2, "INCR k1|INCR k2|INCR new", "1 1 1", 3)]
    [InlineData(0, "DBSIZE", "0", 0)]
    [InlineData(2, "DBSIZE", "0", 0)]
    [InlineData(2, "SELECT 2|MOVE k1 0", "OK 1", 1)]
    [InlineData(2, "SELECT 2|MULTI|SELECT 0|INCR k1|EXEC", "OK OK QUEUED QUEUED OK 1", 1)]
    public void A_command_on_the_database_follows_the_whole_FLUSHDB(int gateway, string lines, string replies, int keys)
    {
        using var cluster = FilledCluster();
        cluster.Send(0, "FLUSHDB");
        RunSlice(cluster);

        var client = cluster.Send(gateway, lines.Split('|'));
        while (cluster[0].Removals.HasWork)
            RunSlice(cluster);

        (client.Replies, cluster.Ask(0, "DBSIZE")).ShouldBe((replies, $"{keys}"));
    }

    [Fact]
    public void A_linearizable_read_at_a_follower_outwaits_a_long_FLUSHDB()
    {
        using var cluster = FilledCluster();
        cluster.Ask(2, "CONSISTENCY linearizable", "SET other 1").ShouldBe("OK OK");
        cluster.Send(0, "FLUSHDB");
        RunSlice(cluster);

        var client = cluster.Send(2, "CONSISTENCY linearizable", "EXISTS k1 k2 k3 k4 k5 k6 k7 k8 k9");
        cluster.Pass(8_000);
        while (cluster[0].Removals.HasWork)
            RunSlice(cluster);
        cluster.Pass(200);

        client.Replies.ShouldBe("OK 0");
    }

    [Fact]
    public void FLUSHDB_fails_rather_than_delete_a_write_at_the_next_leader()
    {
        using var cluster = FilledCluster();
        var client = cluster.Send(0, "FLUSHDB");
        cluster[0].Replica.Leadership.Declines = true;
        cluster.Pass(1_000);
        cluster.Ask(1, "INCR new").ShouldBe("1");

        while (cluster[0].Removals.HasWork)
            RunSlice(cluster);

        client.Replies.ShouldEndWith("may have been applied in part: the leader has changed");
        cluster.Ask(1, "GET new").ShouldBe("1");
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

    [Fact]
    public void No_more_than_two_slices_are_in_flight()
    {
        using var cluster = FilledCluster(keys: 3 * Keys);
        cluster.Send(0, "FLUSHDB");
        WriteSlice(cluster);
        WriteSlice(cluster);
        var left = cluster[0].Replica.Data.Count;

        WriteSlice(cluster);
        (cluster[0].Removals.IsDue, cluster[0].Replica.Data.Count).ShouldBe((false, left));

        cluster.Settle();
        cluster[0].Removals.IsDue.ShouldBeTrue();
    }

    [Fact]
    public void A_peer_that_acknowledges_nothing_delays_the_slices_only_for_the_patience()
    {
        using var cluster = FilledCluster(keys: 3 * Keys);
        var slow = cluster[2].Replica.Incarnation;
        cluster.Nodes.Cluster.Loses = (_, to, message) => to == slow && message is Mutations or DigestReply;
        var client = cluster.Send(0, "FLUSHDB");
        RunSlice(cluster);
        RunSlice(cluster);
        (cluster[0].Removals.HasWork, cluster[0].Removals.IsDue).ShouldBe((true, false));

        cluster.Pass(cluster[0].Replica.Window.PatienceMs + 100);
        while (cluster[0].Removals.IsDue)
            RunSlice(cluster);

        client.Replies.ShouldBe("OK");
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

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("FLUSHDB ASYNC")]
    public void A_flush_spares_the_slots_that_have_moved_since_it_cleared_them(string flush)
    {
        using var groups = new TestGroups();
        var (client, moved, stayed) = (groups.Connect("g1-1"), groups.KeyOf("g1"), groups.KeyOf("g2"));
        client.Lines($"MSET {moved} old {stayed} old").ShouldBe("OK");
        groups.Delays = static (to, message) => to.Groups.Name == "g2" && message is LinkSegment;
        client.Begin(flush);
        groups.RunUntil(() => groups["g1-1"].Replica.Data.Count == 0);
        groups.Connect("g1-1").Lines($"SET {moved} new").ShouldBe("OK");
        groups.Rebalance("g1");
        groups.Delays = static (_, _) => false;

        client.AwaitLines().ShouldBe("OK");

        client.Lines("DBSIZE", $"GET {moved}").ShouldBe("1 new");
    }

    [Fact]
    public void A_client_cannot_pass_a_malformed_region_to_the_parts_of_a_flush()
    {
        using var groups = new TestGroups();
        groups.Connect("g1-1").Resp("FLUSHALL SYNC SPARE x").ShouldBe("-ERR syntax error");
    }

    private static BlockingCluster FilledCluster(int keys = Keys)
    {
        var cluster = new BlockingCluster();
        cluster.Nodes.Cluster.Turn(cluster[0].Replica, replica => Fill(replica, database: 0, keys));
        cluster.Nodes.Cluster.Turn(cluster[0].Replica, static replica => Fill(replica, database: 2, Keys));
        cluster.Settle();
        return cluster;
    }

    private static void Fill(Replica replica) => Fill(replica, database: 0, Keys);

    private static void Fill(Replica replica, int database, int keys)
    {
        for (var i = 0; i < keys; i++)
            replica.Writes.Set(new StorageKey(database, Encoding.ASCII.GetBytes($"k{i}")).ToArray(), "1"u8);
    }

    private static void WriteSlice(BlockingCluster cluster) =>
        cluster.Nodes.Cluster.Turn(cluster[0].Replica, _ => cluster[0].Removals.RunSlice());

    private static void RunSlice(BlockingCluster cluster)
    {
        WriteSlice(cluster);
        cluster.Settle();
    }
}
