using System.Buffers;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;
using KvStore.Sketches.Cuckoo;

namespace KvStore.Commands.Tests.Cuckoo;

public sealed class CuckooStorageTests : CuckooSpec
{
    private const string MemberPrefix = "\u00ff\u0080\u0001k\u0003";

    // Recorded from Redis 8.8 after CF.RESERVE k 8 EXPANSION 2, the items 0 to 19, and CF.DEL k 3.
    private const string Header = "1300000000000000040000000000000001000000000000000200000000000000020014000200";
    private const string FirstLayer = "dde3658100d41300";
    private const string SecondLayer = "222181006c0ab20014d66167adc6ae00";
    private const string RedisDump = "07813016e5a289821404020202040213020102020214020202040508" + FirstLayer
        + "02080510" + SecondLayer + "000e00dd16b011c74a6c3d";

    // A compressed one, with the items a, b and c.
    private const string SparseRedisDump = "07813016e5a28982140402010248000203020002020214020102480005c340485000010000"
        + "e0ff00e0570000cbe05760e0ff00e0ff00e08a000010e08a93e0ff00e00f0000c4e00f18e0ff00e0ff00e0ff00e0ff00e0ff00e0ff00"
        + "e0ff00e0ff00e0ff00e07200010000000e009307e754b8ad1d46";

    [Fact]
    public void Dumps_and_chunks_are_those_of_Redis()
    {
        Ask("CF.RESERVE k 8 EXPANSION 2");
        Insert(20);
        Ask("CF.DEL k 3");

        ToHex(Dump()[..^DumpPayload.FooterBytes]).ShouldBe(RedisDump[..^(2 * DumpPayload.FooterBytes)]);
        Chunks().Select(static chunk => $"{chunk.Position} {ToHex(chunk.Bytes)}")
            .ShouldBe([$"1 {Header}", $"9 {FirstLayer}", $"25 {SecondLayer}"]);
    }

    [Theory]
    [InlineData(RedisDump, "0 1 2 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19")]
    [InlineData(SparseRedisDump, "a b c")]
    public void A_dump_of_Redis_is_restored_with_all_items(string dump, string items)
    {
        Store.Resp("RESTORE", "k", "0", FromHex(dump)).ShouldBe("+OK\r\n");

        Ask($"CF.MEXISTS k {items}").ShouldNotContain(":0");
    }

    [Fact]
    public void Stored_members_keep_their_format()
    {
        RestoreMembers(static bytes => bytes);

        Positives("CF.MEXISTS", 0, 20).ShouldBe(19);
    }

    [Theory]
    [InlineData(4, 1, 20)]
    [InlineData(1_000, 255, 3_000)]
    [InlineData(100_000, 3, 200)]
    [InlineData(9_000_000, 2, 2_000)]
    public void A_filter_is_copied_by_its_dump_and_by_its_chunks(int capacity, int bucketSize, int items)
    {
        Ask($"CF.RESERVE k {capacity} BUCKETSIZE {bucketSize} EXPANSION 2");
        Insert(items);
        Store.Resp("RESTORE", "restored", "0", Dump()).ShouldBe("+OK\r\n");
        foreach (var (position, bytes) in Chunks("restored"))
            Store.Resp("CF.LOADCHUNK", "loaded", position, bytes).ShouldBe("+OK\r\n");

        Dump("loaded").ShouldBe(Dump());
        Ask("RENAME loaded k");
        Positives("CF.MEXISTS", 0, items).ShouldBe(items);
    }

    [Fact]
    public void A_sparse_filter_has_a_small_dump_and_small_chunks()
    {
        Ask("CF.INSERT k CAPACITY 134217728 ITEMS a");

        Dump().Length.ShouldBeLessThan(2_000_000);
        Store.Resp("CF.SCANDUMP", "k", "1").Length.ShouldBeLessThan(2_000_000);
    }

    [Fact]
    public void A_large_and_nearly_empty_dump_is_not_expanded_at_once()
    {
        const int capacity = 1 << 26;
        Ask($"CF.INSERT k CAPACITY {capacity} ITEMS a");
        var (dump, before) = (Dump(), GC.GetAllocatedBytesForCurrentThread());

        Store.Resp("RESTORE", "copy", "0", dump).ShouldBe("+OK\r\n");

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(capacity / 2);
        Ask("CF.EXISTS copy a").ShouldBe(":1");
    }

    [Theory]
    [InlineData("CF.RESERVE")]
    [InlineData("CF.ADDNX")]
    [InlineData("CF.INSERTNX")]
    [InlineData("CF.LOADCHUNK")]
    [InlineData("RESTORE")]
    public void A_new_filter_does_not_inherit_blocks_without_a_header(string command)
    {
        Ask("CF.INSERT k ITEMS a b c d");
        var header = Chunks()[0].Bytes;
        new CollectionsView(Store.Replica.Data, 0, KeyType.Module).Delete("k"u8, CuckooMembers.Header);

        var reply = command switch
        {
            "CF.RESERVE" => Ask("CF.RESERVE k 1024"),
            "CF.ADDNX" => Ask("CF.ADDNX k a"),
            "CF.INSERTNX" => Ask("CF.INSERTNX k ITEMS a"),
            "CF.LOADCHUNK" => Store.Resp(command, "k", "1", header).TrimEnd(),
            _ => Store.Resp(command, "k", "0", Dump(), "REPLACE").TrimEnd(),
        };

        reply.ShouldBeOneOf("+OK", ":1", "*1 :1");
        Ask("CF.MEXISTS k b c d").ShouldBe("*3 :0 :0 :0");
    }

