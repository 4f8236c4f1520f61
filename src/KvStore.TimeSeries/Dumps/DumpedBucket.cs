using KvStore.Commands.Views.Modules;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Dumps;

/// <summary>
/// Converts the open bucket of a rule to and from the state of Redis's aggregator. It cannot be computed from the
/// samples, because a short retention drops them first. A digit marks the version that changed a field.
/// <code>
/// min, max, range    maximum, minimum                  avg              sum, count, has overflowed⁴
/// first              value, is empty³                  std, var         sum, sum of squares, count
/// twa                area, last time, last value, start, end, first time, last time, has no predecessor, count, 0
/// the others         value
/// </code>
/// </summary>
internal static class DumpedBucket
{
    /// <summary>The types of the state's fields: n for a whole number, and d for a double.</summary>
    public static string FieldsOf(Aggregator aggregator, int version) => aggregator switch
    {
        Aggregator.Min or Aggregator.Max or Aggregator.Range => "dd",
        Aggregator.Avg => version >= 4 ? "ddn" : "dd",
        Aggregator.First => version >= 3 ? "dn" : "d",
        Aggregator.Twa => "dndnnnnnnn",
        >= Aggregator.StdP and <= Aggregator.VarS => "ddn",
        _ => version is >= 3 and < 7 ? "dn" : "d",
    };

    public static void Write(ModuleFields fields, Rule rule, OpenBucket bucket)
    {
        var summary = bucket.Summary;
        var isEmpty = summary.Numbers <= 0;
        switch (rule.Aggregator)
        {
            case Aggregator.Min or Aggregator.Max or Aggregator.Range:
                fields.Doubles(isEmpty ? double.MinValue : summary.Max, isEmpty ? double.MaxValue : summary.Min);
                break;
            case Aggregator.Avg:
                var hasOverflowed = !double.IsFinite(summary.Sum);
                fields.Doubles(hasOverflowed ? summary.Mean : summary.Sum, summary.Numbers);
                fields.Numbers(hasOverflowed ? 1 : 0);
                break;
            case Aggregator.First:
                fields.Doubles(summary.FirstValue);
                fields.Numbers(isEmpty ? 1 : 0);
                break;
            case >= Aggregator.StdP and <= Aggregator.VarS:
                fields.Doubles(summary.Sum, summary.Squares);
                fields.Numbers(summary.Numbers);
                break;
            case Aggregator.Twa:
                WriteWeighted(fields, rule, bucket);
                break;
            default:
                fields.Doubles(summary.ValueOf(rule.Aggregator));
                break;
        }
    }

    /// <summary>Makes a bucket that goes on as Redis's would.</summary>
    /// <param name="aggregator">The rule's.</param>
    /// <param name="start">The start of the bucket; negative before the first sample.</param>
    /// <param name="hasSamples">Whether it has any that the aggregator counts.</param>
    /// <param name="reals">The doubles of the state, in their order.</param>
    /// <param name="wholes">Its whole numbers.</param>
    public static OpenBucket Read(
        Aggregator aggregator, long start, bool hasSamples, List<double> reals, List<long> wholes)
    {
        if (start < 0)
            return new(-1, Sample.None);
        if (aggregator == Aggregator.Twa)
            return ReadWeighted(start, reals, wholes);
        var bucket = new OpenBucket(start, Sample.None);
        if (!hasSamples)
            return bucket;
        ref var summary = ref bucket.Summary;
        (summary.Numbers, summary.FirstTime, summary.LastTime) = (1, start, start);
        switch (aggregator)
        {
            case Aggregator.Min or Aggregator.Max or Aggregator.Range:
                (summary.Max, summary.Min) = (reals[0], reals[1]);
                break;
            case Aggregator.Avg:
                summary.Numbers = (long)reals[1];
                (summary.Sum, summary.Mean) = wholes is [not 0]
                    ? (double.CopySign(double.PositiveInfinity, reals[0]), reals[0])
                    : (reals[0], reals[0] / reals[1]);
                break;
            case >= Aggregator.StdP and <= Aggregator.VarS:
                (summary.Sum, summary.Squares, summary.Numbers) = (reals[0], reals[1], wholes[0]);
                summary.Mean = summary.Sum / summary.Numbers;
                break;
            case Aggregator.Count or Aggregator.CountAll:
                summary.Numbers = (long)reals[0];
                break;
            case Aggregator.CountNan:
                (summary.Numbers, summary.NaNs) = (0, (long)reals[0]);
                break;
            default:
                summary.Sum = summary.FirstValue = summary.LastValue = reals[0];
                break;
        }
        return bucket;
    }

    // Redis's area includes the part from the start of the bucket to its first number.
    private static void WriteWeighted(ModuleFields fields, Rule rule, OpenBucket bucket)
    {
        var (summary, start) = (bucket.Summary, Math.Max(bucket.Start, 0));
        var before = new Sample(bucket.BeforeTime, bucket.BeforeValue);
        var (area, firstTime) = (summary.Area, summary.FirstTime);
        if (before.Exists && summary.Numbers > 0)
        {
            area += (Summary.Between(before, summary.First, start) + summary.FirstValue) * (firstTime - start) / 2;
            firstTime = start;
        }
        var last = summary.Numbers > 0 ? summary.Last : before;
        fields.Doubles(area);
        fields.Numbers(Math.Max(last.Time, 0));
        fields.Doubles(last.Exists ? last.Value : 0);
        fields.Numbers(start, Sample.Later(rule.Buckets.LastOf(start), 1), firstTime, summary.LastTime);
        fields.Numbers(before.Exists ? 0 : 1, Math.Max(summary.Numbers, 0), 0);
    }

    private static OpenBucket ReadWeighted(long start, List<double> reals, List<long> wholes)
    {
        var last = new Sample(wholes[0], reals[1]);
        var (firstTime, hasPredecessor, count) = (wholes[3], wholes[5] == 0, wholes[6]);
        if (count <= 0)
            return new(start, hasPredecessor ? last : Sample.None);
        return new(start, Sample.None)
        {
            Summary = new()
            {
                Numbers = count, Area = reals[0], FirstTime = firstTime, LastTime = last.Time, LastValue = last.Value,
            },
        };
    }
}
