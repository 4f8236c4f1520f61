using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Users;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Rules;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>A series that a query has found, with its rows, each as one sample for each column.</summary>
internal sealed record Found(string Key, Labels Labels, List<Sample> Cells);

/// <summary>
/// TS.QUERYINDEX, TS.MGET, TS.MRANGE and TS.MREVRANGE. They walk all keys of the database in slices, so no index has
/// to follow replication, expiry and moves. With several groups, each replies to the client's node with what it found.
/// <code>part = array of { key, Labels, { time, value } }      three byte strings; numbers are little-endian</code>
/// </summary>
internal sealed class LabelSearch(LabelQuery query, SteppedRead read)
{
    private const int KeysPerStep = 64;
    private const int CellBytes = 16;
    private const int FoundBytes = 32;

    private const string Denied =
        "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter";

    // A scan may visit a key twice.
    private readonly SortedDictionary<string, Found> _found = new(StringComparer.Ordinal);

    public static void Run(ref CommandContext context)
    {
        var query = new LabelQuery();
        if (SteppedRead.TryResume(ref context) || context.Fails(query.Read(in context)))
            return;
        var (keyspace, placement, replica) = (context.Keyspace, context.Placement, context.Replica);
        var (mayRead, isPart) = (FoundKeys.ReadableIn(in context), context.IsPart);
        SteppedRead.Start(ref context, read =>
        {
            var search = new LabelSearch(query, read);
            return search.Scan(keyspace, mayRead, series => new Compactions(series, placement, replica).Latest())
                .Concat(isPart ? search.WritePart() : search.Write());
        });
    }

    public static void Join(IReadOnlyList<ReadOnlyMemory<byte>> parts, ref CommandContext context)
    {
        var query = new LabelQuery();
        if (SteppedRead.TryResume(ref context) || context.Fails(query.Read(in context)))
            return;
        SteppedRead.Start(ref context, read =>
        {
            var search = new LabelSearch(query, read);
            return parts.SelectMany(search.ReadPart).Concat(search.Write());
        });
    }

    private static ReadOnlySpan<byte> TakeBytes(ref ReadOnlyMemory<byte> values)
    {
        var value = RespValues.Take(ref values).Span;
        RespValues.Read(ref value, out var bytes, out _);
        return bytes;
    }

    private IEnumerable<Step> Scan(IKeyspace keyspace, Func<byte[], bool> mayRead, Func<Series, Sample> latestOf)
    {
        var (keys, cursor) = (new ModuleKeys([]), 0UL);
        do
        {
            keys.All.Clear();
            cursor = keyspace.Scan(cursor, KeysPerStep, ref keys);
            foreach (var key in keys.All)
            {
                var series = new Series(keyspace, key);
                if (series.Labels is not { Count: > 0 } labels || !query.Matches(labels))
                    continue;
                if (!mayRead(key))
                {
                    if (query.WantsKeysOnly)
                        continue;
                    yield return new(Denied);
                }
                var found = new Found(Encoding.Latin1.GetString(key), query.WantsKeysOnly ? [] : labels, []);
                if (query.GroupBy is { } label && labels.ValueOf(label) is null)
                    continue;
                foreach (var step in Fill(found, CellsOf(series, query.WantsLatest ? latestOf(series) : Sample.None)))
                    yield return step;
            }
            yield return default;
        }
        while (cursor != 0);
    }

    private IEnumerable<Sample> CellsOf(Series series, Sample latest) =>
        query.Range?.Run(series, latest, query.Range.MaxRows)
        ?? (query.WantsKeysOnly ? [] : [latest.Exists ? latest : series.Last]);

    private IEnumerable<Step> Fill(Found found, IEnumerable<Sample> cells)
    {
        _found[found.Key] = found;
        read.Hold(FoundBytes + found.Key.Length + found.Labels.SizeBytes);
        foreach (var cell in cells)
        {
            if (cell.Exists)
            {
                read.Hold(CellBytes);
                found.Cells.Add(cell);
            }
            else
            {
                yield return default;
            }
        }
        yield return default;
    }

    private IEnumerable<Step> Write() => new FoundReplies(query, read).Write(_found.Values);

    private IEnumerable<Step> WritePart()
    {
        foreach (var (key, labels, cells) in _found.Values)
        {
            read.Reply.Bytes(key);
            read.Reply.Bulk(labels.ToBytes());
            read.Reply.Bulk(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(cells)));
            read.Count += 3;
            yield return default;
        }
    }

    private IEnumerable<Step> ReadPart(ReadOnlyMemory<byte> part)
    {
        for (var values = RespValues.ElementsOf(part); !values.IsEmpty;)
        {
            var before = values.Length;
            var found = new Found(
                Encoding.Latin1.GetString(TakeBytes(ref values)), Labels.Read(TakeBytes(ref values)),
                [.. MemoryMarshal.Cast<byte, Sample>(TakeBytes(ref values))]);
            _found[found.Key] = found;
            read.Hold(before - values.Length);
            yield return default;
        }
    }

    // Finding out the kind may expire members, which a visitor must not do.
    private readonly record struct ModuleKeys(List<byte[]> All) : IKeyVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            if (type == KeyType.Module)
                All.Add(key.ToArray());
        }
    }
}
