using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Entries;

// A patched document can become cold only once a file has all of it. Between commands, a node logs it whole, up to
// 4 MiB in a turn. Beyond that, during a replay, and within a peer's transaction, it goes to a scratch file instead.
// That file has no name and is never synced. If the disk has no room, the document stays in memory.
//
// So a replay or a transaction keeps at most another kv.limits.values-in-memory of such documents in memory, and at
// most an eighth of the node's ceiling.

/// <summary>
/// Bounds the documents in memory that no file has whole, where the log cannot take them: in a replay, and within one
/// log item. The excess goes to a scratch file, which ends with the process because the log still has the patches.
/// </summary>
/// <remarks>
/// Invariant: a snapshot copies every document in the scratch files that were begun before it, and so may close them.
/// </remarks>
internal sealed class PatchedDocuments(ReplicaContext context, Keyspace keyspace)
{
    /// <summary>They take at most this part of the machine's capacity, whatever the setting.</summary>
    private const int CapacityPart = 8;

    /// <summary>A place in the file has this part to spare, so that few patches outgrow it.</summary>
    private const int SparePart = 32;

    // The lengths, by storage key.
    private readonly Dictionary<byte[], int> _inMemory = new(BytesComparer.Instance);

    // A document uses its place again, so the file grows with the data and not with the patches.
    private Dictionary<byte[], (long Offset, long Capacity)> _places = new(BytesComparer.Instance);
    private long _fileBytes;
    private long _fileNumber;

    /// <summary>The size of those in memory.</summary>
    public long Bytes { get; private set; }

    private long LimitBytes => context.Settings.CapacityBytes is > 0 and var capacity
        ? Math.Min(context.Settings.ValuesInMemoryBytes, capacity / CapacityPart)
        : context.Settings.ValuesInMemoryBytes;

    /// <summary>Makes room for a document that a patch is about to load. No savepoint may be open.</summary>
    public void OnPatching(ReadOnlySpan<byte> name)
    {
        if (!keyspace.Cold.HasColdValues || !keyspace.ColdEntries.TryFind(name, out _, out var entry)
            || !entry.Stored.IsCold)
            return;
        if (context.Stage.IsRecovering)
            keyspace.Cold.DropRecent();
        // The buffers of the earlier bases are free, and would otherwise become garbage.
        keyspace.Cold.BeginTurn();
        Add(name, entry.Length);
    }

    /// <summary>Takes a document. The latest stays in memory, since more patches of it often follow.</summary>
    public void Add(ReadOnlySpan<byte> name, int length)
    {
        Remove(name);
        if (Bytes + length > LimitBytes)
            CoolAll();
        _inMemory.Add(name.ToArray(), length);
        Bytes += length;
    }

    /// <summary>Forgets a document that the cold tier has taken over.</summary>
    public void Remove(ReadOnlySpan<byte> name)
    {
        if (_inMemory.GetAlternateLookup<ReadOnlySpan<byte>>().Remove(name, out _, out var bytes))
            Bytes -= bytes;
    }

    /// <summary>Moves them all to the scratch file.</summary>
    public void CoolAll()
    {
        try
        {
            foreach (var name in _inMemory.Keys)
                Cool(name);
        }
        catch (IOException)
        {
            // The rest stay in memory until a snapshot has them.
        }
        _inMemory.Clear();
        Bytes = 0;
    }

    /// <summary>Begins another file, which the snapshot will not close.</summary>
    public void OnSnapshotBegun()
    {
        (_places, _fileBytes) = (new(BytesComparer.Instance), 0);
        keyspace.Cold.Files?.Scratch = null;
    }

    private void Cool(byte[] name)
    {
        if (!keyspace.ColdEntries.TryFind(name, out var place, out var entry) || entry.Stored.IsCold
            || keyspace.IsSuspect(place.Slot))
            return;
        var files = keyspace.Cold.Files!;
        var start = files.PositionOf(files.Scratch ??= $"scratch-{++_fileNumber}", offset: 0);
        var offset = OffsetFor(name, entry.Length, start);
        files.FileAt(start)!.Write(offset, entry.Value);
        var value = ColdEntries.Describe(place, entry.Stored.Hash, entry.Length);
        keyspace.ColdEntries.Cool(ref place, name, entry, files.Place(value, start + (ulong)offset));
    }

    private long OffsetFor(byte[] name, int length, ulong start)
    {
        var isOutgrown = _places.TryGetValue(name, out var old) && length > old.Capacity;
        if (length <= old.Capacity && keyspace.Cold.TryForget(start + (ulong)old.Offset))
            return old.Offset;
        var (offset, capacity) = (_fileBytes, (long)length + (isOutgrown ? length : length / SparePart));
        _places[name] = (offset, capacity);
        _fileBytes += capacity;
        return offset;
    }
}
