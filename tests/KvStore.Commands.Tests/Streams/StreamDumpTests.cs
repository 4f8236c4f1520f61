using System.Buffers.Binary;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Streams;

/// <summary>
/// Each payload is a server's DUMP of three entries, a deleted one, and a group with two pending entries. That Redis
/// restores this store's payloads is part of the differential test.
/// </summary>
public sealed class StreamDumpTests : IDisposable
{
    private const int FooterBytes = 10;

    private const string Redis6 =
        "0f0110000000000000000100000000000000014054540000001f0003010101020181610281620200010201000100010101817802"
        + "05010301000101010201817902050102010101dfff02ded402817a0205010001c12b02dfff020101856f74686572068177020601"
        + "ff03412c0001016702000200000000000000010000000000000001892398b2a20100000100000000000000020000000000000000"
        + "892398b2a201000001010163892398b2a20100000200000000000000010000000000000001000000000000000200000000000000"
        + "000900cfaefdd67ed7b718";

    private const string Redis70 =
        "130110000000000000000100000000000000014054540000001f0003010101020181610281620200010201000100010101817802"
        + "05010301000101010201817902050102010101dfff02ded402817a0205010001c12b02dfff020101856f74686572068177020601"
        + "ff03412c000101010204010167020081ffffffffffffffff02000000000000000100000000000000018a2398b2a2010000010000"
        + "00000000000200000000000000008a2398b2a2010000010101638a2398b2a2010000020000000000000001000000000000000100"
        + "0000000000000200000000000000000a005834d622922db28f";

    private const string Redis86 =
        "1a0110000000000000000100000000000000014054540000001f0003010101020181610281620200010201000100010101817802"
        + "05010301000101010201817902050102010101dfff02ded402817a0205010001c12b02dfff020101856f74686572068177020601"
        + "ff03412c000101010204010167020081ffffffffffffffff02000000000000000100000000000000018b2398b2a2010000010000"
        + "00000000000200000000000000008b2398b2a2010000010101638b2398b2a20100008b2398b2a201000002000000000000000100"
        + "0000000000000100000000000000020000000000000000406440640000000d004e63ae6fc5c0e42d";

    private const string Redis88 =
        "1b0110000000000000000100000000000000014054540000001f0003010101020181610281620200010201000100010101817802"
        + "05010301000101010201817902050102010101dfff02ded402817a0205010001c12b02dfff020101856f74686572068177020601"
        + "ff03412c000101010204010167020081ffffffffffffffff02000000000000000100000000000000018c2398b2a2010000010000"
        + "00000000000200000000000000008c2398b2a2010000010101638c2398b2a20100008c2398b2a201000002000000000000000100"
        + "000000000000010000000000000002000000000000000000406440640000000e00acb5d9bc63087734";

    // After XNACK of 1-1, and one more XADD with IDMP.
    private const string Redis88Extended =
        "1b011000000000000000010000000000000001c34065406d126d0000002600040101010201816102816202002009000020010701"
        + "01817802050103600a201c0079200c0002201507dfff02ded402817a200e040001c12b02200f0c0101856f746865720681770206"
        + "201509f48c2398b2a201000009601c8057020601ff0481000001a2b298238d000101010205010167020081ffffffffffffffff02"
        + "00000000000000010000000000000001000000000000000001000000000000000200000000000000008c2398b2a2010000010101"
        + "638c2398b2a20100008c2398b2a20100000100000000000000020000000000000000010000000000000001000000000000000140"
        + "644064010270700102696981000001a2b298238d0001000e0058af1b1c0fad0c37";

    private const string Valkey91 =
        "150110000000000000000100000000000000014054540000001f0003010101020181610281620200010201000100010101817802"
        + "05010301000101010201817902050102010101dfff02ded402817a0205010001c12b02dfff020101856f74686572068177020601"
        + "ff03412c000101010204010167020081ffffffffffffffff02000000000000000100000000000000018e2398b2a2010000010000"
        + "00000000000200000000000000008e2398b2a2010000010101638e2398b2a20100008e2398b2a201000002000000000000000100"
        + "00000000000001000000000000000200000000000000005000096e2d505d009ff9";

