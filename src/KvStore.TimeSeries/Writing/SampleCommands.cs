using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Modules;
using KvStore.Core.Storage;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Queries;
using KvStore.TimeSeries.Rules;
using KvStore.TimeSeries.Storage;
using static KvStore.TimeSeries.Parsing.Arguments;

namespace KvStore.TimeSeries.Writing;

/// <summary>The commands that add and delete samples, with RedisTimeSeries's replies.</summary>
internal static class SampleCommands
{
    private const string Blocked = Prefix + "Error at upsert, update is not supported when DUPLICATE_POLICY is set to "
        + "BLOCK mode, or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM";

    private const string NegativeTime = Prefix + "invalid timestamp, must be a nonnegative integer";

    public static void Add(ref CommandContext context) => AddEach(in context, end: 4, hasOptions: true);

    public static void MultiAdd(ref CommandContext context)
    {
        if (context.Fails(context.Count % 3 == 1 ? null : Errors.WrongArity(context.Spec)))
            return;
        CheckCostOfRules(in context);
        context.Reply.Array(context.Count / 3);
        AddEach(in context, context.Count, hasOptions: false);
    }

    public static void Increment(ref CommandContext context) => Change(in context, sign: 1);

    public static void Decrement(ref CommandContext context) => Change(in context, sign: -1);

    public static void Delete(ref CommandContext context)
    {
        var range = new RangeQuery();
        if (context.Fails(range.Read(in context, 2)) || context.Open(1) is not { } series)
            return;
        var (compactions, last, horizon) = (Compactions.Of(series, in context), series.Last, series.Horizon);
        if (context.Fails(compactions.HasInactiveRule ? Compactions.Separated : null))
            return;
        if (compactions.Listed().Exists(rule => rule.Rule.Buckets.StartOf(range.From) < horizon))
        {
            context.Reply.Error(Prefix + "When a series has compactions, deleting samples or compaction buckets "
                + "beyond the series retention period is not possible");
            return;
        }
        var count = series.Count(Math.Max(range.From, horizon), range.To).Sum();
        var writer = new SeriesWriter(series.Collections, series.Key, context.Facts.Incarnation.Value);
        // The series must outlive its samples, even if a partition has taken its header.
        if (series.Get(SeriesMembers.Header).IsEmpty)
            new SeriesOptions(SeriesHeader.Default).Save(in context);
        // Without its last sample, the retention would show samples again that had expired.
        if (count > 0 && range.To >= last.Time)
            writer.Remove(0, horizon - 1);
        writer.Remove(range.From, range.To);
        if (count > 0)
            compactions.OnDeleted(range.From, range.To, last.Time);
        context.Notify(SeriesEvents.Named("ts.del"), context[1]);
        context.Reply.Integer(count);
    }

    private static void CheckCostOfRules(ref readonly CommandContext context)
    {
        var (total, cost) = (0L, 0L);
        for (var i = 1; i < context.Count; i += 3)
        {
            if (i == 1 || !context[i].SequenceEqual(context[i - 3]))
                cost = Compactions.CostOfSample(MembersAt(in context, i), context[i].Length);
            total += cost;
            WriteLimit.Check(total);
        }
        if (total > 0)
            RuleWork.Check(in context);
    }

    private static void AddEach(ref readonly CommandContext context, int end, bool hasOptions)
    {
        var feeds = default(RuleFeeds);
        try
        {
            for (var key = 1; key < end; key += 3)
                context.Fails(AddAt(in context, key, hasOptions, ref feeds));
        }
        finally
        {
            feeds.Save();
        }
    }

    private static void Change(ref readonly CommandContext context, int sign)
    {
        var feeds = default(RuleFeeds);
        try
        {
            context.Fails(Change(in context, sign, ref feeds));
        }
        finally
        {
            feeds.Save();
        }
    }

    // None if the key is not a module's.
    private static MemberList MembersAt(ref readonly CommandContext context, int key) =>
        context.Keyspace.Collections(KeyType.Module).Open(context[key]).MembersOrNone();

    private static string? AddAt(ref readonly CommandContext context, int key, bool hasOptions, ref RuleFeeds feeds)
    {
        if (context.Value(key + 2) is not { } value)
            return Prefix + "invalid value";
        if (context.TimeOfSample(key + 1) is not { } time)
            return Prefix + "invalid timestamp";
        if (time < 0)
            return NegativeTime;
        feeds.SaveInto(context[key]);
        var (members, policy) = (MembersAt(in context, key), DuplicatePolicy.None);
        if (members.Count == 0 && hasOptions && context.Keyspace.TypeOf(context[key]) == KeyType.None)
            return Create(in context, from: 4) ?? AddAt(in context, key, hasOptions: false, ref feeds);
        if (!new Lanes(members).IsMarked && ModuleMembers.KindOf(members) != SeriesMembers.Kind)
            return Prefix + "the key is not a TSDB key";
        return SeriesOptions.ReadPolicy(in context, hasOptions ? context.Find("ON_DUPLICATE"u8, 4) : -1, ref policy)
            ?? Store(in context, key, new(members), new(time, value), policy, SeriesEvents.Added, ref feeds);
    }

