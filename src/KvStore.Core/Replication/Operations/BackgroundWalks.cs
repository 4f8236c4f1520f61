namespace KvStore.Core.Replication.Operations;

/// <summary>
/// Paces the walks that collect tombstones, expire keys and scrub memory. Together they take milliseconds of each tick,
/// for which a client would wait. So a node that has turns between its ticks does them there, in slices with pauses,
/// and a tick does only what is left. An idle node needs no further timer.
/// </summary>
internal sealed class BackgroundWalks(
    ReplicaContext context, Contents contents, ReplicaData data, TombstoneCollector collector, Copies copies,
    SyncReceiver receiver)
{
    /// <summary>Most of a tick's slices then run before the next tick.</summary>
    private const long PauseMs = 4;

    /// <summary>All walks over fewer entries take no longer than a slice.</summary>
    private const long MinEntriesSliced = 1_000;

    private int _slicesLeft = TickShare.SlicesPerTick;
    private long _nextAtMs = long.MaxValue;

    /// <summary>True if <see cref="RunSlice"/> has something to do.</summary>
    public bool IsDue => context.ElapsedMs >= _nextAtMs;

    // After a restart, renewals may be later in the log, or among the mutations that are yet to be fetched.
    // And until a transfer runs, no peer may have corrected the time.
    private bool MayExpire =>
        data.SweepsExpired && (context.Stage.AnswersClients || (!context.Stage.IsComplete && receiver.IsTransferring));

    public void RunSlice()
    {
        if (!IsDue)
            return;
        Run(new(1));
        _nextAtMs = --_slicesLeft > 0 ? context.ElapsedMs + PauseMs : long.MaxValue;
    }

    /// <summary>Completes the work of the last interval, and begins the next.</summary>
    public void Tick()
    {
        collector.Tick();
        Run(new(_slicesLeft));
        contents.Expiry.Tick();
        contents.Tick();
        _slicesLeft = TickShare.SlicesPerTick;
        _nextAtMs = contents.Keyspace.Count >= MinEntriesSliced ? context.ElapsedMs + PauseMs : long.MaxValue;
    }

    private void Run(TickShare share)
    {
        collector.Walk(share, copies.CollectionLimit);
        if (MayExpire)
            contents.Expiry.ExpireDue(share);
        contents.Scrub(share);
    }
}
