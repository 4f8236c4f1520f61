using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;
using KvStore.TimeSeries.Rules;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>A series that a query has found, with its rows, each as one sample for each column.</summary>
internal sealed record Found(string Key, Labels Labels, CellList Cells);

/// <summary>
/// TS.QUERYINDEX, TS.MGET, TS.MRANGE and TS.MREVRANGE. They check the keys that the <see cref="LabelCache"/>
/// proposes, in slices. With several groups, each replies to the client's node with what it found.
/// <code>part = array of { key, Labels, { time, value } }      three byte strings; numbers are little-endian</code>
/// </summary>
internal sealed class LabelSearch(LabelQuery query, SteppedRead read)
{
    /// <summary>A series in a reply, besides its key, labels and rows.</summary>
    private const int FoundBytes = 32;

    // The objects that a series and each of its labels take while they are held.
    private const int FoundObjectBytes = 320;
    private const int LabelObjectBytes = 64;

    private const string Denied =
        "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter";

    private static readonly Step[] Pause = [default];

    // A key may be proposed twice.
    private readonly SortedDictionary<string, Found> _found = new(StringComparer.Ordinal);
    private long _gatheredBytes;

    public static void Run(ref CommandContext context)
    {
        if (SteppedRead.TryResume(ref context) || LabelQuery.Of(in context) is not { } query)
            return;
        var (keyspace, replica) = (context.Keyspace, context.Facts);
        var (mayRead, isPart) = (context.ReadableKeys(), context.IsPart);
        var candidates = context.Caches.Get(static caches => new LabelCache(caches))
            .Candidates(keyspace, query.Filters);
        SteppedRead.Start(ref context, read =>
        {
            var search = new LabelSearch(query, read);
            read.Hold(query.SizeBytes);
            return candidates
                .SelectMany(key => key is null ? Pause : search.Check(new(keyspace, key), mayRead, replica))
                .Concat(isPart ? search.WritePart() : search.Write());
        });
    }

    public static void Join(IReadOnlyList<ReadOnlyMemory<byte>> parts, ref CommandContext context)
    {
        if (SteppedRead.TryResume(ref context) || LabelQuery.Of(in context) is not { } query)
            return;
        SteppedRead.Start(ref context, read =>
        {
            var search = new LabelSearch(query, read);
            read.Hold(query.SizeBytes + parts.Sum(static part => (long)part.Length));
            return parts.SelectMany(search.ReadPart).Concat(search.Write());
        });
    }

    private static ReadOnlyMemory<byte> TakeBytes(ref ReadOnlyMemory<byte> values)
    {
        var value = RespValues.Take(ref values);
        var rest = value.Span;
        RespValues.Read(ref rest, out var bytes, out _);
        return value.Span.Overlaps(bytes, out var offset) ? value.Slice(offset, bytes.Length) : default;
    }

    private static IEnumerable<Sample> CellsIn(ReadOnlyMemory<byte> bytes)
    {
        for (var i = 0; i < bytes.Length / CellList.CellBytes; i++)
        {
            yield return MemoryMarshal.Read<Sample>(bytes.Span[(i * CellList.CellBytes)..]);
            if ((i + 1) % CellList.CellsPerBlock == 0)
                yield return Sample.None;
        }
    }

    private IEnumerable<Step> Check(Series series, Func<byte[], bool> mayRead, ReplicaFacts replica)
    {
        if (series.Labels is not { Count: > 0 } labels || !query.Filters.Matches(labels))
            return Pause;
        if (!mayRead(series.Key))
            return query.WantsKeysOnly ? Pause : [new(Denied)];
        if (query.GroupBy is { } label && labels.ValueOf(label) is null)
            return Pause;
        var found = new Found(Encoding.Latin1.GetString(series.Key), query.WantsKeysOnly ? [] : labels, new());
        var latest = query.WantsLatest ? new Compactions(series, replica).Latest() : Sample.None;
        return Fill(found, CellsOf(series, latest));
    }

    private IEnumerable<Sample> CellsOf(Series series, Sample latest) =>
        query.Range?.Run(series, latest, query.Range.MaxRows)
        ?? (query.WantsKeysOnly ? [] : [latest.Exists ? latest : series.Last]);

    private IEnumerable<Step> Fill(Found found, IEnumerable<Sample> cells)
    {
        _found[found.Key] = found;
        var textBytes = found.Key.Length + found.Labels.SizeBytes;
        Gather(FoundBytes + textBytes);
        // A character takes two bytes.
        read.Hold(FoundObjectBytes + (LabelObjectBytes * found.Labels.Count) + textBytes);
        foreach (var cell in cells)
        {
            if (cell.Exists)
            {
                Gather(CellList.CellBytes);
                found.Cells.Add(cell);
            }
            else
            {
                yield return default;
            }
        }
        yield return default;
    }

    private void Gather(long bytes)
    {
        if ((_gatheredBytes += bytes) > query.MaxGatheredBytes)
            throw new ReplyTooLongException();
        read.Hold(bytes);
    }

    private IEnumerable<Step> Write() => new FoundReplies(query, read).Write(_found.Values);

    private IEnumerable<Step> WritePart()
    {
        foreach (var (key, labels, cells) in _found.Values)
        {
            // The cells are written in one step, so their room is checked before it.
            read.Hold(SlicedReply.Copies * cells.SizeBytes);
            yield return default;
            read.Release(SlicedReply.Copies * cells.SizeBytes);
            read.Reply.Bytes(key);
            read.Reply.Bulk(labels.ToBytes());
            cells.CopyTo(read.Reply.BulkToFill((int)cells.SizeBytes));
            read.Count += 3;
        }
    }

    private IEnumerable<Step> ReadPart(ReadOnlyMemory<byte> part)
    {
        for (var values = RespValues.ElementsOf(part); !values.IsEmpty;)
        {
            var key = Encoding.Latin1.GetString(TakeBytes(ref values).Span);
            var found = new Found(key, Labels.Read(TakeBytes(ref values).Span), new());
            foreach (var step in Fill(found, CellsIn(TakeBytes(ref values))))
                yield return step;
        }
    }
}
