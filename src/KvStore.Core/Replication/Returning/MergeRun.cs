using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Returning;

// The held writes do not show which of them were one transaction, so the whole merge is one, and takes one turn on each
// replica. If it exceeds the largest atomic write or an eighth of the group's memory ceiling, it goes in slices of
// about 1 MiB that end between keys. So does a merge that is repeated after a crash, because a lack of memory may have
// caused that crash.
//
// A key is split only if it alone exceeds both that bound and 4 MiB. A repeated merge cannot tell its own first pieces
// from a key that the majority kept. So where it would have restored the whole key, it sets the missing values aside.
//
// Keys with deletions come last, so no moment shows a RENAME with neither key. Within a key, the values keep their
// order and precede the deletions.

/// <summary>Goes through the keys of a <see cref="Merge"/> in slices, each of which is one write.</summary>
/// <param name="merge">Merges a key.</param>
/// <param name="keys">The held writes.</param>
/// <param name="mayBeAtomic">True for a single slice, unless that exceeds the longest write.</param>
/// <param name="wholeKeyBytes">A key with a larger payload takes several slices.</param>
internal sealed class MergeRun(Merge merge, HeldKeys keys, bool mayBeAtomic, long wholeKeyBytes)
{
    /// <summary>A few milliseconds of a tick on each replica, and well below what the transport queues.</summary>
    public const int BytesPerSlice = 1024 * 1024;

    private HeldKey _last;

    public Merge Merge => merge;

    /// <summary>Why the last slice could not be read; null if it could.</summary>
    public string? Failure { get; private set; }

    /// <summary>About the size of the keys that are merged.</summary>
    public long MergedBytes { get; private set; }

    public bool HasBegun => _last.Piece.End > 0;

    public bool IsOver => _last.Piece.End == keys.Count;

    /// <summary>Merges the next slice, or nothing if one of its values can't be read now.</summary>
    public void WriteSlice(MutationStream stream, WriteScope scope, int longestBytes)
    {
        if (TryLoadSlice() is not { } values)
            return;
        stream.PublishPending();
        scope.TryBeginCommand();
        foreach (var (index, key) in Slice().Index())
        {
            if (index > 0 && stream.Origins.Pending.Length + key.MaxBytes > longestBytes)
                break;
            merge.Apply(key, values);
            _last = key;
            MergedBytes += key.MaxBytes;
        }
        scope.EndTransaction();
        stream.PublishPending();
    }

    private IEnumerable<HeldKey> Slice()
    {
        var (last, bytes) = (_last, 0L);
        while ((mayBeAtomic || bytes < BytesPerSlice) && keys.After(last, wholeKeyBytes, BytesPerSlice) is { } key)
        {
            bytes += key.MaxBytes;
            yield return last = key;
        }
    }

    // All values are read before the first is merged, because a write can't be taken back if a later read fails.
    private Dictionary<HeldStub, ReadOnlyMemory<byte>>? TryLoadSlice()
    {
        var values = new Dictionary<HeldStub, ReadOnlyMemory<byte>>();
        try
        {
            foreach (var write in Slice().SelectMany(static key => key.Writes).Where(static write => write.IsStub))
                values[write.Stub] = write.Load().Value;
            Failure = null;
            return values;
        }
        catch (UnreadableValueException error)
        {
            Failure = error.WithoutKey;
            return null;
        }
    }
}
