using System.Text;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Hashes;

/// <summary>What two nodes make of a hash that both write, and what a large one costs a client to walk over.</summary>
public sealed class HashReplicaTests
{
    [Fact]
    public void In_resp3_a_hash_is_a_map_and_a_random_field_a_pair()
    {
        using var store = new TestStore();
        store.Resp("HELLO", "3");
        store.Resp("HSET", "h", "f", "1");

        store.Resp("HGETALL", "h").ShouldBe("%1\r\n$1\r\nf\r\n$1\r\n1\r\n");
        store.Resp("HRANDFIELD", "h", "1", "WITHVALUES").ShouldBe("*1\r\n*2\r\n$1\r\nf\r\n$1\r\n1\r\n");
        store.Resp("HGET", "h", "none").ShouldBe("_\r\n");
    }

    [Fact]
    public void Hscan_shows_every_field_that_stays_while_others_come_and_go()
    {
        using var store = new TestStore();
        for (var i = 0; i < 5_000; i++)
            store.Resp("HSET", "h", $"stays{i}", "v");
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var cursor = "0";
        var calls = 0;
        do
        {
            var lines = store.Resp("HSCAN", "h", cursor, "COUNT", "100").Split("\r\n");
            cursor = lines[2];
            ulong.Parse(cursor).ShouldBeLessThan(1UL << 53, "some clients keep it in a floating point number");
            seen.UnionWith(lines.Where(static l => l.StartsWith("stays", StringComparison.Ordinal)));
            for (var i = 0; i < 200; i++)
                store.Resp("HSET", "h", $"comes{calls}-{i}", "v");
            store.Resp("HDEL", "h", $"comes{calls}-7");
            calls++;
        }
        while (cursor != "0");

        seen.Count.ShouldBe(5_000);
        calls.ShouldBeInRange(5, 40);
    }

