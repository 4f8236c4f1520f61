using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages of links.
/// <code>
/// address  from 8, to 8, link 8, is-from-caller 1
/// segment  address, number 8, acknowledged 8, callee-ms 8, block
/// reset    address
/// </code>
/// </summary>
internal static class LinkFormats
{
    private const int SegmentBytes = 53;

    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, LinkSegment>(
            (byte)'x',
            Write,
            static (ref from) => new(ReadAddress(ref from), from.Number(), from.Number(), from.Number(), from.Block()),
            static segment => SegmentBytes + segment.Bytes.Length),
        new ByteFormat<PeerMessage, LinkReset>(
            (byte)'z', static (to, reset) => Write(to, reset.Address), static (ref from) => new(ReadAddress(ref from))),
    ];

    private static void Write(ByteWriter to, LinkSegment segment)
    {
        Write(to, segment.Address);
        to.Int64(segment.Number);
        to.Int64(segment.Acknowledged);
        to.Int64(segment.CalleeMs);
        to.Block(segment.Bytes.Span);
    }

    private static void Write(ByteWriter to, LinkAddress address)
    {
        to.Incarnation(address.From);
        to.Incarnation(address.To);
        to.Int64(address.Link);
        to.Flag(address.IsFromCaller);
    }

    private static LinkAddress ReadAddress(ref ByteReader from) =>
        new(from.Incarnation(), from.Incarnation(), from.Number(), from.Flag());
}
