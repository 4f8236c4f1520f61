using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages of the election, beside the status.
/// <code>
/// move  successor 8
/// busy  replica 8
/// disk  replica 8, condition 1, delay-ms 8, is-stuck 1
/// </code>
/// </summary>
internal static class LeaderFormats
{
    public static IReadOnlyList<ByteFormat<PeerMessage>> All { get; } =
    [
        new ByteFormat<PeerMessage, StillBusy>(
            (byte)'b',
            static (to, busy) => to.Incarnation(busy.Replica),
            static (ref from) => new(from.Incarnation())),
        new ByteFormat<PeerMessage, LeaderMove>(
            (byte)'m',
            static (to, move) => to.Incarnation(move.Successor),
            static (ref from) => new(from.Incarnation())),
        new ByteFormat<PeerMessage, DiskReport>((byte)'d', Write, ReadDiskReport),
    ];

    private static void Write(ByteWriter to, DiskReport report)
    {
        to.Incarnation(report.Replica);
        to.Byte((byte)report.Condition);
        to.Int64(report.DelayMs);
        to.Flag(report.IsStuck);
    }

    private static DiskReport ReadDiskReport(ref ByteReader from)
    {
        var report = new DiskReport(from.Incarnation(), (DiskCondition)from.Byte(), from.Number(), from.Flag());
        return Enum.IsDefined(report.Condition) ? report : throw from.Malformed("an unknown condition of a disk");
    }
}
