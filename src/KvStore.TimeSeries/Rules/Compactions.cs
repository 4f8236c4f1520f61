using System.Runtime.CompilerServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Rules;

/// <summary>
/// Applies the rules of a series. A rule counts only while its two series name each other, so deleting or copying a
/// key needs no hook. It is inactive while the two could be in different groups, and its source then takes no samples.
/// </summary>
internal sealed class Compactions(Series source, ReplicaFacts replica)
{
    public const string Separated = "CROSSSLOT the destination of a compaction rule is in another slot; "
        + "pin both keys to one group, or use TS.DELETERULE";

    public Series Source => source;

    public bool HasInactiveRule => source.StoredRules().Exists(stored => !Reaches(stored.Destination));

    public static Compactions Of(Series series, ref readonly CommandContext context) => new(series, context.Facts);

    /// <summary>About the most bytes that the rules among these members repeat for one sample.</summary>
    public static long CostOfSample(in MemberList members, int keyBytes)
    {
        var (first, cost) = (members.LowerBound([SeriesMembers.Kind, SeriesMembers.RuleTag]), 0L);
        foreach (var member in members.Forward(first, Math.Min(members.Count - first, Rule.MaxPerSeries)))
        {
            if (member.Name is not [SeriesMembers.Kind, SeriesMembers.RuleTag, .. var destination])
                break;
            // The open bucket names both keys, and a closed one may write one chunk and delete another.
            cost += keyBytes + (3L * destination.Length) + Unsafe.SizeOf<OpenBucket>();
        }
        return cost;
    }

    /// <summary>Every stored rule, in the order of creation.</summary>
    public List<(Series Destination, Rule Rule)> Stored() =>
        source.StoredRules().ConvertAll(stored => (new Series(source.Keyspace, stored.Destination), stored.Rule));

    /// <summary>The rules that are active or inactive.</summary>
    public List<(Series Destination, Rule Rule)> Listed() =>
        Stored().FindAll(rule => !Reaches(rule.Destination.Key) || Feeds(rule.Destination));

    /// <summary>The key that is compacted into this series, also if that rule is inactive; null for none.</summary>
    public byte[]? Origin() => source.Source is { } key && (!Reaches(key) || RuleIn(key) is not null) ? key : null;

    /// <summary>Whether an active rule fills this series.</summary>
    public bool IsFed() => Origin() is { } key && Reaches(key);

    /// <summary>The open bucket of the rule that fills this series, if that is later than its samples.</summary>
    public Sample Latest()
    {
        if (source.Source is not { } key || !Reaches(key) || RuleIn(key) is not { } rule)
            return Sample.None;
        var latest = BucketOf(new(source.Keyspace, key), source).Result(rule, Sample.None);
        return latest.Time > source.Last.Time ? latest : Sample.None;
    }

    /// <summary>Computes the buckets again from which samples were removed.</summary>
    /// <param name="from">The first time of the change.</param>
    /// <param name="to">Its last time. Between the two, no sample is left.</param>
    /// <param name="oldLast">The last time of the series before.</param>
    public void OnDeleted(long from, long to, long oldLast)
    {
        var last = source.Last;
        foreach (var (destination, rule) in PruneToInForce())
        {
            var open = last.Exists ? rule.Buckets.StartOf(last.Time) : -1;
            var (first, final) = (rule.Buckets.StartOf(from), rule.Buckets.StartOf(Math.Min(to, oldLast)));
            var isReopened = open < rule.Buckets.StartOf(oldLast);
            if (isReopened)
                WriterOf(destination).Remove(last.Exists ? open : first, oldLast);
            if (first < final)
                WriterOf(destination).Remove(first + 1, final - 1);
            foreach (var start in new[] { first, final }.Distinct().Where(start => start < open))
                Replace(destination, start, Compute(rule, start).Result(rule, After(rule, start)));
            if (isReopened || final >= open)
                Save(destination, last.Exists ? Compute(rule, open) : new(-1, Sample.None));
        }
    }

    /// <summary>Gives the new key of this series to the other end of each rule that was in force.</summary>
    public void OnRenamed(ReadOnlySpan<byte> oldKey)
    {
        foreach (var (destination, _) in Stored())
        {
            if (Reaches(destination.Key) && destination.Source is { } named && oldKey.SequenceEqual(named))
                source.Collections.Set(destination.Key, SeriesMembers.Source, source.Key);
        }
        if (source.Source is not { } key || !Reaches(key))
            return;
        var origin = new Series(source.Keyspace, key);
        if (origin.Get(Rule.NameOf(SeriesMembers.RuleTag, oldKey)).IsEmpty)
            return;
        foreach (var tag in (ReadOnlySpan<byte>)[SeriesMembers.RuleTag, SeriesMembers.BucketTag])
        {
            // The series that had the new key may have left a bucket.
            if (origin.Get(Rule.NameOf(tag, oldKey)).ToArray() is { Length: > 0 } value)
                source.Collections.Set(key, Rule.NameOf(tag, source.Key), value);
            else
                source.Collections.Delete(key, Rule.NameOf(tag, source.Key));
            source.Collections.Delete(key, Rule.NameOf(tag, oldKey));
        }
    }