    [Fact]
    public void A_large_hash_is_scanned_in_pages_of_at_least_512_fields()
    {
        using var store = new TestStore();
        var fields = Enumerable.Range(0, 50_000).SelectMany(static i => (string[])[$"f{i}", "v"]);
        store.Resp(["HSET", "h", .. fields]).ShouldBe(":50000\r\n");
        var seen = 0;
        var calls = 0;
        var cursor = "0";
        do
        {
            var lines = store.Send($"HSCAN h {cursor} COUNT 10\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
            cursor = lines[0];
            seen += lines.Length / 2;
            calls++;
        }
        while (cursor != "0");
        seen.ShouldBe(50_000);
        calls.ShouldBeInRange(50_000 / (512 + 48), (50_000 / 512) + 1);
    }

    [Theory]
    [InlineData("HSET k # LONG", "HSCAN", 2)]
    [InlineData("SADD k #LONG", "SSCAN", 1)]
    [InlineData("ZADD k 1 #LONG", "ZSCAN", 2)]
    public void A_few_long_members_are_scanned_in_the_pages_that_count_asks_for(string add, string scan, int lines)
    {
        using var store = new TestStore();
        var text = new string('v', 16_000);
        for (var i = 0; i < 400; i++)
            store.Resp(add.Replace("#", $"{i}").Replace("LONG", text).Split(' '));
        var (pages, cursor) = (new List<int>(), "0");

        do
        {
            var reply = store.Send($"{scan} k {cursor} COUNT 10\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
            cursor = reply[0];
            pages.Add((reply.Length - 1) / lines);
        }
        while (cursor != "0");

        pages.Sum().ShouldBe(400);
        pages[0].ShouldBeLessThanOrEqualTo(10 + 48);
    }

    [Theory]
    [InlineData("HRANDFIELD h")]
    [InlineData("HRANDFIELD h 3 WITHVALUES")]
    [InlineData("HRANDFIELD h -3 WITHVALUES")]
    public void A_random_field_copies_no_others(string command)
    {
        using var store = new TestStore();
        for (var i = 0; i < 1_000; i++)
            store.Resp("HSET", "h", $"f{i}", new string('v', 10_000));
        store.Send(command + "\n");
        var before = GC.GetAllocatedBytesForCurrentThread();
        store.Send(command + "\n").ShouldStartWith("f");
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(1_000_000);
    }

    [Fact]
    public void Random_fields_are_distinct_unless_their_number_is_negative()
    {
        using var store = new TestStore();
        for (var i = 0; i < 20; i++)
            store.Send($"HSET h f{i} {i}\n");
        var found = new HashSet<string>(StringComparer.Ordinal);
        for (var count = 1; count <= 25; count++)
        {
            var fields = store.Send($"HRANDFIELD h {count}\n").Split('\n', StringSplitOptions.RemoveEmptyEntries);
            fields.Distinct().Count().ShouldBe(Math.Min(count, 20));
            fields.Length.ShouldBe(Math.Min(count, 20));
            found.Add(fields[0]);
            store.Send($"HRANDFIELD h -{count}\n").Count(static c => c == '\n').ShouldBe(count + 1);
        }
        found.Count.ShouldBeGreaterThan(5);
        store.Send("HRANDFIELD h -100 WITHVALUES\n").Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Chunk(2).ShouldAllBe(static pair => pair[0] == "f" + pair[1]);
    }

    [Theory]
    [InlineData(512, "listpack")]
    [InlineData(513, "hashtable")]
    public void Object_encoding_says_of_short_fields_what_the_settings_say(int count, string encoding)
    {
        using var store = new TestStore();
        for (var i = 0; i < count; i++)
            store.Send($"HSET h f{i} v\n");
        store.Send("OBJECT ENCODING h\n").ShouldBe(encoding + "\n");
    }

    [Fact]
    public void A_field_and_its_value_have_one_limit_together()
    {
        using var store = new TestStore(new RequestLimits { MaxValueBytes = 100 });
        var (half, more) = (new string('x', 50), new string('y', 51));
        const string refused = "ERR field and value of 101 bytes exceed kv.limits.value (100 bytes)\n";
        store.Send($"HSET h {half} {half}\n").ShouldBe("1\n");
        store.Send($"HSET h a 1 {half} {more}\n").ShouldBe(refused);
        store.Send($"HMSET h a 1 {more} {half}\n").ShouldBe(refused);
        store.Send($"HSETNX h {more} {half}\n").ShouldBe(refused);
        store.Send("HLEN h\n").ShouldBe("1\n");
        // What Redis dumps of 90 times x with the value 90 times y: it compresses both.
        const string dump = "\x04\x01\xc3\x09\x40\x5a\x01xx\xe0\x4d\x00\x01xx\xc3\x09\x40\x5a\x01yy\xe0\x4d\x00\x01yy"
            + "\x0a\x00\xc5\x37\x39\x29\x73\xde\x26\xa8";
        store.Resp("RESTORE", "r", "0", dump).ShouldBe(
            "-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n");
        using var other = new TestStore(new RequestLimits { MaxValueBytes = 180 });
        other.Resp("RESTORE", "r", "0", dump).ShouldBe("+OK\r\n");
    }

    [Fact]
    public void Random_key_finds_the_one_of_a_database_among_many_of_another()
    {
        using var store = new TestStore();
        for (var i = 0; i < 1_000; i++)
            store.Resp("SET", $"k{i}", "v");
        store.Resp("SELECT", "9");
        store.Resp("SET", "only", "v");

        store.Resp("RANDOMKEY").ShouldBe("$4\r\nonly\r\n");
        store.Resp("SELECT", "0");
        Enumerable.Range(0, 50).Select(_ => store.Resp("RANDOMKEY")).Distinct().Count().ShouldBeGreaterThan(10);
    }

    [Fact]
    public void Memory_is_made_room_for_by_whole_hashes()
    {
        using var store = new TestStore(settings: new()
        {
            MemoryLimitBytes = 800_000,
            Eviction = Core.Replication.Messages.EvictionPolicy.AllKeysLru,
        });
        var value = new string('v', 500);
        for (var i = 0; i < 2_000; i++)
            store.Resp("HSET", $"h{i}", "a", value, "b", value);

        for (var i = 0; i < 2_000; i++)
            store.Resp("HLEN", $"h{i}").ShouldBeOneOf(":0\r\n", ":2\r\n");
        store.Replica.Status.Counters.Evicted.ShouldBeGreaterThan(0);
    }

    [Theory]
    [InlineData("\u00ff")]
    [InlineData("\u00ff\u0010x")]
    public void Any_bytes_are_a_key(string key)
    {
        using var store = new TestStore();
        store.Resp("SET", key, "v").ShouldBe("+OK\r\n");
        store.Resp("HSET", key + "h", key, "f").ShouldBe(":1\r\n");
        store.Resp("GET", key).ShouldBe("$1\r\nv\r\n");
        var shown = Encoding.Latin1.GetString(Encoding.Latin1.GetBytes(key));
        store.Resp("KEYS", "*").Contains(shown, StringComparison.Ordinal).ShouldBeTrue();
    }
}
