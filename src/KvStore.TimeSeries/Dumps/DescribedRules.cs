using System.Globalization;
using System.Text;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Dumps;

/// <summary>Adds the rules and the source that TS.INFO shows to a series from Redis's DUMP, which omits them.</summary>
internal static class DescribedRules
{
    /// <summary>Destination, duration, aggregator and alignment.</summary>
    private const int WordsPerRule = 4;

    /// <summary>False if there are none to add.</summary>
    public static bool TryAdd(List<(byte[] Name, byte[] Value)> members, Func<string, List<string>> wordsOf)
    {
        if (members.Exists(static member => SeriesMembers.NamesReference(member.Name)))
            return false;
        var (count, samples) = (members.Count, members.ToArray());
        if (wordsOf("sourceKey") is [var source])
            members.Add(([.. SeriesMembers.Source], Encoding.Latin1.GetBytes(source)));
        foreach (var (order, words) in wordsOf("rules").Chunk(WordsPerRule).Take(Rule.MaxPerSeries).Index())
        {
            if (words is not [var key, var duration, var aggregator, var alignment])
                continue;
            var rule = new Rule(NumberOf(duration), NumberOf(alignment), order, Aggregators.Parse(aggregator));
            if (!rule.IsValid)
                continue;
            var (destination, bucket) = (Encoding.Latin1.GetBytes(key), OpenBucketOf(rule, samples));
            members.Add((Rule.NameOf(SeriesMembers.RuleTag, destination), [.. SeriesMembers.BytesOf(in rule)]));
            members.Add((Rule.NameOf(SeriesMembers.BucketTag, destination), [.. SeriesMembers.BytesOf(in bucket)]));
        }
        members.Sort(static (a, b) => a.Name.AsSpan().SequenceCompareTo(b.Name));
        return members.Count > count;
    }

    private static long NumberOf(string text) =>
        long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : -1;

    // The chunks of a dump do not overlap.
    private static OpenBucket OpenBucketOf(Rule rule, (byte[] Name, byte[] Value)[] members)
    {
        var chunks = members.Where(static member => new Chunk(member.Name, member.Value).IsWhole)
            .OrderBy(static member => new Chunk(member.Name, member.Value).First).ToList();
        if (chunks is not [.., var (lastName, lastValue)])
            return new(-1, Sample.None);
        var bucket = new OpenBucket(rule.Buckets.StartOf(new Chunk(lastName, lastValue).Last.Time), Sample.None);
        Span<Sample> samples = stackalloc Sample[Chunk.MaxSamples];
        foreach (var (name, value) in chunks)
        {
            foreach (var sample in samples[..new Chunk(name, value).Decode(samples)])
            {
                if (sample.Time >= bucket.Start)
                    bucket.Summary.Add(sample);
                else if (!double.IsNaN(sample.Value))
                    (bucket.BeforeTime, bucket.BeforeValue) = sample;
            }
        }
        return bucket;
    }
}