    /// <summary>Removes an inactive rule, whose destination may be in another group. False if there is none.</summary>
    public bool TryForgetInactive(byte[] destination)
    {
        if (Reaches(destination) || source.Get(Rule.NameOf(SeriesMembers.RuleTag, destination)).IsEmpty)
            return false;
        Forget(destination);
        return true;
    }

    /// <summary>Removes a rule from the source.</summary>
    public void Forget(ReadOnlySpan<byte> destination)
    {
        source.Collections.Delete(source.Key, Rule.NameOf(SeriesMembers.BucketTag, destination));
        source.Collections.Delete(source.Key, Rule.NameOf(SeriesMembers.RuleTag, destination));
    }

    public bool Feeds(Series destination) => Reaches(destination.Key) && destination.Source is { } key
        && key.AsSpan().SequenceEqual(source.Key) && !key.AsSpan().SequenceEqual(destination.Key);

    public static OpenBucket BucketOf(Series origin, Series destination) =>
        SeriesMembers.TryRead(origin.Get(Rule.NameOf(SeriesMembers.BucketTag, destination.Key)), out OpenBucket bucket)
            ? bucket
            : new(-1, Sample.None);

    /// <summary>Drops the rules that have ended, or an old dump of a destination would bring its rule back.</summary>
    /// <remarks>None may be inactive.</remarks>
    public List<(Series Destination, Rule Rule)> PruneToInForce()
    {
        List<(Series Destination, Rule Rule)> rules = [];
        foreach (var rule in Stored())
        {
            if (Feeds(rule.Destination))
                rules.Add(rule);
            else
                Forget(rule.Destination.Key);
        }
        return rules;
    }

    private Rule? RuleIn(byte[] origin) => SeriesMembers.TryRead(
        new Series(source.Keyspace, origin).Get(Rule.NameOf(SeriesMembers.RuleTag, source.Key)), out Rule rule)
        && rule.IsValid ? rule : null;

    // As for the keys of a script: with several groups, only one slot or pin is sure to stay together.
    private bool Reaches(byte[] key) => replica.StayTogether(source.Keyspace.Database, source.Key, key);

    private OpenBucket Compute(Rule rule, long start) =>
        Compute(rule, start, Math.Max(start, source.Horizon), Before(start));

    /// <summary>The last number before a bucket.</summary>
    public Sample Before(long start) => source.Neighbours(start, isBefore: true).FirstOrDefault(Sample.None);

    /// <summary>The first number after a closed bucket.</summary>
    public Sample After(Rule rule, long start) =>
        source.Neighbours(rule.Buckets.LastOf(start) + 1, isBefore: false).FirstOrDefault(Sample.None);

    /// <summary>Reads the samples of a bucket from a time on.</summary>
    public OpenBucket Compute(Rule rule, long start, long from, Sample before)
    {
        var bucket = new OpenBucket(start, before);
        foreach (var sample in source.Read(from, rule.Buckets.LastOf(start)))
        {
            if (sample.Exists)
                bucket.Summary.Add(sample);
        }
        return bucket;
    }

    public void Save(Series destination, OpenBucket bucket) => source.Collections.Set(
        source.Key, Rule.NameOf(SeriesMembers.BucketTag, destination.Key), SeriesMembers.BytesOf(in bucket));

    private SeriesWriter WriterOf(Series series) => new(series.Collections, series.Key, replica.Incarnation.Value);

    /// <summary>Writes the new result of a closed bucket, or removes the old one if there is none.</summary>
    public void Replace(Series destination, long start, Sample result)
    {
        if (result.Exists)
            Write(destination, result);
        else
            WriterOf(destination).Remove(start, start);
    }

    /// <summary>Writes a compacted sample; false if it is beyond the retention of the destination.</summary>
    public bool Write(Series destination, Sample sample)
    {
        var (header, lanes) = (destination.Header, destination.Lanes);
        var tail = lanes.FindTail(replica.Incarnation.Value);
        if (sample.Time < Series.HorizonOf(header, tail.Last))
            return false;
        if (sample.Time > tail.Last.Time)
            WriterOf(destination).Append(lanes, tail, sample);
        else
            WriterOf(destination).Put(sample);
        if (header.RetentionMs > 0)
            WriterOf(destination).Expire(Series.HorizonOf(header, sample));
        return true;
    }
}
