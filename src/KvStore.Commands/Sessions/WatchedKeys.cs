using KvStore.Core.Memory;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Commands.Sessions;

/// <summary>The keys that one connection watches, as storage keys, and whether one of them has changed.</summary>
internal sealed class Watch
{
    public List<byte[]> Keys { get; } = [];

    /// <summary>What they take, with what it takes to find them.</summary>
    public long Bytes { get; set; }

    /// <summary>True when a watched key has changed: the next transaction is not executed.</summary>
    public bool IsBroken { get; set; }

    /// <summary>
    /// True if it began in a draft. It then learns of writes when they are drafted, not at the commit.
    /// </summary>
    public bool IsInRounds { get; set; }

    /// <summary>The keys that remote sessions watch for the connection, within their limits.</summary>
    public HashSet<byte[]> RemoteKeys { get; } = new(BytesComparer.Instance);

    /// <summary>The number of the last request that had a remote session watch keys; 0 for none.</summary>
    public long RemoteNumber { get; set; }
}

/// <summary>
/// Finds the connections that watch a key when a client, a peer, a repair or time has changed it. It observes the
/// keyspace while there are any. Used on the store's turn only.
/// </summary>
internal sealed class WatchedKeys(KeyspaceObservers observers, RunningTransaction transaction, ReplicaData data)
    : IKeyspaceObserver
{
    /// <summary>What a watched key takes beside its bytes, roughly.</summary>
    private const int OverheadBytes = 128;

    // For each key those who watch it, and whether there was one when they began.
    private readonly Dictionary<byte[], Dictionary<Watch, bool>> _watched = new(BytesComparer.Instance);

    private byte[] _name = [];

    /// <summary>Has a change of a key break a watch.</summary>
    /// <param name="watch">The watch.</param>
    /// <param name="database">The key's database.</param>
    /// <param name="key">The key.</param>
    /// <param name="exists">Whether it is there now.</param>
    public void Add(Watch watch, int database, ReadOnlySpan<byte> key, bool exists)
    {
        var name = NameOf(database, key).ToArray();
        if (!_watched.TryGetValue(name, out var watches))
        {
            if (_watched.Count == 0)
                observers.Add(this);
            _watched.Add(name, watches = []);
        }
        if (!watches.TryAdd(watch, exists))
            return;
        watch.Keys.Add(name);
        watch.IsInRounds = data.IsDrafting;
        watch.Bytes += name.Length + OverheadBytes;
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

    /// <summary>Breaks the watches on the keys of a region.</summary>
    public void BreakIn(KeyRegion region, PinTable pins)
    {
        foreach (var name in _watched.Keys.Where(name => region.Contains(pins.PlaceOf(name))))
            Break(name, isGone: false);
    }

    /// <inheritdoc/>
    public void OnChanged(ReadOnlySpan<byte> key, in EntryView entry) =>
        Break(KeyOf(key), isGone: entry.Kind != EntryKind.Value, isUncommitted: transaction.IsWriting);

    /// <inheritdoc/>
    public void OnExpired(ReadOnlySpan<byte> key)
    {
        // An expiry is not undone with a draft, so it concerns every watch.
        if (!_watched.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(KeyOf(key), out var watches))
            return;
        foreach (var (watch, existed) in watches)
            watch.IsBroken |= existed;
    }

    /// <inheritdoc/>
    public void OnFlushed()
    {
        foreach (var name in _watched.Keys)
            Break(name, isGone: true, isUncommitted: transaction.IsWriting);
    }

    // That what was not there is gone is no change.
    private void Break(Dictionary<Watch, bool> watches, bool isGone)
    {
        foreach (var (watch, existed) in watches)
            watch.IsBroken |= (existed || !isGone) && (watch.IsInRounds ? !data.IsApplyingDraft : !data.IsDrafting);
    }

    private void Break(ReadOnlySpan<byte> name, bool isGone, bool isUncommitted = false)
    {
        if (!_watched.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(name, out var watches))
            return;
        if (isUncommitted)
            BreakAtCommit(watches, isGone);
        else
            Break(watches, isGone);
    }

    private void BreakAtCommit(Dictionary<Watch, bool> watches, bool isGone) =>
        transaction.Hold(() => Break(watches, isGone));

    // Valid until the next call.
    private ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> entry) =>
        StorageKey.Parse(entry) is { IsMember: true } name ? name.Owner.In(ref _name) : entry;

    private void Forget(byte[] name)
    {
        _watched.Remove(name);
        if (_watched.Count == 0)
            observers.Remove(this);
    }

    // Valid until the next call.
    private ReadOnlySpan<byte> NameOf(int database, ReadOnlySpan<byte> key) =>
        new StorageKey(database, key).In(ref _name);
}