    [Fact]
    public void The_count_does_not_fall_below_zero()
    {
        Store.Resp("CF.LOADCHUNK", "k", "1", FromHex("00" + Header[2..]));
        Store.Resp("CF.LOADCHUNK", "k", "9", FromHex(FirstLayer));

        Ask("CF.DEL k 0").ShouldBe(":1");

        Ask("CF.INFO k").ShouldContain("inserted :0 ");
    }

    [Fact]
    public void A_chunk_writes_the_header_after_its_blocks()
    {
        Store.Resp("CF.LOADCHUNK", "k", "1", FromHex(Header));

        Store.Resp("CF.LOADCHUNK", "k", "9", FromHex(FirstLayer));

        HeaderShouldBeNewest();
    }

    [Fact]
    public void An_emptied_block_is_not_stored()
    {
        Ask("CF.ADD k a; CF.DEL k a");

        Ask("KVDATA EXPORT 0 FORMAT 9").Split(MemberPrefix).Length.ShouldBe(2);
    }

    [Theory]
    [InlineData(1L << 31, 1, 1)]
    [InlineData(1L << 62, 1, 1)]
    [InlineData(1L << 20, 65_535, 1)]
    [InlineData(1, 65_535, 2)]
    [InlineData(3, 1, 1)]
    [InlineData(4, 2, 0)]
    [InlineData(4, 2, 3)]
    public void A_header_of_an_impossible_size_is_refused(long buckets, int layers, int expansion)
    {
        var header = new CuckooHeader(1, buckets, 0, layers, 1, 1, expansion).ToBytes();

        Store.Resp("CF.LOADCHUNK", "k", "1", Encoding.Latin1.GetString(header))
            .ShouldBe("-Couldn't create filter!\r\n");
    }

    [Theory]
    [InlineData(long.MinValue)]
    [InlineData(2)]
    [InlineData(10)]
    [InlineData(26)]
    [InlineData(long.MaxValue)]
    public void A_chunk_must_lie_within_one_layer(long position)
    {
        Store.Resp("CF.LOADCHUNK", "k", "1", FromHex(Header));

        Ask($"CF.LOADCHUNK k {position} ab").ShouldBe("-Couldn't load chunk!");
    }

    [Fact]
    public void Damaged_dumps_chunks_and_members_are_refused_or_give_a_working_filter()
    {
        var (random, accepted) = (new Random(TestSeed.Value), new long[3]);
        for (var round = 0; round < 600; round++)
        {
            if (round % 3 == 0)
            {
                var output = DumpPayload.Begin(7);
                var sound = FromHex(round % 2 == 0 ? RedisDump : SparseRedisDump)[1..^DumpPayload.FooterBytes];
                output.Write<byte>(Encoding.Latin1.GetBytes(Damage(sound)));
                Store.Resp("RESTORE", "k", "0", Encoding.Latin1.GetString(DumpPayload.Seal(output)));
            }
            else if (round % 3 == 1)
            {
                Store.Resp("CF.LOADCHUNK", "k", "1", Damage(FromHex(Header)));
                Store.Resp("CF.LOADCHUNK", "k", $"{random.Next(2, 30)}", Damage(FromHex(FirstLayer)));
            }
            else
            {
                RestoreMembers(bytes => random.Next(3) == 0 ? Damage(bytes) : bytes);
            }
            accepted[round % 3] += Number("EXISTS k");
            Ask("CF.SCANDUMP k 1; DUMP k; CF.DEL k 1; CF.COMPACT k; CF.INFO k");
            Ask("CF.ADD k a; CF.EXISTS k a; DEL k").ShouldMatch("^(:1 :1|-.*) :1$");
        }
        Store.ServerInfo.Failures.ShouldBeEmpty();
        accepted.ShouldAllBe(static count => count > 0 && count < 200);

        string Damage(string bytes)
        {
            var at = random.Next(bytes.Length);
            return bytes[..at] + "\0\u0001\u0002\u0004\u0080\u00ff"[random.Next(6)]
                + (random.Next(10) == 0 ? "" : bytes[(at + 1)..]);
        }
    }

    // The dump that all modules share has the members as they are stored.
    private void RestoreMembers(Func<string, string> change)
    {
        var output = DumpPayload.Begin(7);
        output.Write<byte>(Convert.FromHexString($"81{ModuleDump.ModuleId:x16}"));
        foreach (var hex in new[] { "03", Header, "03000000000000", FirstLayer, "03000100000000", SecondLayer })
        {
            output.Write<byte>([5]);
            RdbText.Write(output, Encoding.Latin1.GetBytes(change(FromHex(hex))));
        }
        output.Write<byte>([0]);
        Store.Resp("RESTORE", "k", "0", Encoding.Latin1.GetString(DumpPayload.Seal(output)));
    }
}
