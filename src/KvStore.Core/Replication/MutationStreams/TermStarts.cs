namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// The numbers and clocks of the empty entries with which the latest terms began. Histories can part only at a new
/// term, so these show a fork however much was committed after it.
/// </summary>
internal sealed class TermStarts
{
    /// <summary>More changes of leader than a node is likely to miss, in 8 KB of a snapshot.</summary>
    private const int MaxTerms = 256;

    private readonly SortedList<long, ulong> _clocks = [];

    /// <summary>In the order of their numbers.</summary>
    public IEnumerable<OriginMark> All => _clocks.Select(static start => new OriginMark(start.Key, start.Value));

    /// <summary>Keeps a committed entry if it begins a term.</summary>
    public void Note(Mutations entry)
    {
        var records = entry.Records.Span;
        if (entry.Count == 1
            && EntryRecord.Read(ref records, entry.Origin) is { Kind: RecordKind.Receipt } record
            && (record.Value.IsEmpty || TermRecord.Begins(record.Value)))
            Add(entry.First, record.WrittenClock);
    }

    public void Add(long number, ulong clock)
    {
        _clocks[number] = clock;
        if (_clocks.Count > MaxTerms)
            _clocks.RemoveAt(0);
    }
}
