using System.Buffers;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Commands.Views;
using KvStore.DataTypes.Geo;

namespace KvStore.Commands.Tests.Sweep;

/// <summary>Small requests that ask for much, in ways that the sweep does not make or cannot count.</summary>
public sealed class RepeatedWorkTests : IDisposable
{
    private const string TooManySteps = "-ERR the command takes more than 8000000 steps; split it into several\r\n";

    private readonly SmallNode _node = new();

    [Theory]
    [InlineData("SADD k a b; SADD o b", "SUNIONSTORE d", ":2")]
    [InlineData("SADD k a b; SADD o b", "SINTERSTORE d", ":1")]
    [InlineData("SADD k a b; SADD o b; SADD s a c", "SDIFFSTORE d s", ":1")]
    [InlineData("SADD k a b; SADD o b", "SDIFFSTORE d", ":0")]
    [InlineData("PFADD k a b; PFADD o b", "PFMERGE d", "+OK")]
    public void A_repeated_key_is_read_once(string setup, string command, string reply)
    {
        _node.Run(setup);

        var outcome = _node.Run($"{command} {Times(500, "k o")}");

        outcome.Reply.ShouldBe(reply + "\r\n");
        outcome.Accesses.ShouldBeLessThan(20);
    }

    [Fact]
    public void Sorted_sets_may_repeat_a_key_up_to_the_limit_and_freely_if_no_score_depends_on_it()
    {
        _node.Run($"ZADD k {string.Join(' ', Enumerable.Range(0, 1_000).Select(static i => $"1 m{i}"))}");
        var many = $"9000 {Times(9_000, "k")}";

        _node.Run($"ZUNIONSTORE d 100 {Times(100, "k")}; ZSCORE d m1").Reply.ShouldBe("$3\r\n100\r\n");
        _node.Run($"ZUNIONSTORE d {many}").Reply.ShouldBe(TooManySteps);
        _node.Run($"ZINTERSTORE d {many}").Reply.ShouldBe(TooManySteps);
        _node.Run($"ZINTERCARD {many} LIMIT 700").Reply.ShouldBe(":700\r\n");
        _node.Run($"ZDIFF {many}").Reply.ShouldBe("*0\r\n");
        _node.Run("ZSCORE d m1").Reply.ShouldBe("$3\r\n100\r\n");
    }

    [Theory]
    [InlineData("OR", "k")]
    [InlineData("AND", "missing")]
    public void A_long_bitmap_is_not_combined_with_too_many_sources(string operation, string source)
    {
        _node.Run("SETBIT k 80000000 1");

        _node.Run($"BITOP {operation} d k {Times(1_000, source)}").Reply.ShouldBe(TooManySteps);
        _node.Run($"BITOP {operation} d k {Times(3, source)}").Reply.ShouldBe(":10000001\r\n");
    }

    [Fact]
    public void A_deletion_does_not_look_for_too_many_ids_in_too_many_groups()
    {
        _node.Run("XADD k 1-0 f v");
        _node.Run([.. Enumerable.Range(0, 1_000).Select(static i => $"XGROUP CREATE k g{i} 0".Split(' '))]);

        _node.Run($"XDELEX k DELREF IDS 9000 {Times(9_000, "1-0")}").Reply.ShouldBe(TooManySteps);
        _node.Run("XDELEX k DELREF IDS 1 1-0").Reply.ShouldBe("*1\r\n:1\r\n");
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void A_polygon_with_many_edges_is_not_compared_with_too_many_places()
    {
        var place = new GeoPoint(1, 1);
        var polygon = new GeoPolygon([.. Enumerable.Repeat(place, GeoPolygon.MaxVertices)]);

        Should.Throw<WriteTooLongException>(() => Enumerable.Repeat(place, 300_000).Count(polygon.Contains));
    }

    [Theory]
    [InlineData("SADD k m", "SRANDMEMBER k -1000000", "*1000000\r\n", "$1\r\nm\r\n")]
    [InlineData("HSET k f v", "HRANDFIELD k -1000000 WITHVALUES", "*2000000\r\n", "$1\r\nf\r\n$1\r\nv\r\n")]
    [InlineData("ZADD k 2 m", "ZRANDMEMBER k -1000000 WITHSCORES", "*1000000\r\n", "*2\r\n$1\r\nm\r\n,2\r\n")]
    public void Many_draws_let_others_run_and_are_of_one_moment(string setup, string command, string head, string draw)
    {
        using var store = new TestStore();
        store.Resp("HELLO", setup.StartsWith('Z') ? "3" : "2");
        store.Resp(setup.Split(' '));

        var reply = store.Resp(command.Split(' '));
        store.IsSuspended.ShouldBeTrue();
        store.SendAs(TestStore.Connect(9), "SET k other\n");
        while (store.IsSuspended)
            reply += store.Resume();

        (reply == head + string.Concat(Enumerable.Repeat(draw, 1_000_000))).ShouldBeTrue();
    }

    [Fact]
    public void A_compressed_payload_is_charged_for_what_it_expands_to()
    {
        const int copies = 28_000, copiedBytes = 264;
        // One literal, and then references to the byte before.
        byte[] packed = [0, (byte)'x', .. Enumerable.Repeat<byte[]>([0xE0, 0xFF, 0], copies).SelectMany(static b => b)];
        var dump = new ArrayBufferWriter<byte>();
        dump.Write<byte>([0, 0xC3, .. LengthOf(packed.Length), .. LengthOf(1 + (copies * copiedBytes)), .. packed]);

        var outcome = _node.Run([["RESTORE", "k", "0", Encoding.Latin1.GetString(DumpPayload.Seal(dump))]]);

        outcome.Reply.ShouldStartWith("-OOM");
        outcome.AllocatedBytes.ShouldBeLessThan(1 << 20);

        static byte[] LengthOf(int n) => [0x80, (byte)(n >> 24), (byte)(n >> 16), (byte)(n >> 8), (byte)n];
    }

    [Fact]
    public void Bit_fields_that_lie_far_apart_are_charged_for_their_chunks()
    {
        var fields = Enumerable.Range(0, 30_000).Select(static i => $"SET u8 #{i * 1_024} 1");

        _node.Run($"BITFIELD k {string.Join(' ', fields)}").Reply.ShouldStartWith("-OOM");
        _node.Run($"BITFIELD k {Times(30_000, "SET u8 0 1")}").Reply.ShouldStartWith("*30000");
    }

    public void Dispose() => _node.Dispose();

    private static string Times(int count, string words) => string.Join(' ', Enumerable.Repeat(words, count));
}
