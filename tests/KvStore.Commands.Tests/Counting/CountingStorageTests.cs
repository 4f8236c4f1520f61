using System.Buffers;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Core.Storage;
using KvStore.Sketches.Blocks;

namespace KvStore.Commands.Tests.Counting;

public sealed class CountingStorageTests : CountingSpec
{
    public static TheoryData<string> Types => [.. SketchSample.ByName.Keys];

    [Theory]
    [MemberData(nameof(Types))]
    public void The_stored_bytes_never_change(string type)
    {
        var sample = SketchSample.ByName[type];
        Ask(sample.Setup);

        Store.OwnDump("k").ShouldBe(Bytes(sample.OwnDump));
    }

    [Theory]
    [InlineData("CMS.INITBYDIM k 10000000 2; CMS.INCRBY k a 3", "CMS.QUERY k a")]
    [InlineData("TOPK.RESERVE k 2 5000000 2 0.9; TOPK.INCRBY k a 3", "TOPK.COUNT k a")]
    public void A_sparse_sketch_that_exceeds_the_limit_on_values_is_restored_from_its_dump(string setup, string query)
    {
        foreach (var command in setup.Split("; "))
            Store.Resp(command.Split(' ')).ShouldNotStartWith("-");

        var payload = Store.Resp("DUMP", "k").Split("\r\n", 2)[1][..^2];

        Store.Resp("RESTORE", "k", "0", payload, "REPLACE").ShouldBe("+OK\r\n");
        Store.Resp(query.Split(' ')).ShouldBe("*1\r\n:3\r\n");
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_dump_of_Redis_or_of_the_store_goes_on_as_it_would_in_Redis(string type)
    {
        var sample = SketchSample.ByName[type];
        foreach (var dump in (string[])[sample.RedisDump, sample.OwnDump])
        {
            Restore(Bytes(dump)).ShouldBe("+OK\r\n");

            Ask(sample.Use).ShouldBe(sample.Replies);
        }
    }

    [Fact]
    public void The_only_value_of_a_digest_of_Redis_is_kept()
    {
        Restore(Bytes(SketchSample.SingleValue));

        Ask("TDIGEST.QUANTILE k 0.5; TDIGEST.RANK k 5 6").ShouldBe("*1 $1 5 *2 :0 :1");
    }

    [Theory]
    [MemberData(nameof(Types))]
    public void A_damaged_dump_is_refused_or_gives_a_working_sketch(string type)
    {
        var (sample, random, restored) = (SketchSample.ByName[type], new Random(TestSeed.Value), 0);
        for (var round = 0; round < 2_000; round++)
        {
            var bytes = Bytes(round % 2 == 0 ? sample.RedisDump : sample.OwnDump)[1..^DumpPayload.FooterBytes];
            for (var changes = random.Next(1, 4); changes > 0; changes--)
                bytes[random.Next(9, bytes.Length)] = (byte)random.GetItems([0, 0x7F, 0xFF, random.Next(256)], 1)[0];
            var output = DumpPayload.Begin(7);
            output.Write(bytes.AsSpan(0, round % 9 == 0 ? random.Next(bytes.Length) : bytes.Length));
            if (Restore(DumpPayload.Seal(output)) != "+OK\r\n")
                continue;
            restored++;
            Ask(sample.Use).ShouldNotContain("does not exist");
            Restore(Encoding.Latin1.GetBytes(Store.Resp("DUMP", "k").Split("\r\n", 2)[1][..^2]))
                .ShouldMatch("OK|exceeds kv.limits.value");
        }

        restored.ShouldBeInRange(100, 1_900);
        Store.ServerInfo.Failures.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("CountMin", 4)]
    [InlineData("TopK", 5)]
    [InlineData("Digest", 6)]
    public void Blocks_without_a_header_are_no_sketch_and_a_new_one_does_not_inherit_them(string type, byte kind)
    {
        var sample = SketchSample.ByName[type];
        var members = Store.Parts.Views.Databases[0].Collections(KeyType.Module);
        foreach (var id in (long[])[0, 9])
            members.Set("k"u8, SketchMembers.NameOf(kind, Part.Cells, id), [.. Enumerable.Repeat((byte)1, 256)]);
        Ask("EXISTS k").ShouldBe(":1");
        Ask(sample.Use).ShouldContain("key does not exist");

        The_stored_bytes_never_change(type);
    }

    private static byte[] Bytes(string hex) => Convert.FromHexString(hex);

    private string Restore(ReadOnlySpan<byte> dump) =>
        Store.Resp("RESTORE", "k", "0", Encoding.Latin1.GetString(dump), "REPLACE");
}