    private static string? Change(ref readonly CommandContext context, int sign, ref RuleFeeds feeds)
    {
        var series = new Series(context.Keyspace, context[1].ToArray());
        if (!series.Exists && context.Keyspace.TypeOf(context[1]) != KeyType.None)
            return WrongType;
        if (context.Number(2) is not { } amount)
            return Prefix + "invalid increase/decrease value";
        var at = context.Find("TIMESTAMP"u8, 3) + 1;
        var isNow = at == 0 || (at < context.Count && context[at] is [(byte)'*']);
        if ((isNow ? context.Keyspace.NowMs : context.Integer(at)) is not { } time)
            return Prefix + "invalid timestamp";
        var last = series.Last;
        if (last.Exists && time < last.Time)
            return "TSDB: timestamp must be equal to or higher than the maximum existing timestamp";
        if (double.IsNaN(last.Value))
            return Prefix + "cannot increment/decrement NaN value";
        return (time < 0 ? NegativeTime : series.Exists ? null : Create(in context, from: 3))
            ?? Store(in context, 1, series.Lanes, new(time, last.Value + (sign * amount)), DuplicatePolicy.Last,
                new(KeyspaceEventClasses.Generic, context.Spec.Name), ref feeds);
    }

    private static string? Create(ref readonly CommandContext context, int from)
    {
        var options = new SeriesOptions(SeriesHeader.Of(context.Defaults));
        if ((options.Read(in context, from) ?? DefaultRules.Check(in context, options.Labels)) is { } error)
            return error;
        options.Save(in context);
        DefaultRules.Create(in context, options.Labels);
        return null;
    }

    // Replies unless it returns an error.
    private static string? Store(
        ref readonly CommandContext context, int key, in Lanes lanes, Sample sample, DuplicatePolicy policy,
        KeyEvent added, ref RuleFeeds feeds)
    {
        var (collections, self) = (context.Keyspace.Collections(KeyType.Module), context.Facts.Incarnation.Value);
        var header = HeaderOf(lanes.Members);
        var tail = lanes.FindTail(self);
        var last = tail.Last;
        policy = policy == DuplicatePolicy.None ? header.Policy : policy;
        if (sample.Time < Series.HorizonOf(header, last))
            return Prefix + "Timestamp is older than retention";
        if (policy == DuplicatePolicy.Last && last.Exists && sample.Time >= last.Time
            && sample.Time - last.Time <= header.IgnoredMs
            && Math.Abs(sample.Value - last.Value) <= header.IgnoredChange)
        {
            context.Reply.Integer(last.Time);
            return null;
        }
        if (tail.HasRules && feeds.HasInactiveRule(in context, key))
            return Compactions.Separated;
        var writer = new SeriesWriter(collections, context[key], self);
        if (sample.Time > last.Time)
            writer.Append(lanes, tail, sample);
        else if (lanes.Nearest(sample.Time, sample.Time, isReverse: false) is not { } old)
            writer.Put(sample);
        else if (Combine(policy, old.Sample.Value, sample.Value) is { } value)
            writer.Put(sample with { Value = value });
        else
            return Blocked;
        if (tail.HasRules)
        {
            foreach (var feed in feeds.Of(in context, key))
            {
                if (sample.Time > last.Time)
                    feed.OnAppended(sample, Series.HorizonOf(header, sample), in context);
                else
                    feed.OnLate(sample.Time, last.Time, Series.HorizonOf(header, last));
            }
        }
        if (header.RetentionMs > 0)
            writer.Expire(Series.HorizonOf(header, sample));
        context.Notify(added, context[key]);
        context.Reply.Integer(sample.Time);
        return null;
    }

    // Members of a lower kind, which are rare, come before the header.
    private static SeriesHeader HeaderOf(in MemberList members)
    {
        var first = members[0];
        if (first.Name is not [SeriesMembers.Kind, ..])
            first = members[members.LowerBound(SeriesMembers.Header)];
        return Series.HeaderIn(first.Name.Length == 1 ? first.Value : []);
    }

    private static double? Combine(DuplicatePolicy policy, double old, double value) => policy switch
    {
        DuplicatePolicy.Block => null,
        DuplicatePolicy.First or DuplicatePolicy.Last when double.IsNaN(old) => value,
        DuplicatePolicy.First => old,
        DuplicatePolicy.Last => double.IsNaN(value) ? old : value,
        _ when double.IsNaN(old) != double.IsNaN(value) => null,
        DuplicatePolicy.Min => Math.Min(old, value),
        DuplicatePolicy.Max => Math.Max(old, value),
        _ => old + value,
    };
}
