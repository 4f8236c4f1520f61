using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Shards;

/// <summary>
/// Tells the peers that the store is alive while one long turn, such as a slow script, keeps it from sending its
/// status. Without this, they would elect a second leader. A turn that outlasts the limit counts as hung.
/// </summary>
internal sealed class BusySignal(PeerDirectory peers, TimeProvider time, TimeSpan limit) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private ITimer? _timer;

    // Written on the store's turn, and read by the timer. 0 between turns.
    private long _turnStartedMs;
    private ulong _incarnation;

    /// <summary>Still true when the store stops if it failed during a turn.</summary>
    public bool IsInTurn => _turnStartedMs != 0;

    public void Start()
    {
        // In virtual time a turn takes none.
        if (time == TimeProvider.System)
            _timer = time.CreateTimer(_ => Check(), state: null, Interval, Interval);
    }

    public void BeginTurn(long nowMs, IncarnationId self)
    {
        Volatile.Write(ref _incarnation, self.Value);
        Volatile.Write(ref _turnStartedMs, nowMs);
    }

    public void EndTurn() => Volatile.Write(ref _turnStartedMs, 0);

    public void Dispose() => _timer?.Dispose();

    private void Check()
    {
        var startedMs = Volatile.Read(ref _turnStartedMs);
        var busy = TimeSpan.FromMilliseconds(time.GetUtcNow().ToUnixTimeMilliseconds() - startedMs);
        if (startedMs != 0 && busy >= Interval / 2 && busy <= limit)
            peers.Announce(new StillBusy(new IncarnationId(Volatile.Read(ref _incarnation))));
    }
}
