using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Protocol.Resp;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Rules;
using KvStore.TimeSeries.Storage;
using static KvStore.TimeSeries.Parsing.Arguments;

namespace KvStore.TimeSeries.Queries;

/// <summary>The commands that read one series, with RedisTimeSeries's replies.</summary>
internal static class SeriesCommands
{
    private const int MaxListedChunks = 1_000;

    public static void Get(ref CommandContext context)
    {
        if (context.Fails(context.Count > 3 ? Errors.WrongArity(context.Spec) : null)
            || context.Open(1) is not { } series
            || context.Fails(context.Count == 3 && !context.Is(2, "LATEST"u8) ? Prefix + "wrong 3rd argument" : null))
            return;
        var latest = context.Count == 3 ? Compactions.Of(series, in context).Latest() : Sample.None;
        context.Reply.Row(latest.Exists ? latest : series.Last);
    }

    public static void Range(ref CommandContext context)
    {
        if (SteppedRead.TryResume(ref context))
            return;
        var query = new RangeQuery { IsReverse = context.Spec.Name == "ts.revrange" };
        if (context.Open(1) is not { } series || context.Fails(query.Read(in context, 2)))
            return;
        var latest = query.WantsLatest ? Compactions.Of(series, in context).Latest() : Sample.None;
        SteppedRead.Start(ref context, read => WriteRows(read, query.Run(series, latest, query.MaxRows), query.Width));
    }

    public static void Info(ref CommandContext context)
    {
        if (SteppedRead.TryResume(ref context)
            || context.Fails(context.Count > 3 ? Errors.WrongArity(context.Spec) : null)
            || context.Open(1) is not { } series)
            return;
        var (compactions, isDebug) = (Compactions.Of(series, in context), context.Find("DEBUG"u8, 2) >= 0);
        SteppedRead.Start(ref context, read => WriteInfo(read, compactions, isDebug));
    }

    private static IEnumerable<Step> WriteRows(SteppedRead read, IEnumerable<Sample> cells, int width)
    {
        var column = 0;
        foreach (var cell in cells)
        {
            if (!cell.Exists)
            {
                yield return default;
                continue;
            }
            read.Reply.Cell(cell, column, width);
            read.Count += column == 0 ? 1 : 0;
            column = (column + 1) % width;
        }
    }

    private static IEnumerable<Step> WriteInfo(SteppedRead read, Compactions compactions, bool isDebug)
    {
        var (series, total) = (compactions.Source, 0L);
        foreach (var count in series.Count(series.Horizon, long.MaxValue))
        {
            total += count;
            yield return default;
        }
        var (reply, header, members) = (read.Reply, series.Header, series.Lanes.Members);
        (read.Shape, read.Count) = (ReplyShape.Map, isDebug ? 16 : 14);
        var firstChunk = members.LowerBound([SeriesMembers.Kind, Chunk.Corrections]);
        series.Keyspace.TryMeasure(series.Key, out var usage);
        Field("totalSamples").Integer(total);
        Field("memoryUsage").Integer(usage.Bytes);
        Field("firstTimestamp").Integer(series.Read(series.Horizon, long.MaxValue).FirstOrDefault(s => s.Exists).Time);
        Field("lastTimestamp").Integer(Math.Max(series.Last.Time, 0));
        Field("retentionTime").Integer(header.RetentionMs);
        Field("chunkCount").Integer(Math.Max(members.Count - firstChunk, 1));
        Field("chunkSize").Integer(header.ChunkBytes);
        Field("chunkType").Simple(header.Uncompressed == 0 ? "compressed"u8 : "uncompressed"u8);
        Field("duplicatePolicy").Simple(Encoding.ASCII.GetBytes(header.Policy.ToString().ToLowerInvariant()));
        Field("labels").Pairs(series.Labels!);
        Field("sourceKey").Bytes(compactions.Origin() is { } origin ? Encoding.Latin1.GetString(origin) : null);
        WriteRules(Field("rules"), compactions.Listed());
        Field("ignoreMaxTimeDiff").Integer(header.IgnoredMs);
        Field("ignoreMaxValDiff").Double(header.IgnoredChange);
        if (!isDebug)
            yield break;
        Field("keySelfName").Bulk(series.Key);
        WriteChunks(Field("Chunks"), series.Lanes, firstChunk);

        ReplyWriter Field(string name) => Named(reply, name);
    }

    private static ReplyWriter Named(ReplyWriter reply, string name)
    {
        reply.Simple(Encoding.ASCII.GetBytes(name));
        return reply;
    }

    private static void WriteRules(ReplyWriter reply, List<(Series Destination, Rule Rule)> rules)
    {
        reply.Entries(rules.Count);
        foreach (var (destination, rule) in rules)
        {
            reply.Entry(Encoding.Latin1.GetString(destination.Key), parts: 3);
            reply.Integer(rule.DurationMs);
            Named(reply, Aggregators.NameOf(rule.Aggregator).ToUpperInvariant()).Integer(rule.Alignment);
        }
    }

    // As in Redis, an empty series has one empty chunk.
    private static void WriteChunks(ReplyWriter reply, Lanes lanes, int first)
    {
        List<(long First, long Last, int Count, int Bytes)> chunks = [];
        foreach (var member in lanes.Members.Forward(first, Math.Min(lanes.Members.Count - first, MaxListedChunks)))
        {
            if (Lanes.ChunkOf(member) is { IsWhole: true } chunk)
                chunks.Add((chunk.First, chunk.Last.Time, chunk.Count, chunk.Value.Length));
        }
        reply.Array(Math.Max(chunks.Count, 1));
        foreach (var (start, end, count, bytes) in chunks.Order().DefaultIfEmpty((-1, -1, 0, 0)))
        {
            reply.Map(5);
            Named(reply, "startTimestamp").Integer(start);
            Named(reply, "endTimestamp").Integer(end);
            Named(reply, "samples").Integer(count);
            Named(reply, "size").Integer(bytes);
            Named(reply, "bytesPerSample").Double((double)bytes / Math.Max(count, 1));
        }
    }
}
