using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using KvStore.Bloom;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Bloom;

/// <summary>The bytes and figures were recorded from Redis 8.8.</summary>
public sealed class ImportedFilterTests : BloomSpec
{
    // BF.RESERVE k 0.01 4, and the items from 0 to 9.
    private const string Start = "07813016e5a289bef8";
    private const string Layers = "0204047b14ae47e17a743f020804e9862fb2350e26400240400200050834e22930702571ae0204"
        + "0208047b14ae47e17a643f0209044af7d49edef0284002408002000510010001203ba8eb4e07d081880520011f0205" + "00";
    private const string Value = Start + "04" + "0209020202050202" + Layers;
    private const string Header = "0900000000000000020000000500000002000000"
        + "0800000000000000400000000000000004000000000000007b14ae47e17a743fe9862fb2350e264008000000040000000000000000"
        + "1000000000000000800000000000000005000000000000007b14ae47e17a643f4af7d49edef0284009000000080000000000000000";

    private static readonly (long Iterator, string Chunk)[] RedisChunks =
        [(1, Bytes(Header)), (9, Bytes("34e22930702571ae")), (25, Bytes("010001203ba8eb4e07d081880520011f"))];

    [Theory]
    [InlineData(Value)]
    [InlineData(Start + "03" + "020902020205" + Layers)]
    [InlineData(Start + "02" + "020902020205" + Layers)]
    public void A_dump_of_Redis_has_every_item_and_goes_back_unchanged(string value)
    {
        Restore(Bytes(value)).ShouldBe("+OK\r\n");

        Positives("BF.MEXISTS", 0, 10).ShouldBe(10);
        Ask("TYPE k; BF.CARD k; BF.RESERVE k 0.1 1").ShouldBe("+MBbloom-- :9 -ERR item exists");
        Dump()[..^DumpPayload.FooterBytes].ShouldBe(Bytes(Value));
        Scan().ShouldBe(RedisChunks);
    }

    [Theory]
    [InlineData("01" + "02000201" + "0204047b14ae47e17a743f020804e9862fb2350e26400240400200", 4)]
    [InlineData("00" + "02000201" + "0208047b14ae47e17a743f0206040000000000002040", 8)]
    public void The_oldest_encodings_have_narrow_hashes_and_double(string start, int capacity)
    {
        Restore(Bytes(Start + start + "05080000000000000000" + "020000")).ShouldBe("+OK\r\n");

        Ask("BF.INFO k CAPACITY; BF.INFO k EXPANSION").ShouldBe($"*1 :{capacity} *1 :2");
        Scan()[0].Chunk[12].ShouldBe('\0');
    }

    [Fact]
    public void Further_additions_give_the_filter_that_Redis_gets()
    {
        Load(RedisChunks);

        Positives("BF.MADD", 10, 4_990).ShouldBe(4_787);

        Ask("BF.INFO k").ShouldBe("*10 +Capacity :8188 +Size :25360 +Number of filters :11 "
            + "+Number of items inserted :4796 +Expansion rate :2");
        Positives("BF.MEXISTS", 0, 5_000).ShouldBe(5_000);
        Positives("BF.MEXISTS", 5_000, 20_000).ShouldBe(774);
        Digest().ShouldBe("3571ce1294f57a56");
    }

    [Theory]
    [InlineData(0, 6, 956, "6fd37d24dcf6d37d")]
    [InlineData(1, 0, 953, "8b80cd7ef01340b3")]
    [InlineData(4, 6, 966, "078372bbe229bffa")]
    public void So_do_old_filters_with_narrow_hashes_or_powers_of_two(uint options, int log2, int added, string digest)
    {
        LoadHeader(options, new(64, Count: 0, 0.01, 9.585058377367446, Hashes: 7, Capacity: 6, log2));

        Ask($"BF.MADD k {string.Join(' ', Enumerable.Range(0, 1_000).Select(static n => $"item:{n}"))}")
            .AsSpan().Count(":1").ShouldBe(added);

        Digest().ShouldBe(digest);
    }

    [Fact]
    public void A_filter_that_does_not_scale_gets_full()
    {
        LoadHeader(options: 13, RedisLayer.For(1, 1e-6, isPowerOfTwo: false)!.Value);

        Ask("BF.MADD k a b c; BF.INFO k EXPANSION").ShouldBe("*2 :1 -ERR non scaling filter is full *1 $-1");
    }

    [Theory]
    [InlineData(false, 1_000, 3_000)]
    [InlineData(false, 2_000_000, 30_000)]
    [InlineData(false, 1 << 30, 20)]
    [InlineData(true, 1_000, 3_000)]
    [InlineData(true, 2_000_000, 10_000)]
    [InlineData(true, 20_000_000, 20)]
    [InlineData(true, 1 << 30, 20)]
    public void Chunks_and_dumps_of_either_kind_carry_a_filter_in_bounded_space(bool isRedis, int capacity, int items)
    {
        if (isRedis)
            LoadHeader(options: 5, RedisLayer.For(capacity, 0.005, isPowerOfTwo: false)!.Value);
        else
            Ask($"BF.RESERVE k 0.01 {capacity}");
        Positives("BF.MADD", 0, items);
        var (chunks, dump) = (Scan(), Dump());

        Ask("DEL k");
        Load(chunks);
        Dump().ShouldBe(dump);
        Store.Resp("RESTORE", "k", "0", dump, "REPLACE").ShouldBe("+OK\r\n");

        Positives("BF.MEXISTS", 0, items).ShouldBe(items);
        chunks.ShouldAllBe(static chunk => chunk.Chunk.Length <= 1 << 20);
        dump.StartsWith(Bytes(Start), StringComparison.Ordinal).ShouldBe(isRedis && capacity < 1 << 30);
    }

