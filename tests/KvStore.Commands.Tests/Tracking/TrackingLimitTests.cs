using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Tracking;

/// <summary>No limit leaves a client with a stale cache.</summary>
public sealed class TrackingLimitTests() : TrackingFixture(
    new TestStore(settings: new ReplicaSettings { MemoryLimitBytes = 1 << 20, Eviction = EvictionPolicy.AllKeysLru }))
{
    [Fact]
    public void A_full_table_invalidates_its_oldest_key()
    {
        Write("CONFIG SET tracking-table-max-keys 2").ShouldBe("+OK\r\n");
        Send("CLIENT TRACKING ON NOLOOP", "MGET a b");
        Send("GET c", "PING").ShouldBe($"_\r\n{Invalidate("a")}+PONG\r\n");
        Write("CONFIG SET tracking-table-max-keys 1");
        Pushes().ShouldBe(Invalidate("b"));
        TrackingInfo().ShouldContain("tracking_total_keys:1 ");
    }

    [Fact]
    public void Long_keys_fill_the_table_before_their_number_does()
    {
        Write("CONFIG SET tracking-table-max-keys 2000");
        Send("CLIENT TRACKING ON");
        var padding = new string('x', 65_000);
        for (var i = 0; i < 256; i++)
            Store.Resp("GET", $"{i:D4}{padding}").ShouldBe("_\r\n");
        Store.Resp("GET", $"last{padding}");
        Pushes().ShouldBe(Invalidate($"0000{padding}"));
    }

    [Fact]
    public void A_key_that_is_evicted_for_its_readers_own_write_is_invalidated_despite_NOLOOP()
    {
        Send("CLIENT TRACKING ON NOLOOP", "SET k 1", "GET k");
        var value = new string('v', 50_000);
        var received = "";
        for (var i = 1; i <= 200; i++)
        {
            Store.Replica.Advance(TestStore.StartMs + (i * 10_000));
            received += Store.Resp("EVAL", "SET $1 $2", "1", $"fill{i}", value);
        }
        Write("EXISTS k").ShouldBe(":0\r\n");
        (received + Pushes()).ShouldContain(Invalidate("k"));
    }

    [Fact]
    public void A_connection_that_does_not_read_its_invalidations_is_closed()
    {
        var slow = Connect(5, "HELLO 3", "CLIENT TRACKING ON BCAST");
        for (var i = 0; i < 200; i++)
            Write("SET k 1");
        Store.Channels.CutOff.ShouldBe([slow]);
        ((TestPushes)slow.Pushes!).IsCutOff.ShouldBeTrue();
    }
}
