using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Tiering;

/// <summary>A long value in memory, as it was last logged. It may have been overwritten or deleted since.</summary>
internal sealed class Resident(byte[] name)
{
    public byte[] Name => name;

    public VersionStamp Version { get; set; }

    /// <summary>What will take its place. It has no position if the log has only a patch of it.</summary>
    public ColdValue Value { get; set; }

    /// <summary>The <see cref="Record.LastAccess"/> of its key when it joined the queue.</summary>
    public uint LastAccess { get; set; }
}

/// <summary>
/// The long values in memory, in the order in which they will leave it: first in first out, with a second chance for
/// those that were used meanwhile (CLOCK). Writes do not maintain it, so they cost the same without a cold tier.
/// </summary>
internal sealed unsafe class ResidentValues(Keyspace keyspace, PatchedDocuments patched)
{
    /// <summary>About what a <see cref="Resident"/> takes on the heap beside its name.</summary>
    private const int OverheadBytes = 160;

    private readonly Dictionary<byte[], Resident>.AlternateLookup<ReadOnlySpan<byte>> _byName =
        new Dictionary<byte[], Resident>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    private readonly Queue<Resident> _queue = new();

    /// <summary>Their size. A deleted one counts until its turn has come.</summary>
    public long Bytes { get; private set; }

    public Resident? Find(ReadOnlySpan<byte> name) => _byName.TryGetValue(name, out var resident) ? resident : null;

    public void Set(ReadOnlySpan<byte> name, EntryPlace place, VersionStamp version, in ColdValue value)
    {
        patched.Remove(name);
        if (Find(name) is not { } resident)
        {
            resident = new(name.ToArray()) { LastAccess = place.Key->LastAccess };
            _byName.Dictionary.Add(resident.Name, resident);
            _queue.Enqueue(resident);
            Bytes += OverheadBytes + name.Length;
        }
        Bytes += value.Length - resident.Value.Length;
        (resident.Version, resident.Value) = (version, value);
    }

    /// <summary>Returns the first in the queue if it should leave memory next, and otherwise passes it.</summary>
    public Resident? Step(out EntryPlace place, out EntryView entry)
    {
        var first = _queue.Peek();
        if (!keyspace.ColdEntries.TryFind(first.Name, out place, out entry)
            || entry.Version != first.Version || entry.Stored.IsCold)
        {
            RemoveFirst();
            return null;
        }
        if (place.Key->LastAccess == first.LastAccess)
            return first;
        first.LastAccess = place.Key->LastAccess;
        _queue.Enqueue(_queue.Dequeue());
        return null;
    }

    public void RemoveFirst()
    {
        var first = _queue.Dequeue();
        _byName.Dictionary.Remove(first.Name);
        Bytes -= OverheadBytes + first.Name.Length + first.Value.Length;
    }
}
