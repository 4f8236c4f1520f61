using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Protocol.Peer;

/// <summary>
/// Fields that several messages between replicas have. What a log holds is read as it is; what comes from a peer is
/// refused where no clock could have made it.
/// </summary>
internal static class PeerFields
{
    /// <summary>A reading of a clock.</summary>
    public static ulong Clock(this ref ByteReader from)
    {
        var value = from.UInt64();
        return value < from.ClockLimit
            ? value
            : throw from.Malformed("a time more than a century ahead of this node's clock");
    }

    /// <summary>The version of an entry.</summary>
    public static VersionStamp Stamp(this ref ByteReader from) => new(from.Clock(), from.Incarnation());

    /// <summary>Ends a message with entry records: a count of 4 bytes, and the rest.</summary>
    public static void Records(this ByteWriter to, int count, ReadOnlyMemory<byte> records)
    {
        to.Int32(count);
        to.Rest(records.Span);
    }

    /// <summary>
    /// What <see cref="Records(ByteWriter, int, ReadOnlyMemory{byte})"/> wrote, each record checked; it points into the
    /// message.
    /// </summary>
    public static (int Count, ReadOnlyMemory<byte> Records) Records(this ref ByteReader from)
    {
        var count = from.Count(itemBytes: 1);
        var records = from.Rest();
        EntryRecord.Validate(records.Span, count, from.ClockLimit);
        return (count, records);
    }

    public static void Protocol(this ByteWriter to, ProtocolReport report)
    {
        to.UInt64(report.Cluster);
        to.Rest([report.Active, report.Required, report.Offered, report.Newest]);
    }

    public static ProtocolReport Protocol(this ref ByteReader from)
    {
        var report = new ProtocolReport(from.UInt64(), from.Byte(), from.Byte(), from.Byte(), from.Byte());
        return report.Active <= report.Required && report.Required <= report.Offered && report.Offered <= report.Newest
            ? report
            : throw from.Malformed("protocol versions out of order");
    }
}
