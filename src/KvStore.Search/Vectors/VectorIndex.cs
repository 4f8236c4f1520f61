using System.Collections;
using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>
/// The vectors of one field, by document id. Every search ends in an exact scan, for which an HNSW graph may narrow the
/// candidates. A document's distance is that of its nearest vector. Searches may run at once; a change runs alone.
/// Neither waits for the <see cref="Linker"/>: the points that it has yet to link are always candidates.
/// </summary>
internal sealed class VectorIndex
{
    /// <summary>Up to this many vectors, a scan is about as fast as a graph.</summary>
    public const int ScanSize = 256;

    // The objects around a blob, an entry of the set, and a document's reference to a point.
    private const int PointBytes = 88;
    private const int EntryBytes = 20;
    private const int UseBytes = 32;

    // A range query must first find its way into the radius.
    private const int RangeEf = 32;

    private readonly VectorOptions _options;
    private readonly VectorSpace _space;
    private readonly HashSet<Point> _points = new(Point.ByContent);
    private SparseArray<DocumentPoints> _documents = new();
    private int _documentCount;
    private long _uses;

    private VectorIndex(VectorOptions options)
    {
        (_options, _space) = (options, new VectorSpace(options));
        Linker = options.IsHnsw ? new(_space, options) : null;
    }

    /// <summary>Null for a FLAT field.</summary>
    public Linker? Linker { get; }

    /// <summary>Its memory once the linker has caught up, so only <see cref="Set"/> changes it.</summary>
    public long Bytes => ((long)_points.Count * (_options.BlobBytes + PointBytes + NodeBytes)) + (_uses * UseBytes)
        + ((long)_points.Capacity * EntryBytes) + _documents.Bytes;

    private int NodeBytes => Linker is { NeedsGraph: true } ? Graph.BytesPerNode(_options) : 0;

    public static VectorIndex Create(VectorOptions options) => new(options);

    /// <summary>Replaces a document's vectors. The blobs are kept, and must not change.</summary>
    public void Set(int id, byte[][] vectors)
    {
        var before = PointsOf(id);
        if (AreEqual(before, vectors))
            return;
        Point[] after = [.. vectors.Select(Intern).Distinct()];
        foreach (var point in before)
            point.Remove(id);
        foreach (var point in after)
            point.Add(id);
        foreach (var point in before.Where(static point => !point.IsUsed))
            Forget(point);
        _documents.Edit(id) = new(after);
        _documents.Trim(id);
        _uses += after.Length - before.Length;
        _documentCount += Math.Sign(after.Length) - Math.Sign(before.Length);
    }

    /// <summary>
    /// The nearest documents that are in <paramref name="among"/> and pass <paramref name="accepts"/>, in order. There
    /// are fewer than <paramref name="count"/> only if fewer match, and more if the last distance ties.
    /// </summary>
    public List<(int Id, double Distance)> Nearest(
        byte[] vector, int count, int ef, IReadOnlyList<int>? among, Func<int, bool>? accepts, Budget budget)
    {
        if (count <= 0)
            return [];
        var target = _space.PointAt(vector);
        var matches = Math.Min(among?.Count ?? int.MaxValue, _documentCount);
        Func<int, bool>? filter = null;
        // A document with several vectors may take several places, so a walk may have to be widened.
        for (long width = Math.Max(count, ef); IsWalkCheaper(width, matches); width *= 4)
        {
            filter ??= FilterOf(among, accepts, budget);
            if (Propose(new Walk(target, (int)width, budget), filter, matches) is not var (ids, walked))
                break;
            if (walked >= count)
                return Scan(target, ids, null, count, double.PositiveInfinity, budget);
        }
        return Scan(target, among, accepts, count, double.PositiveInfinity, budget);
    }

    /// <summary>The documents at a distance of at most <paramref name="radius"/>, in order.</summary>
    public List<(int Id, double Distance)> Within(byte[] vector, double radius, double epsilon, Budget budget)
    {
        var walk = new Walk(_space.PointAt(vector), Math.Max(RangeEf, _options.EfRuntime), budget)
        {
            Radius = double.MaxNumber(radius, radius + (Math.Abs(radius) * epsilon)),
        };
        var ids = IsWalkCheaper(walk.Ef, _documentCount)
            ? Propose(walk, FilterOf(null, null, budget), _documentCount)?.Ids
            : null;
        return Scan(walk.Target, ids, null, int.MaxValue, radius, budget);
    }