    [Fact]
    public void A_large_and_nearly_empty_dump_is_not_expanded_at_once()
    {
        LoadHeader(options: 5, RedisLayer.For(30_000_000, 0.005, isPowerOfTwo: false)!.Value);
        Ask("BF.ADD k a");
        var (dump, before) = (Dump(), GC.GetAllocatedBytesForCurrentThread());

        Store.Resp("RESTORE", "copy", "0", dump).ShouldBe("+OK\r\n");

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(Number("BF.INFO copy SIZE") / 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_chunk_writes_the_header_after_its_blocks(bool isRedis)
    {
        Ask("BF.ADD k a");
        var chunks = isRedis ? RedisChunks : Scan();
        Ask("DEL k");

        Load(chunks);

        HeaderShouldBeNewest();
    }

    [Fact]
    public void Chunks_may_begin_anywhere_and_keep_the_deadline()
    {
        LoadHeader(options: 5, RedisLayer.For(500, 0.005, isPowerOfTwo: false)!.Value);
        Positives("BF.MADD", 0, 500);
        var (header, bits) = (Scan()[0], Scan()[1].Chunk);
        Store.Resp("BF.SCANDUMP", "k", "301").ShouldEndWith($"${bits.Length - 300}\r\n{bits[300..]}\r\n");
        Ask("DEL k");

        Load([header]);
        Ask("PEXPIRE k 100");
        Load([(1 + bits.Length, bits[300..]), (301, bits[..300])]);

        Scan().ShouldBe([header, (1 + bits.Length, bits)]);
        Load([(1 + bits.Length, new string('\0', bits.Length))]);
        Scan().ShouldBe([header]);
        Ask("PTTL k").ShouldBe(":100");
    }

    [Theory]
    [InlineData("LOADCHUNK k x a", "ERR Second argument must be numeric")]
    [InlineData("LOADCHUNK k -9223372036854775808 a", "ERR received bad data")]
    [InlineData("LOADCHUNK k 2 abc", "ERR received bad data")]
    [InlineData("LOADCHUNK k 3 abc", "ERR invalid offset - no link found")]
    [InlineData("LOADCHUNK k 9223372036854775807 a", "ERR invalid offset - no link found")]
    [InlineData("LOADCHUNK k 10 abc", "ERR invalid chunk - Too big for current filter")]
    [InlineData("LOADCHUNK other 1 abc", "ERR received bad data")]
    [InlineData("LOADCHUNK other 9 abc", "ERR not found")]
    [InlineData("SCANDUMP other 0", "ERR not found")]
    [InlineData("SCANDUMP k x", "Second argument must be numeric")]
    public void A_refused_chunk_changes_nothing(string command, string error)
    {
        Load(RedisChunks);

        Ask($"BF.{command}; DBSIZE").ShouldBe($"-{error} :1");

        Scan().ShouldBe(RedisChunks);
    }

    [Fact]
    public void A_chunk_beyond_the_limit_of_a_command_is_called_too_long_only_if_it_fits_the_filter()
    {
        var chunk = new string('a', FilterMembers.MaxChangedBytes + 1);
        using var store = new TestStore(new RequestLimits { MaxValueBytes = chunk.Length });
        var header = RedisHeader.Create(new BloomOptions(new()) { Capacity = 30_000_000 });
        store.Resp("BF.LOADCHUNK", "k", "1", Encoding.Latin1.GetString(header)).ShouldBe("+OK\r\n");

        store.Resp("BF.LOADCHUNK", "k", $"{chunk.Length + 1}", chunk).ShouldStartWith("-ERR the chunk is longer than");
        store.Resp("BF.LOADCHUNK", "k", $"{chunk.Length * 2}", chunk).ShouldStartWith("-ERR invalid chunk - Too big");
    }

    [Fact]
    public void DEBUG_lists_the_layers_of_both_kinds()
    {
        Load(RedisChunks);
        Ask("BF.INSERT own CAPACITY 2 ERROR 0.0001 ITEMS a b c");

        Store.Send("BF.DEBUG k\nBF.DEBUG own\n").TrimEnd().ShouldBe("""
            size:9
            bytes:8 bits:64 hashes:8 hashwidth:64 capacity:4 size:4 ratio:0.005
            bytes:16 bits:128 hashes:9 hashwidth:64 capacity:8 size:5 ratio:0.0025

            size:3
            bytes:256 bits:2048 hashes:14 hashwidth:128 capacity:2 size:2 ratio:7e-05
            bytes:256 bits:2048 hashes:16 hashwidth:128 capacity:4 size:1 ratio:1e-05
            """);
        Ask("BF.DEBUG none").ShouldBe("-ERR not found");
    }

    [Fact]
    public void Damaged_dumps_and_chunks_are_refused_or_give_a_working_filter()
    {
        var random = new Random(TestSeed.Value);
        Ask("BF.INSERT k CAPACITY 1 ITEMS a b");
        var own = Scan();
        Ask("DEL k");
        LoadHeader(options: 5, RedisLayer.For(40_000, 0.1, isPowerOfTwo: false)!.Value with { Bits = 1 << 19 });
        Ask("BF.ADD k a");
        string[] values = [Bytes(Value), Dump()[..^DumpPayload.FooterBytes]];
        for (var round = 0; round < 3_000; round++)
        {
            Ask("DEL k");
            if (round % 3 == 0)
                Restore(Damage(values[round % 2]));
            else
                Send([.. (round % 3 == 1 ? own : RedisChunks).Select(c => (c.Iterator, Damage(c.Chunk)))]);
            Ask($"BF.MADD k a b c d; BF.INFO k; BF.DEBUG k; BF.SCANDUMP k {random.Next(-1, 30)}; DUMP k");
        }
        Store.ServerInfo.Failures.ShouldBeEmpty();

        string Damage(string text) => (random.Next(text.Length), random.Next(8)) switch
        {
            (var at, 0) => text[..at],
            (var at, var how) => $"{text[..at]}{(char)(how < 3 ? 0 : random.Next(256))}{text[(at + 1)..]}",
        };
    }

    [Fact]
    public void Members_that_a_partition_has_left_do_no_harm()
    {
        Ask("BF.ADD k hidden");
        foreach (var (layer, length) in new[] { ('\0', 3), ('\u0001', 256), ('\u0009', 8) })
            Import($"\0{layer}\0\0\0\0", new string('\u00ff', length));
        Ask("BF.EXISTS k hidden; BF.CARD k; BF.SCANDUMP k 0").ShouldBe(":0 :0 -ERR not found");
        Ask("COPY k left; BF.ADD k a; BF.MEXISTS k a b").ShouldBe(":1 :1 *2 :1 :0");

        Import("", Bytes(Header));
        Scan().ShouldBe(RedisChunks[..1]);
        Store.Resp("RESTORE", "copy", "0", Dump()).ShouldBe("+OK\r\n");

        Ask("RENAME left k");
        Load(RedisChunks);
        Scan().ShouldBe(RedisChunks);

        void Import(string block, string value) => new CollectionsView(Store.Replica.Data, 0, KeyType.Module)
            .Set("k"u8, Encoding.Latin1.GetBytes($"\u0002{block}"), Encoding.Latin1.GetBytes(value));
    }

    [Fact]
    public void Our_own_chunks_have_a_fixed_format_that_has_no_layers_for_Redis()
    {
        Ask("BF.ADD k a");
        const string start = "KvBloom1\0\0\0\0\u0001\0\0\0\0\0\0";

        Scan().Select(static chunk => (chunk.Iterator, chunk.Chunk[..19], chunk.Chunk.Length)).ShouldBe(
            [(1, start, 53), ((1L << 48) + 1, start, 275)]);
    }

    private static string Bytes(string hex) => Encoding.Latin1.GetString(Convert.FromHexString(hex));

    private string Dump() => Store.Resp("DUMP", "k").Split("\r\n", 2)[1][..^2];

    private string Digest() => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.Latin1.GetBytes(string.Concat(Scan().Select(static chunk => chunk.Chunk)))))[..16];

