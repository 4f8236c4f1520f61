using KvStore.Core;
using KvStore.Core.Replication.Health;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Node.Log;

namespace KvStore.Node.Shards;

/// <summary>
/// Tells the peers that the store is alive while one long turn, such as a slow script, keeps it from sending its
/// status. Without this, they would elect a second leader. A turn that outlasts the limit counts as hung, and
/// so does one that waits for the disk. The peers and the health checks are then told that cause.
/// </summary>
internal sealed class BusySignal(
    PeerDirectory peers, DiskCalls? disk, NodeEndpoints endpoints, TimeProvider time, TimeSpan limit) : IDisposable
{
    private const long NoTurn = long.MinValue;

    /// <summary>A call of the disk that takes this long is reported, a little before the peers would elect.</summary>
    private const long BlockedMs = 1_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private IDisposable? _timer;

    // Written on the store's turn, and read by the timer.
    private long _turnStartedAt = NoTurn;
    private long _tickedAt = NoTurn;
    private ulong _incarnation;

    // Counted by the timer, and cleared on the store's turn.
    private int _signals;

    /// <summary>Still true when the store stops if it failed during a turn.</summary>
    public bool IsInTurn => _turnStartedAt != NoTurn;

    /// <summary>True if the disk has blocked the store since its last tick.</summary>
    public bool WasBlocked => disk is { WasSlow: true };

    public void Start()
    {
        // In virtual time a turn takes none.
        if (time == TimeProvider.System)
            _timer = ActorEngine.Repeat(Interval, Check);
    }

    public void BeginTurn(long timestamp, IncarnationId self)
    {
        Volatile.Write(ref _incarnation, self.Value);
        Volatile.Write(ref _turnStartedAt, timestamp);
    }

    public void EndTurn() => Volatile.Write(ref _turnStartedAt, NoTurn);

    /// <summary>Notes a tick of the store, and returns true if work has held it up for long.</summary>
    public bool Tick()
    {
        Volatile.Write(ref _tickedAt, _turnStartedAt);
        return Interlocked.Exchange(ref _signals, 0) >= HealthTracker.SignalsOfLongTurn;
    }

    public void Dispose() => _timer?.Dispose();

    private void Check()
    {
        var self = new IncarnationId(Volatile.Read(ref _incarnation));
        if (disk?.OverdueMs is { } overdueMs && overdueMs >= Interval.TotalMilliseconds / 2)
        {
            if (overdueMs >= BlockedMs)
                Report(new(self, DiskCondition.Blocked, overdueMs, IsStuck: true));
            return;
        }
        var startedAt = Volatile.Read(ref _turnStartedAt);
        // Many shorter turns in the mailbox keep the tick, and so the status, waiting too.
        if (startedAt == NoTurn
            || !(IsLong(startedAt, Interval / 2) || IsLong(Volatile.Read(ref _tickedAt), Interval)))
            return;
        Interlocked.Increment(ref _signals);
        peers.Announce(new StillBusy(self));
    }

    private bool IsLong(long since, TimeSpan least) =>
        since != NoTurn && time.GetElapsedTime(since) is var busy && busy >= least && busy <= limit;

    // The store replaces this status with its next report.
    private void Report(DiskReport report)
    {
        if (endpoints.Status is not { } status)
            return;
        peers.Broadcast(report);
        endpoints.Status = status with
        {
            Upkeep = status.Upkeep with { Disks = [new(status.Name, report.Describe(status.Name), IsFault: true)] },
        };
    }
}
