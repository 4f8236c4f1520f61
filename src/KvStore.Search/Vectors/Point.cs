using System.IO.Hashing;

namespace KvStore.Search.Vectors;

/// <summary>
/// A vector and the documents that have it. Equal vectors are one point, since in a graph they would use up each
/// other's links and trap searches.
/// </summary>
internal sealed class Point(byte[] blob, double squaredNorm)
{
    public const int None = -1;

    private int _id = None;
    private HashSet<int>? _otherIds;

    public static IEqualityComparer<Point> ByContent { get; } = EqualityComparer<Point>.Create(
        static (x, y) => x!.Blob.AsSpan().SequenceEqual(y!.Blob),
        static point =>
        {
            var hash = default(HashCode);
            hash.AddBytes(point.Blob);
            return hash.ToHashCode();
        });

    public byte[] Blob => blob;

    /// <summary>Computed only for the cosine.</summary>
    public double SquaredNorm => squaredNorm;

    /// <summary>Its number in the graph, if there is one.</summary>
    public int Node { get; set; }

    /// <summary>Its position among the unlinked points, or <see cref="None"/>.</summary>
    public int Place { get; set; } = None;

    /// <summary>True once its index has forgotten it. It may still be in the graph.</summary>
    public bool IsRemoved { get; set; }

    /// <summary>Identifies it in a saved graph. Only the linking thread asks for it.</summary>
    public ulong Digest => field != 0 ? field : field = XxHash3.HashToUInt64(blob);

    public bool IsUsed => _id != None || _otherIds is not null;

    public void Add(int id)
    {
        if (_id == None)
            _id = id;
        else
            (_otherIds ??= []).Add(id);
    }

    public void Remove(int id)
    {
        if (_id == id)
            _id = None;
        else if (_otherIds!.Remove(id) && _otherIds.Count == 0)
            _otherIds = null;
    }

    public bool HasAny(Func<int, bool> accepts) => (_id != None && accepts(_id)) || _otherIds?.Any(accepts) == true;

    public void CopyIds(HashSet<int> target, Func<int, bool> accepts)
    {
        if (_id != None && accepts(_id))
            target.Add(_id);
        if (_otherIds is not null)
            target.UnionWith(_otherIds.Where(accepts));
    }
}