    private Point[] PointsOf(int id) => _documents[id].Points ?? [];

    private static bool AreEqual(Point[] points, byte[][] vectors) => points.Length == vectors.Length
        && points.Zip(vectors).All(static pair => pair.First.Blob.AsSpan().SequenceEqual(pair.Second));

    private Point Intern(byte[] vector)
    {
        var point = _space.PointAt(vector);
        if (!_points.Add(point) && _points.TryGetValue(point, out var known))
            return known;
        Linker?.Add(point);
        return point;
    }

    private void Forget(Point point)
    {
        _points.Remove(point);
        if (_points.Count < _points.Capacity / 4)
            _points.TrimExcess();
        Linker?.Remove(point);
    }

    // A walk computes about M / 2 distances for each point that it passes, and a filter makes it pass more of them.
    private bool IsWalkCheaper(long ef, int matches) => Linker is { NeedsGraph: true } && matches > 0
        && ef < _points.Count - (2L * Linker.Unlinked)
        && ScanSize + (_options.M / 2d * ef * _documentCount / matches) < VectorsOf(matches);

    private int VectorsOf(int documents) => (int)(_uses * documents / _documentCount);

    private Func<int, bool> FilterOf(IReadOnlyList<int>? among, Func<int, bool>? accepts, Budget budget)
    {
        BitArray? isAmong = null;
        if (among is not null)
        {
            budget.Spend(among.Count / 4);
            isAmong = new BitArray(_documents.End);
            foreach (var id in among.Where(id => id < _documents.End))
                isAmong[id] = true;
        }
        return id =>
        {
            budget.Spend();
            return isAmong?[id] != false && accepts?.Invoke(id) != false;
        };
    }

    // The matches may all be far from the target, so the walk is abandoned once it has cost about as much as a scan.
    private (HashSet<int> Ids, int Walked)? Propose(Walk walk, Func<int, bool> filter, int matches)
    {
        walk.Budget.Spend(Linker!.Unlinked);
        var (graph, unlinked) = Linker.View();
        if (graph?.Search(walk with { Accepts = filter, MaxVisits = VectorsOf(matches) / 2 }) is not { } points)
            return null;
        var ids = new HashSet<int>(points.Length);
        foreach (var point in points)
            point.CopyIds(ids, filter);
        var walked = ids.Count;
        foreach (var point in unlinked)
            point.CopyIds(ids, filter);
        return (ids, walked);
    }

    private List<(int Id, double Distance)> Scan(
        Point target, IEnumerable<int>? ids, Func<int, bool>? accepts, int count, double limit, Budget budget)
    {
        List<(int Id, double Distance)> hits = [];
        var trimAt = 2L * count;
        foreach (var id in ids ?? Enumerable.Range(0, _documents.End))
        {
            budget.Spend();
            var points = PointsOf(id);
            if (points.Length == 0 || accepts?.Invoke(id) == false)
                continue;
            budget.Spend((long)points.Length * _space.Steps);
            var distance = double.PositiveInfinity;
            foreach (var point in points)
                distance = Math.Min(distance, _space.Distance(target, point, limit));
            if (distance <= limit)
                hits.Add((id, distance));
            if (hits.Count < trimAt)
                continue;
            KeepNearest(hits, count, budget);
            (limit, trimAt) = (hits[^1].Distance, 2L * hits.Count);
        }
        KeepNearest(hits, count, budget);
        return hits;
    }

    private static void KeepNearest(List<(int Id, double Distance)> hits, int count, Budget budget)
    {
        budget.Spend((long)hits.Count * int.Log2(hits.Count) / 4);
        hits.Sort(static (x, y) => (x.Distance, x.Id).CompareTo((y.Distance, y.Id)));
        while (hits.Count > count && hits[^1].Distance > hits[count - 1].Distance)
            hits.RemoveAt(hits.Count - 1);
    }

    private readonly record struct DocumentPoints(Point[]? Points) : ISparseItem
    {
        public bool IsEmpty => Points is null or [];
    }
}