    private readonly TestStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(Redis6, "0-0 entries-added 3")]
    [InlineData(Redis70, "1-2 entries-added 4")]
    [InlineData(Redis86, "1-2 entries-added 4")]
    [InlineData(Redis88, "1-2 entries-added 4")]
    [InlineData(Valkey91, "1-2 entries-added 4")]
    public void A_stream_of_another_server_is_restored(string payload, string counters)
    {
        Restore(Convert.FromHexString(payload)).ShouldBe("+OK\r\n");

        _store.Words("XRANGE s - +").ShouldBe("1-1 a 1 b x 2-0 a -300 b z 300-0 other w");
        _store.Words("XINFO STREAM s").ShouldContain($"last-generated-id 300-0 max-deleted-entry-id {counters} ");
        _store.Words("XPENDING s g").ShouldBe("2 1-1 2-0 c 2");
        _store.Words("XREADGROUP GROUP g d STREAMS s >").ShouldBe("s 300-0 other w");
    }

    [Fact]
    public void An_entry_that_Redis_8_has_released_stays_pending()
    {
        Restore(Convert.FromHexString(Redis88Extended)).ShouldBe("+OK\r\n");

        _store.Words("XLEN s").ShouldBe("4");
        _store.Words("XAUTOCLAIM s g d 1000000000000 - JUSTID").ShouldBe("0-0 1-1");
    }

    [Fact]
    public void A_stream_of_many_nodes_and_long_values_survives_its_own_dump()
    {
        for (var i = 1; i <= 250; i++)
            _store.Resp("XADD", "t", $"{i * 1000}-{250 - i}", "f", new string('v', i % 50 == 0 ? 16_378 : i));

        _store.Resp("RESTORE", "s", "0", _store.Dump("t")).ShouldBe("+OK\r\n");

        _store.Resp("XINFO", "STREAM", "s", "FULL", "COUNT", "0")
            .ShouldBe(_store.Resp("XINFO", "STREAM", "t", "FULL", "COUNT", "0"));
    }

    [Fact]
    public void A_payload_with_a_damaged_byte_is_refused_or_gives_a_usable_stream()
    {
        var sound = Convert.FromHexString(Redis88);
        var refused = 0;
        for (var i = 1; i < sound.Length - FooterBytes; i++)
        {
            foreach (var flipped in (byte[])[0x01, 0x80])
            {
                byte[] payload = [.. sound];
                payload[i] ^= flipped;
                BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(^8), Checksum(payload.AsSpan(..^8)));
                refused += Restore(payload).StartsWith("-ERR Bad data", StringComparison.Ordinal) ? 1 : 0;
                _store.Words("XINFO STREAM s FULL\nXREADGROUP GROUP g c STREAMS s s > 0\nDUMP s");
            }
        }

        refused.ShouldBeGreaterThan(sound.Length / 2);
        _store.ServerInfo.Failures.ShouldBeEmpty();
    }

    [Fact]
    public void A_payload_that_would_expand_without_bound_is_refused()
    {
        var consumer = new string('c', 1_024);
        for (var i = 1; i <= 1_200; i++)
            _store.Words($"XADD t {i} f v");
        _store.Words($"XGROUP CREATE t {consumer} 0\nXREADGROUP GROUP {consumer} {consumer} STREAMS t >");
        _store.Words("XTRIM t MAXLEN 0");
        var payload = _store.Dump("t");
        using var small = new TestStore(new RequestLimits { MaxValueBytes = payload.Length });

        small.Resp("RESTORE", "s", "0", payload).ShouldStartWith("-ERR the payload expands to more than");
    }

    [Fact]
    public void A_payload_with_an_overlong_group_name_is_refused()
    {
        var payload = DumpPayload.Begin(type: 15);
        foreach (var number in (int[])[0, 0, 0, 0, 1])
            RdbText.WriteLength(payload, number);
        RdbText.Write(payload, new byte[1_025]);
        foreach (var number in (int[])[0, 0, 0, 0])
            RdbText.WriteLength(payload, number);

        Restore(DumpPayload.Seal(payload).ToArray()).ShouldContain("name of a group or consumer exceeds 1024 bytes");
    }

    private static ulong Checksum(ReadOnlySpan<byte> bytes)
    {
        var crc = 0UL;
        for (var bit = 0; bit < 8 * bytes.Length; bit++)
            crc = (crc >> 1) ^ (((crc ^ (ulong)(bytes[bit / 8] >> (bit % 8))) & 1) * 0x95AC_9329_AC4B_C9B5);
        return crc;
    }

    private string Restore(byte[] payload) =>
        _store.Resp("RESTORE", "s", "0", Encoding.Latin1.GetString(payload), "REPLACE");
}
