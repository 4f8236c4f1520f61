using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.Digests;

/// <summary>The figures of a digest. <c>Merged</c> centroids are followed by <c>Unmerged</c> values.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct DigestHeader(
    long Compression, long Merged = 0, long Unmerged = 0, long MergedWeight = 0, long UnmergedWeight = 0,
    long Compressions = 0) : ISketchHeader
{
    /// <summary>A read sorts all nodes, and a merge of the buffer may rewrite them all: 10 MB at most.</summary>
    private const int MaxCompression = 100_000;

    private const int MaxNodes = 7 * MaxCompression;

    /// <summary>Redis's number of nodes, so that the buffer is merged at the same points.</summary>
    public long Capacity => (6 * Compression) + 10;

    public long Nodes => Merged + Unmerged;

    public long Weight => MergedWeight + UnmergedWeight;

    /// <summary>The number of values that can be added before the buffer is merged.</summary>
    public long Room => Capacity - 1 - Nodes;

    public bool IsValid => Compression is > 0 and <= MaxCompression && Merged is >= 0 and <= MaxNodes
        && Unmerged >= 0 && Unmerged <= MaxNodes - Merged && (MergedWeight | UnmergedWeight | Weight) >= 0;
}

/// <summary>
/// The members of a t-digest, for the time of one command. An addition appends to the last block. The blocks of
/// centroids before the buffer change only when it is merged.
/// </summary>
internal sealed class StoredDigest
{
    public const byte Kind = 6;

    /// <summary>A node is sorted in its own digest, and again in the one that it is merged into.</summary>
    private const int StepsPerMergedNode = 2;

    private readonly SketchMembers _members;
    private readonly CellArray<Centroid> _nodes;

    /// <summary>Opens the key at an argument, which may not exist.</summary>
    public StoredDigest(ref readonly CommandContext context, int at)
    {
        _members = new(context.Keyspace, context[at], Kind);
        _nodes = new(_members, Part.Cells);
        Header = _members.Header<DigestHeader>() ?? default;
    }

    public DigestHeader Header { get; }

    public bool Exists => Header.IsValid;

    public Digest Load()
    {
        var nodes = new Centroid[Header.Nodes];
        _nodes.Read(0, nodes);
        return new(Header, nodes);
    }

    /// <summary>Adds values, and writes the change. False if the total weight would overflow.</summary>
    public bool TryAdd(double[] values)
    {
        var added = Array.ConvertAll(values, static value => new Centroid(value, Weight: 1));
        if (added.Length > long.MaxValue - Header.Weight)
            return false;
        if (added.Length > Header.Room)
        {
            _members.Spend(added.Length);
            var digest = Load();
            if (!Array.TrueForAll(added, digest.TryAdd))
                return false;
            Replace(digest);
            return true;
        }
        _nodes.Write(Header.Nodes, added);
        _members.Save(Header with
        {
            Unmerged = Header.Unmerged + added.Length,
            UnmergedWeight = Header.UnmergedWeight + added.Length,
        });
        return true;
    }

    /// <summary>Becomes the union of digests. False if the total weight would overflow.</summary>
    public bool TryMerge(List<StoredDigest> sources, long compression)
    {
        _members.Spend(StepsPerMergedNode * sources.Sum(static source => source.Header.Nodes));
        var union = new Digest(compression);
        foreach (var source in sources)
        {
            // As in Redis, the union is compressed before each source.
            _members.Spend(union.Compress().Nodes.Length);
            foreach (var node in source.Load().Compress().Nodes)
            {
                if (!union.TryAdd(node))
                    return false;
            }
        }
        Replace(union.Compress());
        return true;
    }

    /// <summary>Creates or overwrites the digest.</summary>
    public void Replace(Digest digest)
    {
        var blocks = (digest.Nodes.Length + _nodes.PerBlock - 1) / _nodes.PerBlock;
        foreach (var id in _members.StoredIds(Part.Cells).Where(id => id >= blocks))
            _members.Change(Part.Cells, id, value: null);
        _nodes.Write(0, digest.Nodes);
        _nodes.Write(digest.Nodes.Length, new Centroid[(blocks * _nodes.PerBlock) - digest.Nodes.Length]);
        // This has overwritten or deleted every block, also those that a partition left without a header.
        _members.Save(digest.Header);
    }
}
