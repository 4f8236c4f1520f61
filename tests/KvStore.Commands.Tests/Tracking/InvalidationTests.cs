using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Tests.Tracking;

/// <summary>The default mode: a connection is notified once of each key that it has read.</summary>
public sealed class InvalidationTests : TrackingFixture
{
    [Theory]
    [InlineData("SET k 1", "GET k", "SET k 2")]
    [InlineData("SET j 1", "MGET j k", "SET k 2")]
    [InlineData("SET k 1", "EXISTS k", "DEL k")]
    [InlineData("SET k 1", "STRLEN k", "RENAME k j")]
    [InlineData("SET k 1", "TTL k", "EXPIRE k 100")]
    [InlineData("SET k 1 EX 50", "TTL k", "PERSIST k")]
    [InlineData("SET k 1 EX 50", "TTL k", "GETEX k EX 100")]
    [InlineData("HSET k a 1 b 2", "TTL k", "EXPIRE k 100")]
    [InlineData("HSET k a 1 b 2", "HGET k a", "HSET k c 3 d 4")]
    [InlineData("HSET k a 1 b 2", "HGETALL k", "HDEL k a b")]
    [InlineData("HSET k a 1 b 2", "HLEN k", "DEL k")]
    public void A_change_of_a_key_that_was_read_invalidates_it_once(string setup, string read, string change)
    {
        Write(setup);
        Send("CLIENT TRACKING ON", read);
        Pushes().ShouldBeEmpty();
        Write(change);
        Pushes().ShouldBe(Invalidate("k"));
        Write("SET k again", "SET unread 1");
        Pushes().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(RecordKind.Value)]
    [InlineData(RecordKind.Deleted)]
    public void A_write_from_another_node_invalidates_even_with_NOLOOP(RecordKind kind)
    {
        Send("CLIENT TRACKING ON NOLOOP", "SET k 1", "GET k");
        Send("SET j 1");
        var bytes = new byte[100];
        var version = new VersionStamp((ulong)(TestStore.StartMs + 10) << HybridClock.CounterBits, new(9));
        var length = new EntryRecord(kind, version, default, 0, "k"u8, "v"u8).Write(bytes, origin: default);
        Store.Replica.Persistence.Restore(new EntriesItem(1, bytes.AsMemory(0, length)));
        Pushes().ShouldBe(Invalidate("k"));
    }

    [Theory]
    [InlineData("SET k 1")]
    [InlineData("HSET k a 1 b 2")]
    public void A_key_that_expires_is_invalidated_without_being_read_again(string setup)
    {
        Store.Serve();
        Send("CLIENT TRACKING ON NOLOOP", setup, "PEXPIRE k 100", "TYPE k");
        Store.Replica.Advance(TestStore.StartMs + 100);
        Store.Replica.Tick();
        Pushes().ShouldBe(Invalidate("k"));
    }

    [Fact]
    public void A_read_that_finds_its_key_expired_tracks_it()
    {
        Send("CLIENT TRACKING ON", "SET k 1 PX 100");
        Store.Replica.Advance(TestStore.StartMs + 100);
        Send("GET k").ShouldBe("_\r\n");
        Write("SET k 2");
        Pushes().ShouldBe(Invalidate("k"));
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("FLUSHDB")]
    public void A_flush_by_another_client_invalidates_everything(string flush)
    {
        Write("SET k 1");
        Send("CLIENT TRACKING ON", "GET k");
        Write(flush);
        Pushes().ShouldBe(InvalidateAll);
    }

    [Fact]
    public void FLUSHALL_invalidates_everything_and_empties_the_table()
    {
        Send("CLIENT TRACKING ON NOLOOP", "MGET k j", "FLUSHALL");
        Pushes().ShouldBe(InvalidateAll);
        TrackingInfo().ShouldContain("tracking_total_keys:0 tracking_total_items:0");
    }

    [Fact]
    public void An_invalidation_follows_the_reply_that_it_invalidates_and_precedes_the_next()
    {
        Send("CLIENT TRACKING ON");
        Send("GET k", "SET k 1", "GET k").ShouldBe($"_\r\n+OK\r\n{Invalidate("k")}$1\r\n1\r\n");
        Write("SET k 2");
        Send("PING").ShouldBe(Invalidate("k") + "+PONG\r\n");
    }

    [Fact]
    public void An_invalidation_waits_for_a_long_read_that_runs_in_slices()
    {
        Write("SET k old");
        Send("CLIENT TRACKING ON");
        var reply = Store.Resp(["MGET", "k", .. Enumerable.Repeat("other", 400_000)]);
        Store.IsSuspended.ShouldBeTrue();
        Write("SET k new");
        while (Store.IsSuspended)
            reply += Store.Resume();
        reply.ShouldStartWith("*400001\r\n$3\r\nold\r\n");
        Pushes().ShouldBe(Invalidate("k"));
    }

