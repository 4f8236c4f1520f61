namespace KvStore.Core.Log.Reading;

/// <summary>A segment file and its header; null when the header is damaged or was never written.</summary>
internal sealed record Segment(long Number, LogHeader? Header, long Length)
{
    public string Name => LogFormat.SegmentName(Number);

    /// <summary>
    /// Where the log ends in the segment before, when a later start began this one; 0 when that one was sealed.
    /// </summary>
    public long EndOfPrevious => Header?.Before.Offset ?? 0;
}

/// <summary>
/// Which segments make up the log. Each header names the segment before it, because a restart leaves no seal and skips
/// numbers. Recovery, salvage, pruning and restores all follow these links here.
/// </summary>
internal sealed class SegmentChain
{
    private readonly SortedDictionary<long, Segment> _files = [];

    // By the number of the previous segment. A restart's segment replaces the spare one.
    private readonly Dictionary<long, Segment> _successors = [];

    /// <summary>All segment files, ascending.</summary>
    public IReadOnlyCollection<Segment> Files => _files.Values;

    /// <summary>Greatest number of any; 0 when there is none.</summary>
    public long LastNumber => _files.Count == 0 ? 0 : _files.Keys.Last();

    /// <summary>Files behind the newest segment, whose creation was not completed.</summary>
    public IEnumerable<Segment> Unfinished
    {
        get
        {
            var newest = Newest?.Number ?? 0;
            return _files.Values.Where(s => s.Number > newest);
        }
    }

    private Segment? Newest => _files.Values.LastOrDefault(static s => s.Header is not null);

    /// <summary>Reads the headers of the segments among the files, which are in ordinal order.</summary>
    /// <param name="names">The files.</param>
    /// <param name="open">Opens one of them.</param>
    /// <param name="replica">Whose they must be.</param>
    /// <param name="onMisplaced">Decides about the header of another file; by default, that is an error.</param>
    public static SegmentChain Read(
        IEnumerable<string> names,
        Func<string, IDiskFile> open,
        ReplicaId replica,
        Action<CorruptLogException>? onMisplaced = null)
    {
        var chain = new SegmentChain();
        foreach (var name in names)
        {
            if (!LogFormat.TrySegment(name, out var number))
                continue;
            using var file = open(name);
            var header = LogHeader.Read(file, LogFileKind.Segment, number, replica, onMisplaced ?? (e => throw e));
            chain.Add(new(number, header, file.Length));
        }
        return chain;
    }

    /// <summary>Adds a segment with a higher number than all before.</summary>
    public void Add(Segment segment)
    {
        _files.Add(segment.Number, segment);
        if (segment.Header?.Before.Segment is { } before && before < segment.Number)
            _successors[before] = segment;
    }

    public Segment? Find(long number) => _files.GetValueOrDefault(number);

    /// <summary>The segment that continues one; null if there is none.</summary>
    public Segment? After(long number) => _successors.GetValueOrDefault(number);

    /// <summary>The chain from <paramref name="replayFrom"/>, or from the beginning, ascending.</summary>
    /// <param name="replayFrom">The segment in which the replay begins; 0 without a snapshot.</param>
    /// <exception cref="CorruptLogException">A segment is missing or its header is damaged.</exception>
    public List<Segment> Build(long replayFrom)
    {
        var chain = new List<Segment>();
        if (Newest is not { } segment)
        {
            if (replayFrom != 0)
                throw Missing(replayFrom, "the snapshot needs it");
            return chain;
        }
        while (true)
        {
            chain.Add(segment);
            var before = segment.Header!.Value.Before.Segment;
            if (segment.Number == replayFrom || before == 0)
                break;
            if (before >= segment.Number || before < 0)
                throw new CorruptLogException(
                    segment.Name, 0, $"the header names an invalid previous segment, {before}", Recovery.Advice);
            if (before < replayFrom)
                throw Missing(replayFrom, "the snapshot needs it");
            if (!_files.TryGetValue(before, out var previous))
                throw Missing(before, $"{segment.Name} names it as the previous segment");
            if (previous.Header is null)
                throw new CorruptLogException(previous.Name, 0, "the header is damaged", Recovery.Advice);
            segment = previous;
        }
        if (segment.Number < replayFrom)
            throw Missing(replayFrom, "the snapshot needs it");
        chain.Reverse();
        return chain;
    }

    /// <summary>
    /// As much of the chain as there is, from its first segment on; nothing when that is what is missing.
    /// </summary>
    public IEnumerable<Segment> Forward(long replayFrom)
    {
        var segment = Find(replayFrom)
            ?? Files.FirstOrDefault(s => replayFrom == 0 && s.Header?.Before.Segment == 0);
        for (; segment?.Header is not null; segment = After(segment.Number))
            yield return segment;
    }

    /// <summary>
    /// Every segment that no later start has cut, also across damage, ascending. Each has the offset at which such a
    /// start has ended it, or else <see cref="long.MaxValue"/>.
    /// </summary>
    public Stack<LogPosition> Uncut(long replayFrom)
    {
        var ends = new Stack<LogPosition>();
        var cut = new LogPosition(long.MaxValue, 0);
        foreach (var (number, header, _) in Files.Reverse())
        {
            if (number < replayFrom || number > cut.Segment)
                continue;
            ends.Push(number == cut.Segment && cut.Offset > 0 ? cut : new(number, long.MaxValue));
            cut = header?.Before ?? cut;
        }
        return ends;
    }

    private static CorruptLogException Missing(long number, string why) =>
        new(LogFormat.SegmentName(number), 0, $"the file is missing: {why}", Recovery.Advice);
}
