using KvStore.Commands.Tests.Blocking;
using KvStore.Core.Replication.Context;

namespace KvStore.Commands.Tests.Keys;

public sealed class SwapTests
{
    [Theory]
    [InlineData("SWAPDB a 99", "ERR invalid first DB index")]
    [InlineData("SWAPDB 99 4294967296", "ERR invalid second DB index")]
    [InlineData("SWAPDB 0 16", "ERR DB index is out of range")]
    [InlineData("SWAPDB -1 0", "ERR DB index is out of range")]
    [InlineData("SWAPDB 0 0", "OK")]
    public void A_bad_or_repeated_index_changes_nothing(string command, string reply)
    {
        using var store = new TestStore();

        store.Send($"SET k v\n{command}\n").ShouldBe($"OK\n{reply}\n");

        store.Replica.Status.LastNumber.ShouldBe(1);
    }

    [Fact]
    public void Keys_of_every_type_change_places_on_all_nodes_and_keep_their_expiry()
    {
        using var cluster = new BlockingCluster();
        cluster.Ask(
            0, "SET k zero PXAT 4000000000000", "RPUSH l a b", "PEXPIREAT l 4000000000001", "HSET h f v", "SADD s a",
            "XADD x 1 f v", "XGROUP CREATE x g 0", "SELECT 1", "ZADD k 2 m", "SET l one", "SADD s b");

        cluster.Ask(1, "SWAPDB 0 1").ShouldBe("OK");

        for (var node = 0; node < 3; node++)
        {
            cluster.Ask(node, "DBSIZE", "ZSCORE k m", "TTL k", "GET l", "TTL l", "SMEMBERS s")
                .ShouldBe("3 2 -1 one -1 b");
            cluster.Ask(node, "SELECT 1", "GET k", "PEXPIRETIME k", "LRANGE l 0 -1", "PEXPIRETIME l", "HGET h f")
                .ShouldBe("OK zero 4000000000000 a b 4000000000001 v");
        }
        cluster.Ask(2, "SELECT 1", "SMEMBERS s", "XREADGROUP GROUP g c STREAMS x >").ShouldBe("OK a x 1-0 f v");
    }

    [Fact]
    public void A_swap_wakes_a_blocked_client()
    {
        using var cluster = new BlockingCluster();
        var waiter = cluster.Send(2, "BLPOP q 0");

        cluster.Ask(1, "SELECT 1", "RPUSH q job", "SWAPDB 0 1").ShouldBe("OK 1 OK");

        waiter.Replies.ShouldBe("q job");
    }

    [Theory]
    [InlineData("here", "(nil)")]
    [InlineData("there", "(nil)")]
    [InlineData("nowhere", "PONG")]
    public void A_swap_breaks_the_watch_of_a_key_in_either_database(string key, string reply)
    {
        using var store = new TestStore();
        store.Send("SET here 1\nSET there 1\nMOVE there 1\n");

        store.Send($"WATCH {key}\nSWAPDB 0 1\nMULTI\nPING\nEXEC\n").ShouldContain($"QUEUED\n{reply}\n");
    }

    [Theory]
    [InlineData(50_000, 1, 16_000_000)]
    [InlineData(10, 10_000, 100_000)]
    public void Databases_that_are_too_large_are_left_unchanged(int members, int memberBytes, int messageBytes)
    {
        using var store = new TestStore(settings: new ReplicaSettings { LongestMessageBytes = messageBytes });
        store.Send("SET k v\nSELECT 1\n");
        store.Resp(["SADD", "s", .. Enumerable.Range(0, members).Select(i => $"{i}".PadLeft(memberBytes))]);
        var writes = store.Replica.Status.LastNumber;

        var error = store.Resp("SWAPDB", "0", "1");

        error.ShouldStartWith("-ERR SWAPDB can rewrite at most");
        store.Replica.Status.LastNumber.ShouldBe(writes);
        error.ShouldContain("MOVE each key");
        store.Resp("MOVE", "s", "0").ShouldBe(":1\r\n");
    }
}
