using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Entries;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Streams;

/// <summary>
/// The deletions among <see cref="UnreplicatedWrites"/>, which are written again after the rebuild. The old keyspace
/// bounds them. Those of slots that have moved are only in the set-aside backup.
/// </summary>
internal sealed class RepeatedDeletions(ReplicaContext context, Contents contents, ClientWrites writes)
{
    /// <summary>A few milliseconds of a tick, and well below what the transport queues.</summary>
    private const int BytesPerSlice = 1024 * 1024;

    /// <summary>Counted for each deletion, so that a slice has at most 8,192.</summary>
    private const int OverheadBytes = 128;

    private readonly Queue<(byte[] Name, VersionStamp Version)> _queue = new();

    public bool HasWork => _queue.Count > 0;

    public void Add(ReadOnlySpan<byte> name, VersionStamp version) => _queue.Enqueue((name.ToArray(), version));

    /// <summary>Writes the next ones. No slot may be fenced.</summary>
    public void WriteSlice()
    {
        if (!context.Leader.IsEligible || !writes.MayStampOrExtend())
            return;
        for (var bytes = 0; bytes < BytesPerSlice && _queue.TryDequeue(out var deletion);)
        {
            bytes += OverheadBytes + deletion.Name.Length;
            if (IsHere(deletion.Name))
                writes.DeleteAsOf(deletion.Name, deletion.Version);
        }
        if (!HasWork)
            _queue.TrimExcess();
    }

    private bool IsHere(byte[] name) =>
        contents.Owned.Contains(contents.Keyspace.Pins.PlaceOf(name))
        && (contents.IsCollection(name)
            || (contents.Keyspace.TryGet(name, out var entry) && entry.Kind != EntryKind.Deleted));
}
