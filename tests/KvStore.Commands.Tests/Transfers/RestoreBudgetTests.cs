using System.Buffers;
using System.Text;
using KvStore.Commands.Values.Rdb;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Tests.Transfers;

public sealed class RestoreBudgetTests : IDisposable
{
    private const int Limit = 10_000;
    private const int LongestCopy = 264;

    private readonly TestStore _store = new(new RequestLimits { MaxValueBytes = Limit });

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData(1, "+OK\r\n")]
    [InlineData(20, "-ERR the payload expands to more than 640000 bytes; not applied\r\n")]
    public void The_elements_of_all_compressed_listpacks_share_one_budget(int nodes, string reply)
    {
        const int copies = 30;
        const int size = 6 + 2 + (copies * LongestCopy) + 1;
        var payload = DumpPayload.Begin(type: 18);
        RdbText.WriteLength(payload, nodes);
        for (var i = 0; i < nodes; i++)
        {
            RdbText.WriteLength(payload, 2);
            WriteCompressed(payload, [size & 0xFF, size >> 8, 0, 0, 0xFF, 0xFF, 7, 1], copies, last: 0xFF);
        }

        Restore(payload).ShouldBe(reply);
    }

    [Fact]
    public void A_hash_that_fills_the_payload_at_the_best_compression_is_restored()
    {
        const int fields = 80;
        var payload = DumpPayload.Begin(type: 4);
        RdbText.WriteLength(payload, fields);
        for (var i = 0; i < fields; i++)
        {
            RdbText.Write(payload, [(byte)i]);
            WriteCompressed(payload, "ab"u8, copies: 37, last: 0);
        }

        Restore(payload).ShouldBe("+OK\r\n");
    }

    // An LZF string: the start, its last two bytes repeated, and one more byte.
    private static void WriteCompressed(IBufferWriter<byte> output, ReadOnlySpan<byte> start, int copies, byte last)
    {
        output.Write<byte>([0xC3]);
        RdbText.WriteLength(output, 1 + start.Length + (3 * copies) + 2);
        RdbText.WriteLength(output, start.Length + (copies * LongestCopy) + 1);
        output.Write<byte>([(byte)(start.Length - 1), .. start]);
        for (var i = 0; i < copies; i++)
            output.Write<byte>([0xE0, 0xFF, 1]);
        output.Write<byte>([0, last]);
    }

    private string Restore(ArrayBufferWriter<byte> payload) =>
        _store.Resp("RESTORE", "k", "0", Encoding.Latin1.GetString(DumpPayload.Seal(payload)));
}
