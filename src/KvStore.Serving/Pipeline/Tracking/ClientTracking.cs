using KvStore.Commands.Views.Settings;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Tracking;

/// <summary>
/// Server-assisted client-side caching: <c>CLIENT TRACKING</c>. Every node applies every write, so it needs only its
/// own keyspace to invalidate its own clients. It observes nothing while no client tracks. Used on the store's turn.
/// </summary>
/// <remarks>
/// An invalidation never overtakes the reply that it invalidates on the same connection. A script tracks the keys that
/// it reads, and all of its declared keys if it reads an undeclared one. If the node that ran a tracked script is lost
/// or replaced, all keys are invalidated.
/// </remarks>
public sealed class ClientTracking : IChangeListener
{
    /// <summary>The default of <see cref="MaxKeys"/>, as in Redis.</summary>
    public const int DefaultMaxKeys = TrackingTable.DefaultMaxKeys;

    private readonly CommandViews _views;
    private readonly InvalidationEncoder _encoder = new();
    private readonly Dictionary<TrackingState, Tracker> _trackers = [];
    private readonly HashSet<Tracker> _holding = [];
    private Tracker? _writer;

    // Set if the writer is a peer's session with NOLOOP: the newest version before its command.
    private ulong? _clockBeforeWriter;
    private long _version;

    internal ClientTracking(CommandViews views) => _views = views;

    /// <summary><c>kv.limits.tracked-keys</c>: the size of the tracking table; 0 for no limit on the number.</summary>
    public long MaxKeys
    {
        get => Table.MaxKeys;
        set => Table.MaxKeys = value;
    }

    internal Setting Setting => Setting
        .Number("tracking-table-max-keys", 0, int.MaxValue, () => MaxKeys, value => MaxKeys = value)
        .In("kv.limits.tracked-keys");

    internal TrackingTable Table { get; } = new();

    internal Broadcasts Broadcasts { get; } = new();

    internal int Clients => _trackers.Values.Count(static tracker => tracker.Session.Remote is not { IsPeer: true });

    /// <summary>Called with true when the first client starts tracking, and with false when the last stops.</summary>
    internal Action<bool>? ActiveChanged { get; set; }

    /// <summary>Called when a client has switched tracking on, or has changed its options.</summary>
    internal Action<ClientSession>? Started { get; set; }

    /// <summary>Called when a client has switched tracking off.</summary>
    internal Action<ClientSession>? Stopped { get; set; }

    /// <summary>This node's own clients in BCAST mode.</summary>
    internal IEnumerable<ClientSession> Broadcasting => _trackers.Values.Select(static tracker => tracker.Session)
        .Where(static session => session is { Remote: null, Tracking.Mode: TrackingMode.Broadcast });

    /// <summary>Sends the pending invalidations. Called after each command and each other turn of the store.</summary>
    public void Flush()
    {
        if (_trackers.Count == 0)
            return;
        Broadcasts.Flush();
        Table.Trim();
    }

    void IChangeListener.OnChange(in Change change)
    {
        // An older version may also be that of another client's write.
        if (change.Entry.Version.Clock > _clockBeforeWriter && change.Kind == ChangeKind.Written)
            (_writer!.State.Written ??= new()).Add(change.Entry.Version);
        if (change.Kind == ChangeKind.Expired)
            OnKeyChanged(change.Name, writer: null, VersionStamp.None);
        else if (change is { Kind: ChangeKind.Written, Stage: not WriteStage.Drafted, IsPoll: false })
            OnKeyChanged(change.Name, _writer, change.Entry.Version);
        else if (change is { AffectsAllKeys: true, Stage: not WriteStage.Drafted })
            InvalidateAll();
    }

    /// <summary>Tells every connection to drop all keys.</summary>
    internal void InvalidateAll()
    {
        Broadcasts.Flush();
        foreach (var tracker in _trackers.Values.Where(MayHaveCached))
        {
            var knowsAlready = tracker.HasAnnouncedFlush && !Table.HasKeysOf(tracker);
            tracker.HasAnnouncedFlush = false;
            if (!knowsAlready)
                tracker.Invalidate(keys: null);
        }
        Table.Clear();
    }

