using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// The large collections that a move has sent without their deadline, which follows in one record during the fence. So
/// renewals cost nothing, and no copy can expire while its renewal is in flight.
/// </summary>
internal sealed class DeferredDeadlines(ReplicaContext context, Contents contents)
{
    private readonly Dictionary<byte[], KeyType> _types = new(BytesComparer.Instance);

    /// <summary>True once the deadlines are being sent. No more are deferred then.</summary>
    public bool AreDue { get; set; }

    public IEnumerable<byte[]> Keys => _types.Keys;

    public bool Contains(ReadOnlySpan<byte> key) => _types.GetAlternateLookup<ReadOnlySpan<byte>>().ContainsKey(key);

    /// <summary>Defers the deadline of a collection that is about to be sent, if that is possible and pays.</summary>
    public void Offer(byte[] key, KeyType type)
    {
        if (AreDue)
            return;
        // Each prolongs the fence, so the threshold grows: 100 million members make at most 15,000 records.
        if (contents.Keyspace.CountMembers(key).Live >= context.Settings.LeastRunMembers + _types.Count
            && SharedDeadline(key, type) is not null)
            _types.Add(key, type);
    }

    public void Remove(byte[] key) => _types.Remove(key);

    /// <summary>The deadline that the copy of a key lacks, or 0. Null if no single one would make it right.</summary>
    public long? Find(byte[] key) => _types.TryGetValue(key, out var type) ? SharedDeadline(key, type) : null;

    private long? SharedDeadline(byte[] key, KeyType type)
    {
        // This read expires the members that are due, which queues them as changes.
        contents.Live.Members(key, out var found);
        return found == type && !contents.Live.TryGetBase(key, out _)
            ? contents.Keyspace.DeadlineOfEveryMember(key, context.NowMs)
            : null;
    }
}
