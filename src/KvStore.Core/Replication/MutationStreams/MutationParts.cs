namespace KvStore.Core.Replication.MutationStreams;

/// <summary>Splits mutations that exceed a frame before protocol 16, and joins the parts that arrive.</summary>
internal sealed class MutationParts(ReplicaContext context)
{
    // One for each origin. Parts come from one sender and in order; otherwise the gap is backfilled.
    private readonly Dictionary<IncarnationId, Arrival> _arriving = [];

    /// <summary>Whether mutations need no splitting, or allow none.</summary>
    public bool IsOneMessage(Mutations whole) => context.FitsMessage(whole.Records.Length) || whole.Count == 1;

    /// <summary>The messages that carry these mutations.</summary>
    public IEnumerable<PeerMessage> Split(Mutations whole) =>
        IsOneMessage(whole) ? [whole] : Cut(whole, context.Settings.LongestMessageBytes);

    /// <summary>Cuts mutations into parts of at most a size, unless one record exceeds it.</summary>
    public static List<MutationsPart> Cut(Mutations whole, int longest)
    {
        var parts = new List<MutationsPart>();
        var rest = whole.Records.Span;
        var (first, start) = (whole.First, 0);
        for (var number = whole.First; number <= whole.Last; number++)
        {
            var offset = whole.Records.Length - rest.Length;
            EntryRecord.Read(ref rest, whole.Origin);
            if (whole.Records.Length - rest.Length - start <= longest || number == first)
                continue;
            parts.Add(PartOf(whole, first, number, whole.Records[start..offset]));
            (first, start) = (number, offset);
        }
        parts.Add(PartOf(whole, first, whole.Last + 1, whole.Records[start..]));
        return parts;
    }

    /// <summary>Takes in a part, and returns the whole if it was the last.</summary>
    public Mutations? Join(MutationsPart message)
    {
        var part = message.Part;
        if (part.First == message.First)
            _arriving[part.Origin] = new Arrival(message.First, message.Last);
        if (!_arriving.TryGetValue(part.Origin, out var arrival)
            || (arrival.First, arrival.Last) != (message.First, message.Last)
            || part.First != arrival.First + arrival.Records.Count
            || arrival.Records.Length > context.Settings.LongestAtomicBytes - part.Records.Length)
            return null;
        arrival.Records.Add(part.Records.Span, part.Count);
        arrival.UntilMs = context.ElapsedMs + context.Settings.SilenceMs;
        if (part.Last < arrival.Last)
            return null;
        _arriving.Remove(part.Origin);
        return part with { First = arrival.First, Count = arrival.Records.Count, Records = arrival.Records.Take() };
    }

    /// <summary>Discards the parts whose next one is overdue.</summary>
    public void DiscardOverdue()
    {
        foreach (var (origin, arrival) in _arriving)
        {
            if (arrival.UntilMs < context.ElapsedMs)
                _arriving.Remove(origin);
        }
    }

    private static MutationsPart PartOf(Mutations whole, long first, long end, ReadOnlyMemory<byte> records) =>
        new(whole.First, whole.Last, whole with { First = first, Count = (int)(end - first), Records = records });

    private sealed class Arrival(long first, long last)
    {
        public RecordBuffer Records = new();
        public long UntilMs;

        public long First => first;

        public long Last => last;
    }
}
