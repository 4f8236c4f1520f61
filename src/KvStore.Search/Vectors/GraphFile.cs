using System.Globalization;
using System.IO.Hashing;
using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Vectors;

/// <summary>A node of a saved graph: its <see cref="Point.Digest"/>, and the nodes it links to in each layer.</summary>
internal readonly record struct SavedNode(ulong Digest, int[][] Layers);

/// <summary>
/// The format of a saved graph. Fixed numbers are little-endian, and the others LEB128. Nodes are numbered in their
/// order, and the checksum is the XXH3 of all that precedes it.
/// <code>
/// file  := "KVGRAPH\n" version:4 id:8 node* checksum:8
/// node  := digest:8 height layer{height}
/// layer := count target{count}
/// </code>
/// </summary>
internal static class GraphFile
{
    private const int Version = 1;
    private const int HeaderBytes = 20;
    private const int ChunkBytes = 32 * 1024;

    private static ReadOnlySpan<byte> Magic => "KVGRAPH\n"u8;

    /// <summary>Identifies a field's graph by all that its links depend on. FT.ALTER changes none of that.</summary>
    public static ulong IdOf(IndexSchema schema, Field field)
    {
        var v = field.Vector!;
        return XxHash3.HashToUInt64(Encoding.Latin1.GetBytes(string.Create(
            CultureInfo.InvariantCulture,
            $"{v.Type} {v.Dimensions} {v.Metric} {v.M} {v.EfConstruction} {field.Ordinal} {schema.Name}")));
    }

    public static void Write(Stream file, ulong id, IEnumerable<SavedNode> nodes)
    {
        var (chunk, checksum) = (new MemoryStream(), new XxHash3());
        using var to = new BinaryWriter(chunk);
        to.Write(Magic);
        to.Write(Version);
        to.Write(id);
        foreach (var (digest, layers) in nodes)
        {
            to.Write(digest);
            to.Write7BitEncodedInt(layers.Length);
            foreach (var targets in layers)
            {
                to.Write7BitEncodedInt(targets.Length);
                foreach (var target in targets)
                    to.Write7BitEncodedInt(target);
            }
            if (chunk.Length >= ChunkBytes)
                Flush();
        }
        Flush();
        to.Write(checksum.GetCurrentHashAsUInt64());
        Flush();

        void Flush()
        {
            checksum.Append(chunk.GetBuffer().AsSpan(0, (int)chunk.Length));
            chunk.WriteTo(file);
            chunk.SetLength(0);
        }
    }

    /// <summary>Reads a whole file. Every link of the result leads to another node that has the link's layer.</summary>
    /// <exception cref="InvalidDataException">It cannot be used; the message says why.</exception>
    public static SavedNode[] Read(Stream file, ulong id)
    {
        using var from = new BinaryReader(file, Encoding.Latin1, leaveOpen: true);
        var end = file.Length - sizeof(ulong);
        Require(end >= HeaderBytes && Magic.SequenceEqual(from.ReadBytes(Magic.Length)), "it is not a saved graph");
        var version = from.ReadInt32();
        Require(version == Version, $"it has format {version}, and this release reads format {Version}");
        Require(from.ReadUInt64() == id, "it belongs to another index");
        Require(ChecksumOf(file, end) == from.ReadUInt64(), "its checksum is wrong");
        List<SavedNode> nodes = [];
        try
        {
            for (file.Position = HeaderBytes; file.Position < end;)
                nodes.Add(ReadNode(from, end));
        }
        catch (Exception error) when (error is EndOfStreamException or FormatException)
        {
            throw new InvalidDataException("a node is incomplete", error);
        }
        CheckLinks(nodes);
        return [.. nodes];
    }

    private static ulong ChecksumOf(Stream file, long end)
    {
        var (buffer, checksum) = (new byte[ChunkBytes], new XxHash3());
        for (file.Position = 0; file.Position < end;)
        {
            var chunk = buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - file.Position));
            file.ReadExactly(chunk);
            checksum.Append(chunk);
        }
        return checksum.GetCurrentHashAsUInt64();
    }

    private static SavedNode ReadNode(BinaryReader from, long end)
    {
        var (digest, height) = (from.ReadUInt64(), from.Read7BitEncodedInt());
        Require(height is > 0 and <= Graph.MaxLayers, "a node has an invalid height");
        var layers = new int[height][];
        foreach (ref var targets in layers.AsSpan())
        {
            var count = from.Read7BitEncodedInt();
            Require(count >= 0 && count <= end - from.BaseStream.Position, "a node is incomplete");
            targets = new int[count];
            for (var i = 0; i < count; i++)
                targets[i] = from.Read7BitEncodedInt();
        }
        return new(digest, layers);
    }

    private static void CheckLinks(List<SavedNode> nodes)
    {
        var heights = nodes.ConvertAll(static node => (byte)node.Layers.Length);
        for (var node = 0; node < nodes.Count; node++)
        {
            for (var layer = 0; layer < heights[node]; layer++)
            {
                foreach (var to in nodes[node].Layers[layer])
                    Require(to != node && (uint)to < nodes.Count && layer < heights[to], "a link is invalid");
            }
        }
    }

    private static void Require(bool condition, string otherwise)
    {
        if (!condition)
            throw new InvalidDataException(otherwise);
    }
}