    [Fact]
    public void Reads_in_a_transaction_are_tracked_and_no_push_splits_its_reply()
    {
        Send("CLIENT TRACKING ON", "MULTI", "GET k", "SET k 1", "GET j");
        Send("EXEC", "PING").ShouldBe($"*3\r\n_\r\n+OK\r\n_\r\n{Invalidate("k")}+PONG\r\n");
        Write("SET j 1");
        Pushes().ShouldBe(Invalidate("j"));
    }

    [Fact]
    public void Reads_in_a_script_are_tracked_whether_or_not_it_declares_the_keys()
    {
        Send("CLIENT TRACKING ON");
        Store.Resp("EVAL", "GET $1\nSELECT 2\nGET j", "1", "k");
        Write("SET k 1", "SELECT 2", "SET j 1");
        Pushes().ShouldBe(Invalidate("k") + Invalidate("j"));
    }

    [Theory]
    [InlineData("EVAL")]
    [InlineData("EVAL_RO")]
    public void The_declared_keys_of_a_script_are_tracked_only_if_it_reads(string eval)
    {
        Send("CLIENT TRACKING ON", $"{eval} PING 1 j", "GET other");
        Store.Resp(eval, "GET other", "1", "k");
        Write("MSET j 1 k 1");
        Pushes().ShouldBe(Invalidate("k"));
    }

    [Fact]
    public void A_script_that_reads_only_declared_keys_does_not_track_the_others()
    {
        Send("CLIENT TRACKING ON");
        Store.Resp("EVAL", "GET k", "2", "j", "k");
        Write("MSET j 1 k 1");
        Pushes().ShouldBe(Invalidate("k"));
    }

    [Fact]
    public void A_connection_gets_one_invalidation_for_its_own_FLUSHDB()
    {
        Send("CLIENT TRACKING ON", "MSET k 1 j 1", "MGET k j", "FLUSHDB");
        Pushes().ShouldBe(InvalidateAll);
    }

    [Fact]
    public void NOLOOP_skips_only_the_writer()
    {
        var other = Connect(5, "HELLO 3", "CLIENT TRACKING ON NOLOOP", "MGET k j");
        Send("CLIENT TRACKING ON NOLOOP", "MGET k j", "SET k 1").ShouldNotContain("invalidate");
        Store.Resp("EVAL", "SET j 1", "0");
        Pushes().ShouldBeEmpty();
        Pushes(other).ShouldBe(Invalidate("k") + Invalidate("j"));
    }

    [Fact]
    public void OPTIN_tracks_the_command_or_transaction_after_CLIENT_CACHING()
    {
        Send("CLIENT TRACKING ON OPTIN", "GET a", "CLIENT CACHING YES", "GET b", "GET c");
        Send("CLIENT CACHING YES", "MULTI", "GET d", "GET e", "EXEC", "GET f");
        Write("MSET a 1 b 1 c 1 d 1 e 1 f 1");
        Pushes().ShouldBe(Invalidate("b") + Invalidate("d") + Invalidate("e"));
    }

    [Fact]
    public void OPTOUT_skips_one_command_even_if_that_is_refused()
    {
        Send("CLIENT TRACKING ON OPTOUT", "CLIENT CACHING NO", "GET a", "GET b", "CLIENT CACHING NO", "GET", "GET c");
        Write("MSET a 1 b 1 c 1");
        Pushes().ShouldBe(Invalidate("b") + Invalidate("c"));
    }

    [Fact]
    public void A_RESP2_connection_gets_no_pushes()
    {
        Send("HELLO 2", "CLIENT TRACKING ON", "GET k");
        Write("SET k 1");
        Pushes().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("CLIENT TRACKING OFF")]
    [InlineData("RESET")]
    public void Nothing_is_kept_or_observed_after_the_last_client_stops_tracking(string stop)
    {
        Store.Replica.Changes.HasListeners.ShouldBeFalse();
        var other = Connect(5, "CLIENT TRACKING ON", "GET k");
        var broadcast = Connect(6, "CLIENT TRACKING ON BCAST");
        Send("CLIENT TRACKING ON", "MGET k j");
        TrackingInfo().ShouldBe(
            "tracking_clients:3 tracking_total_keys:2 tracking_total_items:3 tracking_total_prefixes:1");
        other.IsRemembered.ShouldBeTrue();
        Store.Parts.Connections.End(other);
        Store.Parts.Connections.End(broadcast);
        Send(stop);
        TrackingInfo().ShouldBe(
            "tracking_clients:0 tracking_total_keys:0 tracking_total_items:0 tracking_total_prefixes:0");
        Store.Replica.Changes.HasListeners.ShouldBeFalse();
    }
}
