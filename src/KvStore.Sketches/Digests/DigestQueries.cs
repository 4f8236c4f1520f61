using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;
using static KvStore.Sketches.Digests.DigestCommands;

namespace KvStore.Sketches.Digests;

/// <summary>The commands that read t-digests, with Redis's replies. They merge the buffer in memory only.</summary>
internal static class DigestQueries
{
    private const int RedisHeaderBytes = 80;
    private const int NodeBytes = sizeof(double) + sizeof(long);

    /// <summary>Answers one argument, or returns the end of an error.</summary>
    private delegate string? Answer(Distribution values, ReadOnlySpan<byte> argument, ReplyWriter reply);

    public static void Min(ref CommandContext context)
    {
        if (Load(in context) is { } values)
            context.Reply.Double(values.Min);
    }

    public static void Max(ref CommandContext context)
    {
        if (Load(in context) is { } values)
            context.Reply.Double(values.Max);
    }

    public static void Quantile(ref CommandContext context) => AnswerEach(in context, static (values, text, reply) =>
    {
        if (!DoubleText.TryParse(text, out var quantile))
            return "error parsing quantile";
        if (quantile is < 0 or > 1)
            return "quantile should be in [0,1]";
        reply.Double(values.ValueAt(quantile * values.Count));
        return null;
    });

    public static void Cdf(ref CommandContext context) => AnswerEach(in context, static (values, text, reply) =>
    {
        if (!DoubleText.TryParse(text, out var value))
            return "error parsing cdf";
        reply.Double(values.WeightBelow(value) / values.Count);
        return null;
    });

    public static void Rank(ref CommandContext context) =>
        AnswerEach(in context, static (values, text, reply) => RankOf(values, text, reply, isReverse: false));

    public static void ReverseRank(ref CommandContext context) =>
        AnswerEach(in context, static (values, text, reply) => RankOf(values, text, reply, isReverse: true));

    public static void ByRank(ref CommandContext context) =>
        AnswerEach(in context, static (values, text, reply) => ValueOf(values, text, reply, isReverse: false));

    public static void ByReverseRank(ref CommandContext context) =>
        AnswerEach(in context, static (values, text, reply) => ValueOf(values, text, reply, isReverse: true));

    public static void TrimmedMean(ref CommandContext context)
    {
        if (Load(in context) is not { } values)
            return;
        if (!DoubleText.TryParse(context[2], out var low))
            context.Reply.Error(Prefix + "error parsing low_cut_percentile");
        else if (!DoubleText.TryParse(context[3], out var high))
            context.Reply.Error(Prefix + "error parsing high_cut_percentile");
        else if (low is < 0 or > 1 || high is < 0 or > 1)
            context.Reply.Error(Prefix + "low_cut_percentile and high_cut_percentile should be in [0,1]");
        else if (low >= high)
            context.Reply.Error(Prefix + "low_cut_percentile should be lower than high_cut_percentile");
        else
            context.Reply.Double(values.MeanBetween(low, high));
    }

    public static void Info(ref CommandContext context)
    {
        if (Open(in context, 1) is not { Header: var header })
            return;
        (string Name, long Value)[] fields =
        [
            ("Compression", header.Compression), ("Capacity", header.Capacity), ("Merged nodes", header.Merged),
            ("Unmerged nodes", header.Unmerged), ("Merged weight", header.MergedWeight),
            ("Unmerged weight", header.UnmergedWeight), ("Observations", header.Weight),
            ("Total compressions", header.Compressions),
            ("Memory usage", RedisHeaderBytes + (header.Capacity * NodeBytes)),
        ];
        context.Reply.Map(fields.Length);
        foreach (var (name, value) in fields)
        {
            context.Reply.Simple(Encoding.ASCII.GetBytes(name));
            context.Reply.Integer(value);
        }
    }

    private static Distribution? Load(ref readonly CommandContext context) =>
        Open(in context, 1) is { } digest ? new(digest.Load()) : null;

    private static void AnswerEach(ref readonly CommandContext context, Answer answer)
    {
        if (Load(in context) is not { } values)
            return;
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            if (answer(values, context[i], context.Reply) is not { } error)
                continue;
            context.Reply.Rollback();
            context.Reply.Error(Prefix + error);
            return;
        }
    }

    private static string? RankOf(Distribution values, ReadOnlySpan<byte> text, ReplyWriter reply, bool isReverse)
    {
        if (!DoubleText.TryParse(text, out var value))
            return "error parsing value";
        // Either way, a rank that lies between two is rounded down.
        var below = values.WeightBelow(value);
        var rank = Math.Ceiling((isReverse ? values.Count - below : below) - 0.5);
        var isBeforeAll = isReverse ? value > values.Max : value < values.Min;
        reply.Integer(values.Count == 0 ? -2 : isBeforeAll ? -1 : (long)rank);
        return null;
    }

    private static string? ValueOf(Distribution values, ReadOnlySpan<byte> text, ReplyWriter reply, bool isReverse)
    {
        if (!AsciiInteger.TryParse(text, out var rank))
            return "error parsing rank";
        if (rank < 0)
            return "rank needs to be non negative";
        reply.Double(values.Count == 0 ? double.NaN
            : rank >= values.Count ? (isReverse ? double.NegativeInfinity : double.PositiveInfinity)
            : values.ValueAt(isReverse ? values.Count - rank - 1 : rank));
        return null;
    }
}
