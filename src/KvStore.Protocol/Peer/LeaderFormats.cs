using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;

namespace KvStore.Protocol.Peer;

/// <summary>
/// The messages of the election, beside the status.
/// <code>
/// move  successor 8
/// busy  replica 8
/// load  replica 8, batches per second 8
/// disk  replica 8, condition 1, delay-ms 8, is-stuck 1, asks-peers 1
/// reach replica 8, receiver 8, sequence 8, sent 8, echo 8, state 1, is in core 1, coverage 4 × 4, followers 4,
///       majority leader 8, voters, receiver lags 1, sender is busy 1, backlog-ms 8, memory ceiling 8,
///       [disk ceiling 8, longest write 8, hot ceiling 8, asks for report 1, [disk left 8, holes 8]]
/// </code>
/// </summary>
internal static class LeaderFormats
{
    private const int ReportBytes = 115;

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
        new ByteFormat<PeerMessage, ClientLoad>(
            (byte)'V',
            static (to, load) =>
            {
                to.Incarnation(load.Replica);
                to.Int64(load.BatchesPerSecond);
            },
            static (ref from) => new(from.Incarnation(), from.Number())),
        new ByteFormat<PeerMessage, DiskReport>((byte)'d', Write, ReadDiskReport),
        new ByteFormat<PeerMessage, ReachReport>(
            (byte)'h', Write, ReadReport, static report => ReportBytes + (report.Voters.Count * sizeof(ulong))),
    ];

    private static void Write(ByteWriter to, ReachReport report)
    {
        var (reach, coverage) = (report.Reach, report.Reach.Coverage);
        to.Incarnation(report.Replica);
        to.Incarnation(report.Receiver);
        to.Int64(report.Sequence);
        to.Int64(report.SentMs);
        to.Int64(report.EchoMs);
        to.Byte((byte)reach.State);
        to.Flag(reach.IsInCore);
        to.Int32(coverage.CoreVoters);
        to.Int32(coverage.CoreNodes);
        to.Int32(coverage.Nodes);
        to.Int32(coverage.Reliable);
        to.Int32(reach.Followers);
        to.Incarnation(reach.MajorityLeader);
        to.Incarnations(report.Voters);
        var verdict = report.Verdict;
        to.Flag(verdict.ReceiverLags);
        to.Flag(verdict.SenderIsBusy);
        to.Int64(verdict.BacklogMs);
        to.Int64(verdict.CeilingBytes);
        to.Int64(verdict.DiskCeilingBytes);
        to.Int64(verdict.WriteBytes);
        to.Int64(verdict.HotCeilingBytes);
        to.Flag(verdict.AsksForReport);
        to.Int64(verdict.DiskLeftBytes);
        to.Int64(verdict.HoleBytes);
    }

    private static ReachReport ReadReport(ref ByteReader from) => new(
        from.Incarnation(), from.Incarnation(), from.Number(), from.Number(), from.Number(), ReadReach(ref from),
        from.Incarnations())
    {
        Verdict = ReadVerdict(ref from),
    };

    // Release 0.8.0 leaves out the last fields while they are 0.
    private static HealthVerdict ReadVerdict(ref ByteReader from)
    {
        var verdict = new HealthVerdict(from.Flag(), from.Flag(), from.Number(), from.Number());
        if (from.IsEmpty)
            return verdict;
        verdict = verdict with
        {
            DiskCeilingBytes = from.Number(), WriteBytes = from.Number(), HotCeilingBytes = from.Number(),
            AsksForReport = from.Flag(),
        };
        return from.IsEmpty ? verdict : verdict with { DiskLeftBytes = from.Number(), HoleBytes = from.Number() };
    }

    private static Reach ReadReach(ref ByteReader from) => new(
        (HealthState)from.Byte() is <= HealthState.Healthy and var state
            ? state
            : throw from.Malformed("an unknown state"),
        from.Flag(), new(from.Int32(), from.Int32(), from.Int32(), from.Int32()), from.Int32(), from.Incarnation());

    private static void Write(ByteWriter to, DiskReport report)
    {
        to.Incarnation(report.Replica);
        to.Byte((byte)report.Condition);
        to.Int64(report.DelayMs);
        to.Flag(report.IsStuck);
        to.Flag(report.AsksPeers);
    }

    private static DiskReport ReadDiskReport(ref ByteReader from)
    {
        var report = new DiskReport(from.Incarnation(), (DiskCondition)from.Byte(), from.Number(), from.Flag())
        {
            AsksPeers = from.Flag(),
        };
        return Enum.IsDefined(report.Condition) ? report : throw from.Malformed("an unknown condition of a disk");
    }
}
