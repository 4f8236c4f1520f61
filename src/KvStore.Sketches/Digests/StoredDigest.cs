using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.Digests;

/// <summary>
/// The figures of a digest. <c>Merged</c> centroids are followed by <c>Unmerged</c> values. <c>Generation</c> names the
/// base that they describe.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct DigestHeader(
    long Compression, long Merged = 0, long Unmerged = 0, long MergedWeight = 0, long UnmergedWeight = 0,
    long Compressions = 0, long Generation = 0) : ISketchHeader
{
    public const int MaxNodes = 7 * MaxCompression;

    /// <summary>A read sorts all nodes, and a merge of the buffer may rewrite them all: 10 MB at most.</summary>
    private const int MaxCompression = 100_000;

    /// <summary>Redis's number of nodes, so that the buffer is merged at the same points.</summary>
    public long Capacity => (6 * Compression) + 10;

    public long Nodes => Merged + Unmerged;

    public long Weight => MergedWeight + UnmergedWeight;

    /// <summary>The number of values that can be added before the buffer is merged.</summary>
    public long Room => Capacity - 1 - Nodes;

    public bool IsValid => Compression is > 0 and <= MaxCompression && Merged is >= 0 and <= MaxNodes
        && Unmerged >= 0 && Unmerged <= MaxNodes - Merged && (MergedWeight | UnmergedWeight | Weight) >= 0;
}

/// <summary>A value that was added to the base of a generation.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Addition(double Value, long Generation);

/// <summary>
/// The members of a t-digest, for the time of one command. An addition appends to the last block. Merging the buffer
/// moves all nodes into the base, and begins a generation. The base is one member, so a partition cannot mix two, and
/// only the additions of its generation count. Whichever side's members win, each earlier value counts once.
/// <code>
/// base = generation:8 { mean:8 weight:8 }     the item 0
/// cell = value:8 generation:8                 at the position of its node
/// </code>
/// </summary>
internal sealed class StoredDigest
{
    public const byte Kind = 6;
    public const long BaseId = 0;
    public const long FirstGeneration = 1;

    /// <summary>A node is sorted in its own digest, and again in the one that it is merged into.</summary>
    private const int StepsPerMergedNode = 2;

    private readonly SketchMembers _members;
    private readonly CellArray<Addition> _additions;
    private readonly DigestHeader _stored;
    private readonly long _generation;

    /// <summary>Opens the key at an argument, which may not exist.</summary>
    public StoredDigest(ref readonly CommandContext context, int at)
        : this(new SketchMembers(context.Keyspace, context[at], Kind))
    {
    }

    public StoredDigest(SketchMembers members)
    {
        _members = members;
        _additions = new(_members, Part.Cells);
        _stored = _members.Header<DigestHeader>() ?? default;
        // A deletion on the other side of a partition can leave additions without a base.
        _generation = Base is { IsEmpty: false } bytes ? MemoryMarshal.Read<long>(bytes) : _stored.Generation;
        Header = IsHeaderCurrent || !Exists ? _stored : Load().Header;
    }

    public DigestHeader Header { get; }

    public bool Exists => _stored.IsValid;

    private ReadOnlySpan<byte> Base => _members.TryRead(Part.Items, BaseId, out var bytes) ? bytes : default;

    // False if the header and the base are from two sides of a partition.
    private bool IsHeaderCurrent => _stored.Generation == _generation && !Base.IsEmpty;

    public static bool IsValidBase(ReadOnlySpan<byte> bytes) =>
        Math.DivRem(bytes.Length - sizeof(long), Unsafe.SizeOf<Centroid>()) is (<= DigestHeader.MaxNodes, 0);

    public static byte[] BaseOf(Digest digest, long generation) =>
        [.. SketchMembers.BytesOf(generation), .. MemoryMarshal.AsBytes(digest.Nodes)];

    public Digest Load()
    {
        List<Centroid> nodes = [.. Base.IsEmpty ? [] : MemoryMarshal.Cast<byte, Centroid>(Base[sizeof(long)..])];
        var cells = new Addition[IsHeaderCurrent ? _stored.Nodes : _stored.Capacity];
        _additions.Read(0, cells);
        foreach (var cell in cells)
        {
            // An unwritten cell has generation 0, and no base has.
            if (cell.Generation == _generation && cell.Generation != 0)
                nodes.Add(new(cell.Value, Weight: 1));
        }
        return new(_stored, CollectionsMarshal.AsSpan(nodes));
    }

    /// <summary>Adds values, and writes the change. False if the total weight would overflow.</summary>
    public bool TryAdd(double[] values)
    {
        if (values.Length > long.MaxValue - Header.Weight)
            return false;
        if (values.Length > Header.Room || !IsHeaderCurrent)
        {
            _members.Spend(values.Length);
            var digest = Load();
            if (!Array.TrueForAll(values, value => digest.TryAdd(new(value, Weight: 1))))
                return false;
            Replace(digest);
            return true;
        }
        _additions.Write(Header.Nodes, Array.ConvertAll(values, value => new Addition(value, _generation)));
        _members.Save(Header with
        {
            Unmerged = Header.Unmerged + values.Length,
            UnmergedWeight = Header.UnmergedWeight + values.Length,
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
        var generation = _generation is >= 0 and < long.MaxValue ? _generation + 1 : FirstGeneration;
        // This includes the blocks that a partition left without a header.
        foreach (var id in _members.StoredIds(Part.Cells))
            _members.Change(Part.Cells, id, value: null);
        _members.Change(Part.Items, BaseId, BaseOf(digest, generation));
        _members.Save(digest.Header with { Generation = generation });
    }
}
