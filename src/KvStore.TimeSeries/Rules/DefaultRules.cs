using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views.Settings;
using KvStore.Core.Storage;
using KvStore.TimeSeries.Storage;
using static KvStore.TimeSeries.Parsing.Arguments;

namespace KvStore.TimeSeries.Rules;

/// <summary>
/// Applies <c>ts-compaction-policy</c> to the series that a sample creates, which is the command's first key. The names
/// and labels of the compacted series are Redis's.
/// </summary>
internal static class DefaultRules
{
    /// <summary>Returns why the series cannot have all its rules, or null. It must then not be created.</summary>
    public static string? Check(ref readonly CommandContext context, Labels? labels)
    {
        foreach (var rule in context.Defaults.Compactions)
        {
            var destination = KeyOf(context[1], rule);
            if (destination.Length > context.Limits.MaxKeyBytes)
                return Prefix + "ts-compaction-policy would create a key that is longer than kv.limits.key";
            if (LabelsOf(labels, rule).SizeBytes > Labels.MaxBytes)
                return $"{Prefix}ts-compaction-policy adds labels, which may take at most {Labels.MaxBytes} bytes";
            // Redis Cluster leaves such a rule out, and the source's retention then drops the only copy of the samples.
            if (!context.Facts.StayTogether(context.Keyspace.Database, context[1], destination))
            {
                return "CROSSSLOT ts-compaction-policy would create a key in another slot; give the series a hash tag "
                    + "or a pin, or create it without rules with TS.CREATE";
            }
        }
        return null;
    }

    /// <summary>Creates the compacted series and their rules. As in Redis, a key that exists gets no rule.</summary>
    public static void Create(ref readonly CommandContext context, Labels? labels)
    {
        var (defaults, collections) = (context.Defaults, context.Keyspace.Collections(KeyType.Module));
        var order = 0;
        foreach (var rule in defaults.Compactions)
        {
            var destination = KeyOf(context[1], rule);
            if (context.Keyspace.TypeOf(destination) != KeyType.None)
                continue;
            var header = SeriesHeader.Of(defaults) with
            {
                RetentionMs = rule.RetentionMs,
                IgnoredMs = 0,
                IgnoredChange = 0,
                Uncompressed = (byte)(defaults.AreCompactionsUncompressed ? 1 : 0),
            };
            var stored = new Rule(rule.BucketMs, rule.AlignmentMs, order++, Aggregators.Parse(rule.Aggregator));
            collections.Set(destination, SeriesMembers.Header, SeriesMembers.BytesOf(in header));
            collections.Set(destination, SeriesMembers.Labels, LabelsOf(labels, rule).ToBytes());
            collections.Set(destination, SeriesMembers.Source, context[1]);
            collections.Set(
                context[1], Rule.NameOf(SeriesMembers.RuleTag, destination), SeriesMembers.BytesOf(in stored));
        }
    }

    private static byte[] KeyOf(ReadOnlySpan<byte> source, PolicyRule rule)
    {
        var alignment = rule.AlignmentMs > 0 ? $"_{rule.AlignmentMs}" : "";
        var suffix = $"_{rule.Aggregator.ToUpperInvariant()}_{rule.BucketMs}{alignment}";
        return [.. source, .. Encoding.ASCII.GetBytes(suffix)];
    }

    private static Labels LabelsOf(Labels? source, PolicyRule rule) =>
        [.. source ?? [], ("aggregation", rule.Aggregator.ToUpperInvariant()), ("time_bucket", $"{rule.BucketMs}")];
}
