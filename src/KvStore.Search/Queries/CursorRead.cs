using KvStore.Protocol.Resp;
using KvStore.Search.Aggregation;
using KvStore.Search.Expressions;
using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>Loads a cursor's next documents. Those that are gone or no longer match are left out.</summary>
internal sealed class CursorRead(QueryRun run, IHitSource source, Cursors cursors, KeyCursor start)
{
    /// <summary>Each window of keys costs a pass over the matches, and keeps a few megabytes.</summary>
    private const int PagesPerWindow = 32;

    /// <summary>Later windows are larger, if the cursor would otherwise need more passes than this.</summary>
    private const int WantedPasses = 16;

    /// <summary>Bounds the time and memory of the read that selects such a window.</summary>
    private const int MaxWindowGrowth = 4;

    /// <summary>From this size on, the rows so far predict the size of a copy.</summary>
    private const long SampleBytes = 16 << 20;

    private readonly List<Row> _rows = [];
    private KeyCursor _cursor = start;
    private int _wanted = start.Options.Count;
    private long _rowBytes;

    // The keys whose documents take a few megabytes, judging by the last ones.
    private int _keysPerLoad = Math.Min(start.Options.Count, run.HitsPerPage);

    private int Missing => _wanted - _rows.Count;

    /// <summary>The number of keys that a cursor in key order selects first.</summary>
    public static int WindowOf(QueryRun run) => PagesPerWindow * run.HitsPerPage;

    public IEnumerable<Until> Run() => LoadRows(static () => true).Concat(run.Finish(budget =>
    {
        var page = Print(budget);
        return reply => cursors.Write(reply, page, .., _cursor);
    }));

    /// <summary>Opens the cursor with a copy of all rows. It sets no reply if they need too much.</summary>
    public IEnumerable<Until> TryCopy()
    {
        _wanted = int.MaxValue;
        var expected = _cursor.Keys.IsLast ? _cursor.Keys.Count : _cursor.Total;
        foreach (var wait in LoadRows(() => MayCopy(expected)))
            yield return wait;
        foreach (var wait in _cursor.IsAtEnd ? run.Finish(Open) : [])
            yield return wait;

        Action<ReplyWriter> Open(Budget budget)
        {
            var (copy, keys) = (Print(budget), new KeyList(_rows, isLast: true, new Allowance(budget)));
            var opened = _cursor with { Keys = keys, Position = 0, Copy = copy };
            return reply =>
                cursors.WriteNext(reply, opened.Bytes > cursors.FreeBytes ? opened with { Copy = null } : opened, copy);
        }
    }

    // The copy must leave the time and memory to open the cursor without it.
    private bool MayCopy(long expectedRows)
    {
        var room = Math.Min(cursors.FreeBytes, run.MaxBytes / 2);
        var willNotFit = _rowBytes > SampleBytes && _rowBytes / _rows.Count * expectedRows > room;
        return _rowBytes <= room && !willNotFit && run.ElapsedMs < run.TimeoutMs / 2d;
    }

    private Results Print(Budget budget) =>
        new(new(_cursor.Total, _rows), _cursor.Request.Plan.Input, new Allowance(budget, QueryMemory.RowsBytes));

    private IEnumerable<Until> LoadRows(Func<bool> mayContinue)
    {
        // Spare keys get it past many dropped documents in few fetches.
        for (var spare = 0; Missing > 0 && !_cursor.IsAtEnd; spare = Math.Min((4 * spare) + 4, run.HitsPerPage))
        {
            if (!mayContinue())
                yield break;
            if (spare > 0)
                yield return run.NextTurn();
            run.KeepOnly(_rowBytes);
            var left = Math.Min(_cursor.Keys.Count - _cursor.Position, _keysPerLoad);
            foreach (var wait in left == 0 ? SelectWindow() : Load((int)Math.Min((long)Missing + spare, left)))
                yield return wait;
        }
    }

    // The work changes this object only after its last use of the budget, so it can be repeated.
    private IEnumerable<Until> Work(Fetch fetch, Action<Hits, Allowance> take) =>
        source.Get(fetch).Concat(run.Await(budget => take(source.Read(budget), new(budget))));

    private int NextWindow()
    {
        var (keys, first) = (_cursor.Keys, WindowOf(run));
        var wanted = Math.Min(_cursor.Total / WantedPasses, MaxWindowGrowth * first) / source.Groups;
        var fitting = keys.Count + (cursors.FreeBytes * keys.Count / keys.Bytes);
        return (int)Math.Max(first, Math.Min(wanted, fitting));
    }

    private IEnumerable<Until> SelectWindow() =>
        Work(new(FetchKind.KeysAfter, NextWindow(), _cursor.Keys[^1]), (hits, allowance) =>
        {
            var rows = hits.Items.ConvertAll(static hit => new Row([], []).Of(hit));
            _cursor = _cursor with { Keys = new(rows, hits.Total <= rows.Count, allowance), Position = 0 };
        });

    private IEnumerable<Until> Load(int count)
    {
        string[] keys = [.. Enumerable.Range(_cursor.Position, count).Select(position => _cursor.Keys[position])];
        return Work(new(FetchKind.Load, count, keys), (hits, allowance) => AddRows(keys, hits, allowance));
    }

    private void AddRows(string[] keys, Hits hits, Allowance allowance)
    {
        var loaded = hits.Items.ToDictionary(static hit => hit.Key, StringComparer.Ordinal);
        var (plan, rows, used) = (_cursor.Request.Plan, new List<Row>(), 0);
        // SORTBY and LIMIT have had their effect on the keys.
        List<RowStep> steps = [.. plan.Steps.OfType<RowStep>()];
        for (; used < keys.Length && rows.Count < Missing; used++)
        {
            if (!loaded.TryGetValue(keys[used], out var hit))
                continue;
            var row = plan.Input.RowOf(_cursor.Keys.Restore(_cursor.Position + used, hit), allowance);
            if (steps.TrueForAll(step => step.Pass(row, allowance)))
                rows.Add(row);
        }

        var bytesPerHit = hits.Items.Sum(HitFinder.SizeOf) / Math.Max(1, hits.Items.Count);
        var fitting = (long)run.HitsPerPage * HitFinder.ScannedBytesPerHit / Math.Max(1, bytesPerHit);
        _keysPerLoad = (int)Math.Clamp(fitting, 1, run.HitsPerPage);
        _rows.AddRange(rows);
        _rowBytes += rows.Sum(static row => row.Bytes);
        _cursor = _cursor with { Position = _cursor.Position + used };
    }
}
