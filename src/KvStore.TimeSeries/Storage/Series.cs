using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;

namespace KvStore.TimeSeries.Storage;

/// <summary>
/// Reads the series under a key. It keeps nothing of it, so it may be used across turns. A key that is no longer a
/// series reads as empty.
/// </summary>
internal sealed class Series(IKeyspace keyspace, byte[] key)
{
    // A step of a long read takes some tens of microseconds.
    private const int SamplesPerStep = 512;
    private const int CountedPerStep = 8_192;

    public IKeyspace Keyspace => keyspace;

    public byte[] Key => key;

    public bool Exists => ModuleMembers.KindOf(keyspace, key) == SeriesMembers.Kind;

    public Lanes Lanes => new(keyspace.TypeOf(key) == KeyType.Module ? Collections.Members(key) : default);

    public SeriesHeader Header => HeaderIn(Get(SeriesMembers.Header));

    public Labels Labels => Labels.Read(Get(SeriesMembers.Labels));

    public byte[]? Source => Exists && Collections.TryGet(key, SeriesMembers.Source, out var entry)
        ? entry.Value.ToArray()
        : null;

    public Sample Last => Lanes.FindTail().Last;

    /// <summary>The earliest time within the retention. Older samples may still be stored, but are hidden.</summary>
    public long Horizon => HorizonOf(Header, Last);

    public ICollections Collections => keyspace.Collections(KeyType.Module);

    public static SeriesHeader HeaderIn(ReadOnlySpan<byte> value) =>
        SeriesMembers.TryRead(value, out SeriesHeader header) && header.IsValid ? header : SeriesHeader.Default;

    public static long HorizonOf(SeriesHeader header, Sample last) =>
        header.RetentionMs > 0 && last.Time > header.RetentionMs ? last.Time - header.RetentionMs : 0;

    /// <summary>The value of a member; empty if it is missing.</summary>
    public ReadOnlySpan<byte> Get(ReadOnlySpan<byte> name) =>
        Exists && Collections.TryGet(key, name, out var entry) ? entry.Value : [];

    /// <summary>Every stored rule, in the order of creation.</summary>
    public List<(byte[] Destination, Rule Rule)> StoredRules()
    {
        List<(byte[] Destination, Rule Rule)> rules = [];
        var members = Lanes.Members;
        var first = members.LowerBound([SeriesMembers.Kind, SeriesMembers.RuleTag]);
        foreach (var member in members.Forward(first, Math.Min(members.Count - first, Rule.MaxPerSeries)))
        {
            if (member.Name is not [SeriesMembers.Kind, SeriesMembers.RuleTag, .. var destination])
                break;
            if (SeriesMembers.TryRead(member.Value, out Rule rule) && rule.IsValid)
                rules.Add((destination.ToArray(), rule));
        }
        return rules.Count > 1 ? [.. rules.OrderBy(static rule => rule.Rule.Order)] : rules;
    }

    /// <summary>The stored samples of a range, with <see cref="Sample.None"/> between steps.</summary>
    public IEnumerable<Sample> Read(long from, long to, bool isReverse = false)
    {
        // Many reads want only a few samples.
        for (var samples = 2; from <= to; samples = Math.Min(samples * 16, SamplesPerStep))
        {
            var (lanes, low, high) = (Lanes, from, to);
            var found = lanes.Read(lanes.Select(ref low, ref high, samples, isReverse), low, high);
            for (var i = 0; i < found.Count; i++)
                yield return found[isReverse ? found.Count - 1 - i : i].Sample;
            if (low == from && high == to)
                break;
            (from, to) = isReverse ? (from, low - 1) : (high + 1, to);
            yield return Sample.None;
        }
    }

    /// <summary>The number of stored samples in each step through a range.</summary>
    public IEnumerable<long> Count(long from, long to)
    {
        while (from <= to)
        {
            var (lanes, high) = (Lanes, to);
            yield return lanes.Count(lanes.Select(ref from, ref high, CountedPerStep), from, high);
            if (high == to)
                break;
            from = high + 1;
        }
    }

    /// <summary>The numbers before a time, or from it on, nearest first. It gives up after a long run of NaN.</summary>
    public IEnumerable<Sample> Neighbours(long time, bool isBefore) =>
        (isBefore ? Read(Horizon, time - 1, isReverse: true) : Read(Math.Max(time, Horizon), long.MaxValue))
            .Take(SamplesPerStep).Where(static sample => sample.Exists && !double.IsNaN(sample.Value));
}