    private string Restore(string value)
    {
        var output = new ArrayBufferWriter<byte>();
        output.Write(Encoding.Latin1.GetBytes(value));
        return Store.Resp("RESTORE", "k", "0", Encoding.Latin1.GetString(DumpPayload.Seal(output)));
    }

    private void LoadHeader(uint options, RedisLayer layer) =>
        Load([(1, Encoding.Latin1.GetString(new RedisHeader(RedisHeader.Start(options, expansion: 2)).With(layer)))]);

    private void Load((long Iterator, string Chunk)[] chunks) =>
        Send(chunks).ShouldAllBe(static reply => reply == "+OK\r\n");

    private string[] Send((long Iterator, string Chunk)[] chunks) =>
        Array.ConvertAll(chunks, chunk => Store.Resp("BF.LOADCHUNK", "k", $"{chunk.Iterator}", chunk.Chunk));

    private (long Iterator, string Chunk)[] Scan()
    {
        List<(long Iterator, string Chunk)> chunks = [];
        while (Store.Resp("BF.SCANDUMP", "k", $"{chunks.LastOrDefault().Iterator}").Split("\r\n", 4)
            is [_, not ":0" and var iterator, _, var chunk])
        {
            chunks.Add((long.Parse(iterator[1..], provider: null), chunk[..^2]));
            chunks.Count.ShouldBeLessThan(200);
        }
        return [.. chunks];
    }
}
