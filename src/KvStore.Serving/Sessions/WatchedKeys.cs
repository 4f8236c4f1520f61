using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Serving.Sessions;

/// <summary>
/// Finds the connections that watch a key when a client, a peer, a repair or time has changed it. It observes the
/// keyspace while there are any. Used on the store's turn only.
/// </summary>
internal sealed class WatchedKeys(ChangeFeed changes, RunningTransaction transaction) : IChangeListener
{
    /// <summary>What a watched key takes beside its bytes, roughly.</summary>
    private const int OverheadBytes = 128;

    // For each key those who watch it, and whether there was one when they began.
    private readonly Dictionary<byte[], Dictionary<Watch, bool>> _watched = new(BytesComparer.Instance);

    private byte[] _name = [];

    /// <summary>How many keys are watched on this node, also for the clients of others.</summary>
    public int Count => _watched.Count;

    /// <summary>Has a change of a key break a watch.</summary>
    /// <param name="watch">The watch.</param>
    /// <param name="session">Its connection.</param>
    /// <param name="key">The key.</param>
    /// <param name="exists">Whether it is there now.</param>
    public void Add(Watch watch, ClientSession session, ReadOnlySpan<byte> key, bool exists)
    {
        var name = new StorageKey(session.Database, key).ToArray();
        if (!_watched.TryGetValue(name, out var watches))
        {
            if (_watched.Count == 0)
                changes.SubscribeEarly(this);
            _watched.Add(name, watches = []);
        }
        if (!watches.TryAdd(watch, exists))
            return;
        watch.Keys.Add(name);
        watch.IsInRounds = session.IsInRounds;
        watch.Bytes += name.Length + OverheadBytes;
    }

    /// <summary>Begins a second watch in the same state, which must be removed too. Null for none.</summary>
    public Watch? Copy(Watch? watch)
    {
        if (watch is null)
            return null;
        var copy = watch.Copy();
        foreach (var name in watch.Keys)
            _watched[name].Add(copy, _watched[name][watch]);
        return copy;
    }

    /// <summary>Forgets a watch.</summary>
    public void Remove(Watch watch)
    {
        foreach (var name in watch.Keys)
        {
            if (_watched.TryGetValue(name, out var watches) && watches.Remove(watch) && watches.Count == 0)
                Forget(name);
        }
        watch.Keys.Clear();
    }

    /// <summary>Stops observing the keys of a region, which have moved to another group.</summary>
    public void Release(KeyRegion region, PinTable pins)
    {
        var moved = _watched.Where(key => region.Contains(pins.PlaceOf(key.Key))).ToList();
        foreach (var (name, watches) in moved)
        {
            Forget(name);
            foreach (var watch in watches.Keys)
                watch.RemoteKeys.Add(name);
        }
        foreach (var watch in moved.SelectMany(static key => key.Value.Keys).Distinct())
        {
            watch.HasGap = true;
            watch.Keys.RemoveAll(name => !_watched.ContainsKey(name));
        }
    }

    /// <inheritdoc/>
    public void OnChange(in Change change)
    {
        if (change.AffectsAllKeys)
        {
            foreach (var (key, watches) in _watched)
            {
                if (change.Flush.AppliesTo(key))
                    BreakAtCommit(watches, isGone: true, change.Stage);
            }
        }
        else if (_watched.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(KeyOf(change.Name), out var watches))
        {
            // An expiry is never undone, so it concerns every watch at once.
            if (change.Kind == ChangeKind.Expired)
                Break(watches, isGone: true, WriteStage.Committed);
            else if (change.Kind == ChangeKind.Written && !change.IsPoll)
                BreakAtCommit(watches, isGone: change.Entry.Kind != EntryKind.Value, change.Stage);
        }
    }

    // Removing a key that was absent is no change.
    private static void Break(Dictionary<Watch, bool> watches, bool isGone, WriteStage stage)
    {
        foreach (var (watch, existed) in watches)
        {
            var ignored = watch.IsInRounds ? WriteStage.Decided : WriteStage.Drafted;
            watch.IsBroken |= (existed || !isGone) && stage != ignored;
        }
    }

    private void BreakAtCommit(Dictionary<Watch, bool> watches, bool isGone, WriteStage stage)
    {
        if (transaction.IsWriting)
            Hold(watches, isGone, stage);
        else
            Break(watches, isGone, stage);
    }

    // Its own method, so that a write outside a transaction allocates no closure.
    private void Hold(Dictionary<Watch, bool> watches, bool isGone, WriteStage stage) =>
        transaction.Hold(() => Break(watches, isGone, stage));

    // Valid until the next call.
    private ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> entry) =>
        StorageKey.Parse(entry) is { IsMember: true } name ? name.Owner.In(ref _name) : entry;

    private void Forget(byte[] name)
    {
        _watched.Remove(name);
        if (_watched.Count == 0)
            changes.Unsubscribe(this);
    }
}
