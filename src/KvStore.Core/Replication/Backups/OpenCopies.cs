using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Backups;

/// <summary>The copies that backups are reading. A ticket names each, because other nodes relay the requests.</summary>
internal sealed class OpenCopies(ReplicaContext context, Keyspace keyspace)
{
    /// <summary>Each copy has a queue, to which every write is added.</summary>
    private const int MaxCopies = 4;

    /// <summary>A reader only stores its pages, so one that asks for none in this time has gone.</summary>
    private const long KeptMs = 30_000;

    private readonly List<OpenCopy> _open = [];

    /// <summary>How many there are. Every write reads it.</summary>
    public int Count => _open.Count;

    /// <summary>The last argument of <see cref="Restrict"/>.</summary>
    public ExpiryBound Collectable { get; private set; }

    /// <summary>Begins a copy; null if there are too many.</summary>
    public OpenCopy? Open()
    {
        if (Count == MaxCopies)
            return null;
        // Random, so that the ticket of another node or of an earlier process finds nothing.
        _open.Add(new(keyspace, ticket: (long)(keyspace.NextRandom() >> 1) | 1)
        {
            Collectable = Collectable,
            RottenEntries = context.Counters.RottenEntries,
        });
        return _open[^1];
    }

    public OpenCopy? Find(long ticket) => _open.Find(copy => copy.Ticket == ticket);

    public void Close(long ticket) => _open.RemoveAll(copy => copy.Ticket == ticket);

    public void CloseAll()
    {
        _open.Clear();
        Collectable = default;
    }

    public void CloseAbandoned()
    {
        if (Count > 0)
            _open.RemoveAll(copy => context.ElapsedMs - copy.ReadAtMs >= KeptMs);
    }

    /// <summary>Queues a record that the keyspace has taken for good. A flush is part of the cut instead.</summary>
    public void Add(in EntryRecord record)
    {
        for (var i = 0; i < Count && record.Kind < RecordKind.Flush; i++)
            _open[i].Add(record);
    }

    /// <summary>Queues this replica's own mutations, which can no longer be rolled back.</summary>
    public void Add(Mutations message)
    {
        for (var rest = message.Records.Span; Count > 0 && !rest.IsEmpty;)
            Add(EntryRecord.Read(ref rest, message.Origin));
    }

    /// <summary>
    /// Lowers the bound up to which expiries are collected. A copy may have queued a member, and its walk must still
    /// find the expiry entry that applies to it.
    /// </summary>
    public ExpiryBound Restrict(ExpiryBound bound)
    {
        Collectable = bound;
        foreach (var copy in _open)
        {
            var (timeMs, clock) = copy.HasWalked ? bound : copy.Collectable;
            bound = new(Math.Min(bound.TimeMs, timeMs), Math.Min(bound.Clock, clock));
        }
        return bound;
    }
}
