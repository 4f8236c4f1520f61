using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Persisting;

/// <summary>
/// Works out which keys a recovery has missed in the unreadable blocks of a snapshot. A snapshot stores the partitions
/// in order, so the entries on both sides of a gap bound it.
/// </summary>
internal sealed class LostBlocks
{
    private readonly HashSet<int> _partitions = [];
    private EntriesItem? _last;

    public bool IsEmpty => _partitions.Count == 0;

    public IReadOnlySet<int> Partitions => _partitions;

    public IEnumerable<int> Slots => _partitions.Order().SelectMany(static partition =>
        Enumerable.Range(partition * Keyspace.SlotsPerPartition, Keyspace.SlotsPerPartition));

    /// <summary>The snapshot's position, which covers the lost entries; null until it is read.</summary>
    public VersionVector? Position { get; private set; }

    /// <summary>Notes an item that recovery has applied.</summary>
    public void Note(LogItem item)
    {
        switch (item)
        {
            case EntriesItem { Count: > 0 } entries when Position is null:
                _last = entries;
                break;
            case CoveredItem covered when Position is null:
                (Position, _last) = (covered.Vector, null);
                break;
            case RebuildItem or IdentityItem { BeginsRebuild: true }:
                _partitions.Clear();
                break;
            default:
                break;
        }
    }

    /// <summary>Notes a gap before these items; false if it may have had more than entries.</summary>
    public bool TryNoteGap(IEnumerable<LogItem> next)
    {
        // The registry, the positions and all other state follow the last entry.
        if (next.OfType<EntriesItem>().FirstOrDefault() is not { } after)
            return false;
        var first = PartitionsOf(_last).DefaultIfEmpty(0).Max();
        var last = PartitionsOf(after).DefaultIfEmpty(Keyspace.Partitions - 1).Min();
        _partitions.UnionWith(Enumerable.Range(Math.Min(first, last), Math.Abs(last - first) + 1));
        return true;
    }

    private static List<int> PartitionsOf(EntriesItem? entries)
    {
        var partitions = new List<int>();
        for (var records = entries is null ? default : entries.Records.Span; !records.IsEmpty;)
        {
            var key = EntryRecord.Read(ref records, IncarnationId.None).Key;
            // Such a copy is written when it is made, out of order.
            if (!PatchBases.IsAlias(key))
                partitions.Add(Slot.Of(key) / Keyspace.SlotsPerPartition);
        }
        return partitions;
    }
}
