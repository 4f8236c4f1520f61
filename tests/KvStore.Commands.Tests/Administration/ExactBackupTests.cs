using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Administration;

/// <summary>The rules by which a node cuts a copy, or gives it up.</summary>
public sealed class ExactBackupTests : IDisposable
{
    private readonly TestStore _store = new(settings: new ReplicaSettings { PublishesAlone = false });

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_write_of_the_same_turn_is_copied_although_the_node_has_no_log_or_peer()
    {
        var copy = new TestCopy(_store.Replica);
        copy.Read();
        _store.Send("SET k v\nHSET h a 1 b 2\n");
        copy.Read();

        copy.ShouldBeCurrent().Count.ShouldBe(3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void No_cut_falls_into_a_sync_session_that_brings_a_transaction(bool flushes)
    {
        using var cluster = ReplicaCluster.Filled(2, keys: 50);
        var (writer, reader) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Loses = static (_, _, message) => message is Mutations;
        var store = new TestStore(replica: writer);
        var pairs = string.Join(' ', Enumerable.Range(0, 200).Select(static n => $"new{n} v"));
        cluster.Turn(writer, _ => store.Send($"MULTI\n{(flushes ? "FLUSHALL" : "PING")}\nMSET {pairs}\nEXEC\n"));
        var counts = new HashSet<long>();
        var copy = new TestCopy(reader);
        cluster.Receives = (replica, message) =>
        {
            replica.Receive(message);
            if (replica == reader && copy.Read() is null && copy.HasCut)
                counts.Add(reader.Data.Count);
        };

        cluster.Turn(reader, static replica => replica.Administration.Repair());
        cluster.Run(10_000);

        counts.Except([50]).ShouldBe([flushes ? 200 : 250]);
        copy.ShouldBeCurrent();
    }

    [Theory]
    [InlineData("FLUSHDB")]
    [InlineData("MULTI\nFLUSHDB\nEXEC")]
    public void A_flush_of_one_database_during_the_walk_removes_only_its_keys_from_the_copy(string flush)
    {
        SendForEach("SELECT 1\nSET k# kept\nSELECT 0\nSET k# flushed");
        var copy = new TestCopy(_store.Replica);
        copy.Read(bytes: 600);

        _store.Send($"{flush}\nSET new v\n");
        copy.Read();

        copy.ShouldBeCurrent().Count.ShouldBe(21);
    }

    [Fact]
    public void No_cut_falls_beyond_a_gap()
    {
        using var cluster = ReplicaCluster.Filled(2, keys: 0);
        var copy = new TestCopy(cluster.Replicas[1]);
        cluster.Loses = static (_, _, message) => message is Mutations { First: 1 };
        foreach (var key in (string[])["lost", "later"])
            cluster.Turn(cluster.Replicas[0], replica => ReplicaCluster.Set(replica, key, "v"));
        cluster.DeliverFirst<Mutations>(cluster.Replicas[1]);

        copy.Read().ShouldBeNull();

        copy.HasCut.ShouldBeFalse();
    }

    [Fact]
    public void A_member_stays_expired_although_its_key_expires_long_before_the_walk_reaches_it()
    {
        _store.Serve();
        SendForEach("SADD {t}# a\nPEXPIRE {t}# 500");
        var copy = new TestCopy(_store.Replica);
        copy.Read(bytes: 1);
        SendForEach("SADD {t}# b");
        Pass(_store.Replica, 20_000);
        copy.Read();

        copy.ShouldBeCurrent().ShouldBeEmpty();
        Pass(_store.Replica, 5_000);
        _store.Replica.Data.Tombstones.ShouldBe(0);
    }

    [Fact]
    public void A_copy_that_falls_far_behind_is_given_up()
    {
        var (copy, value) = (new TestCopy(_store.Replica), new byte[1 << 20]);
        copy.Read();
        for (var i = 0; i < 65; i++)
            _store.Replica.Writes.Set("k"u8, value);

        copy.Read().ShouldBe("TRYAGAIN the keys change faster than the backup reads them");
    }

    [Fact]
    public void A_small_node_gives_a_copy_up_before_its_queue_exceeds_the_free_memory()
    {
        using var store = new TestStore(settings: new() { PublishesAlone = false, MachineMemoryBytes = 48 << 20 });
        var (copy, value) = (new TestCopy(store.Replica), new byte[1 << 20]);
        copy.Read();
        for (var i = 0; i < 6; i++)
            store.Replica.Writes.Set("k"u8, value);

        copy.Read().ShouldBe("TRYAGAIN the keys change faster than the backup reads them");
    }

    [Fact]
    public void A_node_keeps_a_few_copies_and_only_while_they_are_read()
    {
        var copies = Enumerable.Range(0, 5).Select(_ => new TestCopy(_store.Replica)).ToList();
        _store.Serve();
        copies.Select(static copy => copy.Read())
            .ShouldBe([null, null, null, null, "TRYAGAIN the node is serving too many backups"]);

        Pass(_store.Replica, 30_000);

        copies[0].Read().ShouldStartWith("TRYAGAIN the node no longer has");
        copies[4].Read().ShouldBeNull();
    }

    [Fact]
    public void A_rebuild_ends_a_copy()
    {
        using var cluster = ReplicaCluster.Filled(1, keys: 5);
        var stranger = cluster.StartUnseen();
        stranger.MemberUp(stranger.Member);
        cluster.Run(2_000);
        var copy = new TestCopy(stranger);
        copy.Read().ShouldBeNull();

        cluster.Join(stranger);
        cluster.Run(5_000);

        stranger.Status.Counters.Rebuilds.ShouldBe(1);
        copy.Read().ShouldStartWith("TRYAGAIN the node no longer has");
    }

    [Theory]
    [InlineData("MULTI\nSET a 1\nKVDATA EXPORT 0 EXACT 10\nSET b 1\nEXEC", "cannot be read in a transaction")]
    [InlineData("KVDATA EXPORT 0 EXACT 9", "needs format 10")]
    [InlineData("KVDATA EXPORT x EXACT 10", "not an integer")]
    [InlineData("KVDATA EXPORT 12 EXACT 10", "no longer has")]
    public void A_wrong_request_is_refused(string lines, string error) =>
        _store.Send(lines + "\n").ShouldContain(error);

    private static void Pass(Replica replica, int ms)
    {
        for (; ms > 0; ms -= 100)
        {
            replica.Advance(replica.NowMs + 100);
            replica.Tick();
            replica.Flush();
        }
    }

    private void SendForEach(string lines)
    {
        for (var n = 0; n < 20; n++)
            _store.Send(lines.Replace("#", $"{n}", StringComparison.Ordinal) + "\n");
    }
}
