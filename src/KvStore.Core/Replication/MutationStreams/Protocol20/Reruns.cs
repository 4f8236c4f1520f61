using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// The requests that this replica has run as a successor, because it had no receipt of them. Their lost leader may have
/// run them too, and may merge that after a partition. Their keys are then listed as possible conflicts.
/// </summary>
internal sealed class Reruns(ReplicaContext context, Contents contents, Boundaries boundaries)
{
    /// <summary>A receipt begins with its caller, its client and its request.</summary>
    private const int NameBytes = 24;

    /// <summary>A failover has one request per connection at most. Beyond this many, the oldest go.</summary>
    private const int MaxRequests = 16 * 1024;

    private readonly Dictionary<ulong, VersionStamp> _ranAt = [];
    private readonly Queue<ulong> _order = new();

    public void Add(ReadOnlySpan<byte> receipt)
    {
        if (_ranAt.TryAdd(HashOf(receipt), new(context.Clock.Last, context.Identity.Incarnation)))
            _order.Enqueue(HashOf(receipt));
        if (_order.Count > MaxRequests)
            _ranAt.Remove(_order.Dequeue());
    }

    /// <summary>Looks for their first runs in a message that has arrived.</summary>
    public void Find(Mutations message)
    {
        if (_ranAt.Count == 0 || boundaries.Of(message.Origin) is not { Phase: BoundaryPhase.Lifted } lifted)
            return;
        if (message.First > lifted.End.Number)
            return;
        var written = new Dictionary<byte[], VersionStamp>(BytesComparer.Instance);
        for (var rest = message.Records.Span; !rest.IsEmpty;)
        {
            var record = EntryRecord.Read(ref rest, message.Origin);
            if (record.Kind != RecordKind.Receipt)
            {
                written[StorageKey.Parse(record.Key).Owner.ToArray()] = record.Version;
                continue;
            }
            if (record.Value.Length >= NameBytes && _ranAt.Remove(HashOf(record.Value), out var rerun))
                Report(written, rerun);
            written.Clear();
        }
    }

    private void Report(Dictionary<byte[], VersionStamp> written, VersionStamp rerun)
    {
        foreach (var (key, first) in written)
        {
            context.Counters.PossibleConflicts++;
            contents.Conflicts.Journal.Add(key, rerun, first, context.NowMs, isPossible: true);
        }
    }

    private ulong HashOf(ReadOnlySpan<byte> receipt) => ByteHash.Of(receipt[..NameBytes], context.HashSeed);
}
