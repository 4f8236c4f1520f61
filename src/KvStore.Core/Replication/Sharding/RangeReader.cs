using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Chooses the key that a move reads next. The bulk work is the walk over all keys, and then the large changes. Small
/// changes are read in between, so that they do not pile up behind a large key.
/// </summary>
internal sealed class RangeReader
{
    /// <summary>So many chunks take some tens of milliseconds.</summary>
    private const int FewChunks = 16;

    private readonly RangeWalk _walk;
    private readonly KeyFetches _fetches;
    private readonly DeferredDeadlines _deferred;
    private KeyTransfer? _bulk;
    private KeyTransfer? _small;

    public RangeReader(MoveParts parts, KeyRegion region, int chunkBytes)
    {
        var contents = parts.Contents;
        FewBytes = (long)FewChunks * chunkBytes;
        _walk = new(contents.Keyspace, region, liveAtMs: 0);
        _fetches = new(parts.Cold);
        _deferred = new(parts.Context, contents);
        Changes = new(contents, region, _deferred, FewBytes);
        Encoder = new(contents, Changes, _deferred, chunkBytes);
    }

    public ChangedKeys Changes { get; }

    public KeyEncoder Encoder { get; }

    /// <summary>The work that may be left for the fence. A key with more to send is large.</summary>
    public long FewBytes { get; }

    /// <summary>The keys that the walk has read.</summary>
    public long Keys { get; private set; }

    /// <summary>The strings and members that the walk has read.</summary>
    public long Entries { get; private set; }

    /// <summary>True once every key has been read, or queued as a change.</summary>
    public bool HasWalked { get; private set; }

    /// <summary>True while the cold values of the walk's next keys are read.</summary>
    public bool AwaitsDisk => _fetches.IsWaiting;

    /// <summary>The changes that are queued or being read, and the chunks that wait.</summary>
    public long BacklogBytes => Changes.Bytes + (_bulk?.Bytes ?? 0) + (_small?.Bytes ?? 0)
        + Encoder.Chunks.Sum(static chunk => (long)chunk.Length);

    /// <summary>The key of the latest bulk work; null between the walk and the first large change.</summary>
    public byte[]? BulkKey { get; private set; }

    private bool HasSmall => _small is not null || Changes.HasSmall;

    private bool HasBulk => !HasWalked || _bulk is not null || Changes.Large.Count > 0;

    /// <summary>Whether <see cref="Step"/> has anything to read.</summary>
    /// <param name="isThrottled">True if only small changes may be read.</param>
    public bool HasWork(bool isThrottled) => HasSmall || (HasBulk && !isThrottled);

    /// <summary>Reads the next page, change or key; false if it has only searched, or expired fields.</summary>
    /// <param name="prefersSmall">True to read a small change although there is bulk work.</param>
    public bool Step(bool prefersSmall)
    {
        if (HasSmall && (prefersSmall || !HasBulk))
        {
            _small ??= Changes.Take(isLarge: false);
            return Encoder.Step(ref _small);
        }
        _bulk ??= HasWalked ? Changes.Take(isLarge: true) : NextOfWalk();
        BulkKey = _bulk?.Key;
        var before = Encoder.Entries;
        var hasRead = Encoder.Step(ref _bulk);
        Entries += HasWalked ? 0 : Encoder.Entries - before;
        if (!HasWalked && _walk.IsOver && _bulk is null)
            (HasWalked, BulkKey) = (true, null);
        return hasRead;
    }

    /// <summary>Queues the deferred deadlines. Call it when no write can follow.</summary>
    public void QueueDeadlines()
    {
        _deferred.AreDue = true;
        foreach (var key in _deferred.Keys)
            Changes.Add(StorageKey.Parse(key).Expiry.ToArray());
    }

    private KeyTransfer? NextOfWalk()
    {
        if (_walk.Search() is not { Count: > 0 } found || !_fetches.MayTake(found))
            return null;
        var key = _walk.Next()!;
        Keys++;
        Changes.Remove(key);
        var transfer = new KeyTransfer(key);
        transfer.MakeWhole();
        return transfer;
    }
}
