using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Queries;
using KvStore.TimeSeries.Rules;
using KvStore.TimeSeries.Storage;
using static KvStore.TimeSeries.Parsing.Arguments;

namespace KvStore.TimeSeries.Writing;

/// <summary>The commands that define series and their compaction rules, with RedisTimeSeries's replies.</summary>
internal static class DefinitionCommands
{
    public static void Create(ref CommandContext context)
    {
        var options = new SeriesOptions(SeriesHeader.Of(context.Defaults));
        var exists = context.Keyspace.TypeOf(context[1]) != KeyType.None;
        if (!context.Fails(options.Read(in context, 2) ?? (exists ? Prefix + "key already exists" : null)))
            Save(in context, options);
    }

    public static void Alter(ref CommandContext context)
    {
        var options = new SeriesOptions(new Series(context.Keyspace, context[1].ToArray()).Header);
        if (!context.Fails(options.Read(in context, 2)) && context.Open(1) is not null)
            Save(in context, options);
    }

    public static void CreateRule(ref CommandContext context)
    {
        if (context.Fails(ReadRule(in context, out var rule))
            || context.Open(1) is not { } source || context.Open(2) is not { } destination)
            return;
        var (from, to) = (Compactions.Of(source, in context), Compactions.Of(destination, in context));
        var rules = from.Listed();
        var refusal = from.Origin() is not null ? "the source key already has a source rule"
            : to.Listed().Count > 0 ? "the destination key already has a dst rule"
            : to.IsFed() ? "the destination key already has a src rule"
            : rules.Count >= Rule.MaxPerSeries ? $"a series may have at most {Rule.MaxPerSeries} rules"
            : null;
        if (context.Fails(refusal is null ? null : Prefix + refusal))
            return;
        rule = rule with { Order = rules.Count > 0 ? rules[^1].Rule.Order + 1 : 0 };
        foreach (var (ended, _) in from.Stored())
        {
            if (!rules.Exists(kept => kept.Destination.Key.AsSpan().SequenceEqual(ended.Key)))
                from.Forget(ended.Key);
        }
        source.Collections.Set(
            source.Key, Rule.NameOf(SeriesMembers.RuleTag, destination.Key), SeriesMembers.BytesOf(in rule));
        source.Collections.Delete(source.Key, Rule.NameOf(SeriesMembers.BucketTag, destination.Key));
        source.Collections.Set(destination.Key, SeriesMembers.Source, source.Key);
        Acknowledge(in context);
    }

    public static void DeleteRule(ref CommandContext context)
    {
        if (context.Open(1) is not { } source)
            return;
        var (compactions, destination) =
            (Compactions.Of(source, in context), new Series(context.Keyspace, context[2].ToArray()));
        if (compactions.TryForgetInactive(destination.Key))
        {
            Acknowledge(in context);
            return;
        }
        var exists = compactions.Feeds(destination) && Compactions.Of(destination, in context).Origin() is not null;
        if (context.Fails(exists ? null : Prefix + "compaction rule does not exist"))
            return;
        compactions.Forget(destination.Key);
        source.Collections.Delete(destination.Key, SeriesMembers.Source);
        Acknowledge(in context);
    }

    private static void Save(ref readonly CommandContext context, SeriesOptions options)
    {
        options.Save(in context);
        context.Notify(SeriesEvents.Named(context.Spec.Name), context[1]);
        context.Reply.Ok();
    }

    private static void Acknowledge(ref readonly CommandContext context)
    {
        context.Notify(SeriesEvents.Named(context.Spec.Name + ":src"), context[1]);
        context.Notify(SeriesEvents.Named(context.Spec.Name + ":dest"), context[2]);
        context.Reply.Ok();
    }

    private static string? ReadRule(ref readonly CommandContext context, out Rule rule)
    {
        rule = default;
        if (context.Count is not (6 or 7) || !context.Is(3, "AGGREGATION"u8))
            return Errors.WrongArity(context.Spec);
        if (RangeQuery.ReadAggregation(in context, 3, out var aggregators, out var durationMs) is { } error)
            return error;
        if ((context.Count == 7 ? context.Timestamp(6) : 0) is not { } alignment)
            return Prefix + "Couldn't parse alignTimestamp";
        rule = new(durationMs, alignment, 0, aggregators[0]);
        return aggregators.Length > 1 ? Prefix + "CREATERULE requires exactly one aggregation type"
            : context[1].SequenceEqual(context[2]) ? Prefix + "the source key and destination key should be different"
            : null;
    }
}
