using KvStore.Commands.Tests.Differential;
using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Server;

/// <summary>Changes of Redis 7.2 and 7.4 that random commands do not reach.</summary>
public sealed class ReportedVersionTests
{
    [Theory]
    [InlineData("7.4.0", true)]
    [InlineData("7.0.15", false)]
    public void Newer_fields_follow_the_reported_version(string version, bool areShown)
    {
        using var store = new TestStore();
        store.Parts.RedisVersion = version;
        store.Send("XGROUP CREATE s g $ MKSTREAM\nXGROUP CREATECONSUMER s g c\nAUTH nobody x\nWATCH a b a\n");

        var replies = store.Send("XINFO CONSUMERS s g\nXINFO STREAM s FULL\nACL LOG\nCLIENT INFO\n");

        foreach (var field in (string[])["inactive", "active-time", "entry-id\n0\n", "timestamp-created", "watch=2"])
            replies.Contains(field, StringComparison.Ordinal).ShouldBe(areShown, field);
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void A_script_may_call_commands_that_would_wait(string level)
    {
        using var lua = new Interpreters();
        using var nodes = TestGroups.OfDefaultGroup(["n1", "n2", "n3"], settings: null, lua.Create);
        nodes.Run(10_000);
        var client = nodes.Connect("n3");
        client.Lines("CONSISTENCY " + level, "XADD s 1 f v");
        const string call = "EVAL 'return redis.call(unpack(ARGV))' 1 s ";

        client.Lines(call + "XREAD BLOCK 0 STREAMS s 0").ShouldBe("s 1-0 f v");
        client.Lines(call + "XREAD BLOCK 0 STREAMS s $").ShouldBe("(nil)");
        client.Lines(call + "WAIT 9 0").ShouldMatch("^[0-2]$");
        client.Lines(call + "WAITAOF 0 9 0").ShouldMatch("^[01] [0-2]$");
    }

    [Theory]
    [InlineData("INFO clients\n")]
    [InlineData("CLIENT LIST\n")]
    public void Counting_watched_keys_does_not_copy_them(string command)
    {
        using var store = new TestStore();
        store.Resp(["WATCH", .. Enumerable.Range(0, 5_000).Select(static n => $"k{n}")]);
        store.Send(command).ShouldContain("5000");
        var before = GC.GetAllocatedBytesForCurrentThread();

        store.Send(command);

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(40_000);
    }

    [Fact]
    public void Info_counts_clients_that_subscribe_watch_and_block()
    {
        using var store = new TestStore();
        foreach (var command in (string[])["SUBSCRIBE c\n", "WATCH a b\n", "WATCH b c\n"])
        {
            store.ServerInfo.Sessions.Add(TestStore.Connect(10 + store.ServerInfo.Sessions.Count));
            store.SendAs(store.ServerInfo.Sessions[^1], command);
        }
        store.Send("BLPOP x y 5\n");

        store.SendAs(TestStore.Connect(99), "INFO clients\r\n").ReplaceLineEndings(" ").ShouldContain(
            "pubsub_clients:1 watching_clients:2 clients_in_timeout_table:1 total_watched_keys:3 "
            + "total_blocking_keys:2 total_blocking_keys_on_nokey:0");
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2_000)]
    public void An_expired_collection_is_one_key_and_fields_are_counted_apart(int members)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1");
        var client = nodes.Connect("n1");
        client.Lines($"SADD s {string.Join(' ', Enumerable.Range(0, members))}", "PEXPIRE s 50", "SET k v PX 50");
        client.Lines("HSET h a 1 b 2 c 3", "HPEXPIRE h 50 FIELDS 3 a b c");

        nodes.Run(5_000);

        client.Lines("EXISTS s k h", "INFO stats").ShouldMatch(@"expired_subkeys:3\s+expired_keys:2\s");
        client.Lines("CONFIG RESETSTAT", "INFO stats").ShouldMatch(@"expired_subkeys:0\s+expired_keys:0\s");
    }

    // At linearizable, every write is also undone once.
    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void Subexpiry_counts_the_hashes_in_which_a_field_has_a_deadline(string level)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        nodes.Run(10_000);
        var (client, random) = (nodes.Connect("n1"), new Random(TestSeed.Value));
        client.Lines("CONSISTENCY " + level);
        for (var step = 0; step < 400; step++)
        {
            var (key, field) = (random.Next(3), random.Next(3));
            client.Lines(random.Next(16) switch
            {
                < 5 => $"HSETNX {key} {field} {new string('v', random.Next(6) == 0 ? 9_000 : 1)}",
                < 10 => $"HPEXPIRE {key} {(random.Next(3) == 0 ? 50 : 9_000_000)} FIELDS 1 {field}",
                10 => $"HPERSIST {key} FIELDS 1 {field}",
                11 => $"HDEL {key} {field}",
                12 => $"DEL {key}",
                13 => $"RENAME {key} {field}",
                _ => $"EXPIRE {key} 9000",
            });
            nodes.Run(100);
            var hashes = Enumerable.Range(0, 3)
                .Count(i => client.Lines($"HTTL {i} FIELDS 3 0 1 2").Split(' ').Any(static ttl => ttl[0] != '-'));
            client.Lines("SET k v", "INFO keyspace").ShouldContain($"subexpiry={hashes}", customMessage: $"{step}");
        }
    }
}
