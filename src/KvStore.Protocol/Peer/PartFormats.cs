using KvStore.Core.Binary;
using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The transfer of large messages.
/// <code>
/// part   sender 8, number 8, kind 1, total 4, offset 4, block
/// probe  sender 8, position 8, is-echo 1
/// </code>
/// </summary>
internal static class PartFormats
{
    private const int HeadBytes = 29;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, MessagePart>((byte)'/', Write, ReadPart, static m => HeadBytes + m.Bytes.Length),
        new ByteFormat<PeerMessage, WindowProbe>(
            (byte)'>', Write, static (ref from) => new(from.Incarnation(), from.Number(), from.Flag())),
    ];

    private static void Write(ByteWriter to, MessagePart part)
    {
        to.Incarnation(part.Replica);
        to.Int64(part.Number);
        to.Byte(part.Kind);
        to.Int32(part.TotalBytes);
        to.Int32(part.Offset);
        to.Block(part.Bytes.Span);
    }

    private static MessagePart ReadPart(ref ByteReader from)
    {
        var part = new MessagePart(
            from.Incarnation(), from.Number(), from.Byte(), from.Int32(), from.Int32(), from.Block());
        return part is { TotalBytes: > 0 and <= LogFormat.MaxRecordBytes, Offset: >= 0 }
            && part.Bytes.Length <= part.TotalBytes - part.Offset
                ? part
                : throw from.Malformed("a part outside its message");
    }

    private static void Write(ByteWriter to, WindowProbe probe)
    {
        to.Incarnation(probe.Replica);
        to.Int64(probe.Position);
        to.Flag(probe.IsEcho);
    }
}
