using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Streams;

/// <summary>
/// Copies of <see cref="UnreplicatedWrites"/> that outlive the rebuild, and are then written again in slices. The old
/// keyspace bounds them. Those of slots that have moved are only in the set-aside backup.
/// </summary>
internal sealed class RepeatedWrites(ReplicaContext context, Contents contents, ClientWrites writes)
{
    /// <summary>A few milliseconds of a tick, and well below what the transport queues.</summary>
    private const int BytesPerSlice = 1024 * 1024;

    /// <summary>Counted for each write, so that a slice has at most 8,192.</summary>
    private const int OverheadBytes = 128;

    private readonly Queue<Copy> _deletions = new();

    // By slot, because the values of one key must be judged and written together.
    private readonly SortedDictionary<int, List<Copy>> _values = [];

    public bool HasWork => _deletions.Count > 0 || _values.Count > 0;

    public void Add(ReadOnlySpan<byte> name, in EntryView entry)
    {
        var copy = new Copy(name.ToArray(), entry.Version, entry.ExpiresAtMs, entry.Value.ToArray());
        if (entry.Kind == EntryKind.Deleted)
            _deletions.Enqueue(copy);
        else if (_values.TryGetValue(Slot.Of(name), out var copies))
            copies.Add(copy);
        else
            _values[Slot.Of(name)] = [copy];
    }

    /// <summary>Writes the next of those that nothing newer has replaced. No slot may be fenced.</summary>
    public void WriteSlice()
    {
        if (!context.Leader.IsEligible || !writes.MayStampOrExtend())
            return;
        var bytes = 0L;
        while (bytes < BytesPerSlice && _deletions.TryDequeue(out var deletion))
        {
            bytes += deletion.SizeBytes;
            // A deletion merges by its version, and may take only the older members of a collection.
            if (contents.IsCollection(deletion.Name)
                || (contents.Keyspace.TryGet(deletion.Name, out var entry) && entry.Kind != EntryKind.Deleted))
                Write(deletion, EntryKind.Deleted);
        }
        if (_deletions.Count == 0)
            _deletions.TrimExcess();
        while (bytes < BytesPerSlice && _values.Count > 0)
        {
            var (slot, copies) = _values.First();
            _values.Remove(slot);
            bytes += copies.Sum(static copy => copy.SizeBytes);
            // Judged first, because each write hides the versions of its key.
            copies.RemoveAll(copy => contents.Keyspace.NewestVersion(copy.Name) >= copy.Version);
            foreach (var copy in copies.OrderBy(static copy => copy.Version))
                Write(copy, EntryKind.Value);
        }
    }

    private void Write(Copy copy, EntryKind kind)
    {
        if (contents.Owned.Contains(contents.Keyspace.Pins.PlaceOf(copy.Name)))
            writes.Repeat(copy.Name, new(copy.Version, kind, copy.ExpiresAtMs, copy.Value));
    }

    private readonly record struct Copy(byte[] Name, VersionStamp Version, long ExpiresAtMs, byte[] Value)
    {
        public long SizeBytes => (long)OverheadBytes + Name.Length + Value.Length;
    }
}