    /// <summary>Switches tracking on, unless it is on already.</summary>
    internal Tracker Start(ClientSession session)
    {
        if (session.Tracking is { } state)
        {
            state.Version = ++_version;
            return _trackers[state];
        }
        var tracker = new Tracker(session, _views.Subscriptions, _encoder);
        (session.Tracking, tracker.State.Version) = (tracker.State, ++_version);
        _trackers.Add(tracker.State, tracker);
        if (_trackers.Count == 1)
        {
            _views.Replica.Changes.SubscribeEarly(this);
            ActiveChanged?.Invoke(true);
        }
        return tracker;
    }

    /// <summary>Switches tracking off, if it is on.</summary>
    internal void Stop(ClientSession session)
    {
        if (session.Tracking is not { } state || !_trackers.Remove(state, out var tracker))
            return;
        session.Tracking = null;
        _holding.Remove(tracker);
        Table.Remove(tracker);
        Broadcasts.Remove(tracker);
        Stopped?.Invoke(session);
        if (_trackers.Count > 0)
            return;
        _views.Replica.Changes.Unsubscribe(this);
        ActiveChanged?.Invoke(false);
    }

    /// <summary>Records that a connection may have cached a key.</summary>
    internal void Remember(TrackingState reader, ReadOnlySpan<byte> key) => Table.Add(key, _trackers[reader]);

    /// <summary>Holds a connection's invalidations until <see cref="EndHold"/>.</summary>
    internal void BeginHold(TrackingState reader, HeldChanges held)
    {
        EndHold(reader);
        Broadcasts.Flush();
        _trackers[reader].Held = held;
        _holding.Add(_trackers[reader]);
    }

    internal void EndHold(TrackingState reader)
    {
        if (_trackers[reader] is not { Held: not null } tracker)
            return;
        Broadcasts.Flush();
        Release(tracker);
        tracker.Held = null;
        _holding.Remove(tracker);
    }

    /// <summary>Sends the invalidations that have been held for long enough.</summary>
    internal void Tick()
    {
        foreach (var tracker in _holding)
        {
            if (tracker.Held!.Tick())
                Release(tracker);
        }
    }

    /// <summary>Before a connection's own FLUSHDB, which may delete key by key: invalidates all its keys.</summary>
    internal void OnFlushing(ClientSession session)
    {
        if (session.Tracking is not { Mode: not TrackingMode.Broadcast } reader || !MayHaveCached(_trackers[reader]))
            return;
        Table.Remove(_trackers[reader]);
        Invalidate(reader, keys: null);
        _trackers[reader].HasAnnouncedFlush = true;
    }

    /// <summary>Tells one connection to drop keys, whether or not they have changed; null for all.</summary>
    internal void Invalidate(TrackingState reader, IReadOnlyList<byte[]>? keys) => _trackers[reader].Invalidate(keys);

    /// <summary>Attributes the following changes to a connection, for NOLOOP; null for none.</summary>
    internal void SetWriter(TrackingState? writer)
    {
        _writer = writer is null ? null : _trackers[writer];
        _clockBeforeWriter = _writer is { State.SkipsOwnWrites: true, Session.Remote.IsPeer: true }
            ? _views.Replica.Data.NewestClock
            : null;
    }

    // A peer reports flushes itself, so its session here matters only for the keys that scripts have read.
    private bool MayHaveCached(Tracker tracker) =>
        tracker.Session.Remote is not { IsPeer: true } || Table.HasKeysOf(tracker);

    private void Release(Tracker tracker)
    {
        List<byte[]> changed = [];
        foreach (var (key, isOwn) in tracker.Held!.Take())
        {
            if (!isOwn)
                changed.Add(key);
            if (!(isOwn && tracker.Held.HasReads) && Table.Remove(key, tracker) && !isOwn)
                tracker.Invalidate([key]);
        }
        Broadcasts.Send(tracker, changed);
    }

    private void OnKeyChanged(ReadOnlySpan<byte> storageKey, Tracker? writer, VersionStamp version)
    {
        // The keys of a move are imported or dropped here, but no client has changed them.
        var groups = _views.Replica.Groups;
        if (!groups.Owns(storageKey))
            return;
        var key = StorageKey.Parse(storageKey).Key;
        Table.Invalidate(key, writer, version);
        Broadcasts.NoteChange(key, writer);
        foreach (var tracker in _holding)
            Broadcasts.Hold(tracker, key, version);
    }
}
