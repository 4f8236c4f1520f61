using KvStore.Commands.Tests.Routing;
using KvStore.Commands.Tests.Tracking;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Strings;

/// <summary>Large strings that are changed in place, on one node.</summary>
public sealed class ChunkedStringTests : IDisposable
{
    private const int LastByte = Chunks.MaxStringBytes - 1;

    private readonly TestStore _store = new(settings: new() { MessageBytes = 2_000 });

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("SETBIT k 12345678 0")]
    [InlineData("BITFIELD k SET u8 800000 1 SET u8 800008 2 INCRBY u8 800016 1")]
    [InlineData("SETRANGE k 2000000 abc")]
    [InlineData("APPEND k abc")]
    public void A_small_change_writes_one_chunk(string change)
    {
        _store.Send("SETRANGE k 3000000 x\nBITOP NOT k k\nSETBIT k 0 0\n");

        WrittenBy(change).ShouldHaveSingleItem().Records.Length.ShouldBeLessThan(Chunks.Bytes + 64);
    }

    [Theory]
    [InlineData(1 << 20, 0)]
    [InlineData(0, 1 << 20)]
    public void A_transaction_that_keeps_inverting_a_sparse_string_is_undone_at_the_memory_limit(int limit, int ceiling)
    {
        using var store = new TestStore(settings: new() { MemoryLimitBytes = limit, CapacityBytes = ceiling });
        store.Send("SETBIT s 100000000 1\n");

        store.Send("MULTI\nBITOP NOT a s\nBITOP NOT b s\nEXEC\n").ShouldContain("OOM");

        store.Send("DBSIZE\n").ShouldBe("1\n");
    }

    [Fact]
    public void A_backup_reads_a_string_that_exceeds_the_limit_on_replies()
    {
        using var store = new TestStore(limits: new() { MaxReplyBytes = 1 << 20 });
        store.Send("SETBIT k 24000000 1\nBITOP NOT k k\nAPPEND k x\n");

        var (cursor, bytes) = ("0", 0);
        do
        {
            var page = store.Resp("KVDATA", "EXPORT", cursor, "FORMAT", "4");
            page[..4].ShouldBe("*3\r\n");
            (cursor, bytes) = (page.Split("\r\n", 4)[2], bytes + page.Length);
        }
        while (cursor != "0");

        bytes.ShouldBeGreaterThan(3_000_000);
    }

    [Fact]
    public void A_conversion_is_one_message_and_keeps_the_expiry()
    {
        _store.Resp("SET", "k", new string('v', 10_000));
        _store.Send("PEXPIRE k 100\n");

        WrittenBy("APPEND k x").ShouldHaveSingleItem().Count.ShouldBe(11);

        Lines("SETRANGE k 90000 x", "PTTL k").ShouldBe("90001 100");
        _store.Replica.Advance(TestStore.StartMs + 100);
        Lines("STRLEN k", "SETRANGE k 5000 x", "BITCOUNT k", "PTTL k").ShouldBe("0 5001 4 -1");
    }

    [Fact]
    public void The_longest_string_is_read_in_ranges_without_a_copy_of_it()
    {
        Lines("SETBIT k 4294967295 1", "SETBIT k 9 1", "STRLEN k").ShouldBe("0 0 536870912");
        var before = GC.GetAllocatedBytesForCurrentThread();

        Lines("GETBIT k 9", "BITCOUNT k", "BITPOS k 1 2", "BITFIELD_RO k GET u8 8", "CAS k a b", "OBJECT ENCODING k")
            .ShouldBe("1 2 4294967295 64 0 raw");
        Lines("BITOP XOR x k nothing", "RENAME x y", "SWAPDB 0 1", "SWAPDB 0 1", "BITCOUNT y", "STRLEN y")
            .ShouldBe("536870912 OK OK OK 2 536870912");
        _store.Resp("GETRANGE", "k", $"{LastByte - 1}", "-1").ShouldBe("$2\r\n\0\u0001\r\n");
        foreach (var refused in (string[])["GET k", "MGET k", "DUMP k", "INCR k", "PFCOUNT k", "LCS k k", "APPEND k x"])
            Lines(refused).ShouldMatch("^(ERR|WRONGTYPE)");

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(4 << 20);
        _store.ServerInfo.Failures.ShouldBeEmpty();
        int.Parse(Lines("MEMORY USAGE k"), provider: null).ShouldBeInRange(Chunks.Bytes, 4 * Chunks.Bytes);
    }

    [Theory]
    [InlineData("SORT l BY w*", "1 3 2")]
    [InlineData("SORT l BY w* ALPHA", "3 1 2")]
    [InlineData("SORT l GET w*", "ERR")]
    [InlineData("SORT l GET w* STORE d", "ERR")]
    [InlineData("MGET w1 w2 w3", "ERR")]
    [InlineData("LCS w1 nothing LEN", "0")]
    [InlineData("LCS nothing w1 LEN", "0")]
    [InlineData("INCRBYFLOAT w1 1", "ERR")]
    [InlineData("PFMERGE d w1", "ERR WRONGTYPE")]
    [InlineData("COPY w1 d", "1")]
    public void A_command_with_a_short_reply_does_not_expand_sparse_strings(string command, string reply)
    {
        Lines("RPUSH l 1 2 3", "SET w2 5");
        Lines("SETRANGE w1 100000000 b", "SETRANGE w2 100000000 a", "SETRANGE w3 100000000 a");
        var before = GC.GetAllocatedBytesForCurrentThread();

        Lines(command).ShouldStartWith(reply);

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(1 << 20);
    }

    [Fact]
    public void SORT_orders_plain_and_chunked_weights_by_their_bytes()
    {
        var random = new Random(1);
        var elements = Enumerable.Range(0, 60).Select(static i => $"{i}").ToList();
        foreach (var element in elements)
        {
            Lines($"RPUSH l {element}");
            for (var writes = random.Next(1, 4); writes > 0; writes--)
                Lines($"SETBIT w{element} {(random.Next(1, 6) * 8 * Chunks.Bytes) - random.Next(2)} {random.Next(2)}");
        }

        var expected = elements.OrderBy(e => _store.Resp("GET", $"w{e}").Split("\r\n")[1], StringComparer.Ordinal);

        Lines("SORT l BY w* ALPHA").ShouldBe(string.Join(' ', expected));
    }

    [Fact]
    public void BITOP_combines_strings_that_are_too_long_for_one_entry()
    {
        using var store = new TestStore(settings: new ReplicaSettings { LongestBytes = (100, 4_000) });
        store.Send("SETRANGE a 262143 ab\nSETRANGE a 600000 c\nSETRANGE b 262143 cc\n");

        store.Send("BITOP AND r a b\nGETRANGE r 262143 262144\nBITCOUNT r\nBITOP NOT r a\nBITCOUNT r\n")
            .ShouldBe($"600001\nab\n6\n600001\n{(8 * 600_001) - 10}\n");
        store.Replica.Data.CountMembers("r"u8).Type.ShouldBe(KeyType.Chunks);
    }

    [Fact]
    public void A_limit_on_values_below_the_default_bounds_the_whole_string()
    {
        using var store = new TestStore(new RequestLimits { MaxValueBytes = 10_000 });

        store.Send("SETRANGE k 9999 x\nAPPEND k x\n").ShouldStartWith("10000\nERR string exceeds");
    }

    [Fact]
    public void Its_version_grows_with_each_write_and_guards_a_SET()
    {
        string Version() => _store.Send("GETV k\n").Split('\n')[1];
        Lines("SETRANGE k 5000 x");
        var first = Version();
        Lines("SETRANGE k 0 x", "PEXPIRE k 100");
        var second = Version();
        Lines("MULTI", "APPEND k undone", "SETRANGE k 600000000 x", "EXEC");

        long.Parse(second, provider: null).ShouldBeGreaterThan(long.Parse(first, provider: null));
        Lines($"SET k v IFVERSION {first}", $"SET k w IFVERSION {second}", "GET k").ShouldBe("(nil) OK w");
    }

    [Fact]
    public void Commands_that_take_whole_strings_read_it()
    {
        var text = new string('a', 3_000);
        Lines($"APPEND w_1 {text}", "APPEND w_1 b", "SET w_2 a", "RPUSH l 1 2", "SET b b");

        Lines("SORT l BY w_* ALPHA GET w_*", "LCS w_1 b", "TYPE w_1").ShouldBe($"a {text}b b string");
        Lines("KVDATA VERSION w_1").ShouldContain("string");
        Lines($"CAS w_1 {text}b c", "GET w_1").ShouldBe("1 c");
    }

    [Theory]
    [InlineData("SETBIT k 1 1")]
    [InlineData("APPEND k \"\"")]
    public void A_write_invalidates_a_cached_read_and_breaks_a_watch(string write)
    {
        _store.Send("SETRANGE k 5000 x\r\nHELLO 3\r\nCLIENT TRACKING ON\r\nWATCH k\r\nGETBIT k 1\r\n");

        _store.SendAs(TestStore.Connect(4), write + "\n");

        ((TestPushes)_store.Session.Pushes!).Take().ShouldBe(TrackingFixture.Invalidate("k"));
        _store.Send("MULTI\r\nPING\r\nEXEC\r\n").ShouldEndWith("_\r\n");
    }

    [Fact]
    public void A_string_with_a_long_key_stays_plain()
    {
        var key = new string('k', Chunks.Bytes + 1);
        Lines("SETRANGE short 50000 x", $"RENAME short {key}", $"APPEND {key} x").ShouldBe("50001 OK 50002");

        _store.Replica.Data.Count.ShouldBe(1);
        _store.Replica.Data.Live.TryGet(System.Text.Encoding.ASCII.GetBytes(key), out _).ShouldBeTrue();
    }

    [Fact]
    public void A_slot_move_takes_every_chunk_and_the_base()
    {
        using var groups = new TestGroups();
        var (client, key) = (groups.Connect("g1-2"), groups.KeyOf("g1"));
        client.Lines($"SET {key} base");
        var name = new StorageKey(0, System.Text.Encoding.ASCII.GetBytes(key), KeyType.Chunks, [0, 0, 0, 9]).ToArray();
        groups["g1-2"].Turn(() => groups["g1-2"].Replica.Writes.Set(name, "x"u8));
        client.Lines($"SETRANGE {key} 20000 {new string('v', 60_000)}");
        client.Lines([.. Enumerable.Range(100, 600).Select(i => $"SETBIT {key} {i * 8 * Chunks.Bytes} 1")]);
        client.Lines($"PEXPIREAT {key} 9000000000000");
        var before = client.Resp($"GET {key}", $"PEXPIRETIME {key}");

        groups.Rebalance("g1");

        before.ShouldStartWith("$715777 base\0");
        client.Resp($"GET {key}", $"PEXPIRETIME {key}").ShouldBe(before);
    }

    private string Lines(params string[] commands) =>
        _store.Send(string.Join('\n', commands) + "\n").Replace("\n\n", "\n", StringComparison.Ordinal)
            .ReplaceLineEndings(" ").TrimEnd();

    private List<Mutations> WrittenBy(string command)
    {
        _store.Replica.Flush();
        _store.Replica.Outbox.Clear();
        Lines(command);
        _store.Replica.Flush();
        return [.. _store.Replica.Outbox.Effects.Select(static effect => effect.Message).OfType<Mutations>()];
    }
}
