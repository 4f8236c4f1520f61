using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Documents;

namespace KvStore.Commands.Values.Json;

/// <summary>
/// A skip index over a <see cref="CompactJson"/> document. The text is cut into blocks, and a search skips those whose
/// summaries show that they lack its target. A block is summarized when a search first passes it after a change.
/// </summary>
/// <param name="blockBytes">A search scans about two blocks, and tests the summaries of the others.</param>
internal sealed class JsonOutline(int blockBytes = 1024) : IDocumentIndex
{
    private readonly List<Block> _blocks = [default];

    /// <summary>A value of at least this length is worth searching instead of parsing.</summary>
    public int LargeBytes => blockBytes / 4;

    /// <summary>Finds a comma between the children of an array or object, or else its closing bracket.</summary>
    /// <param name="text">The document.</param>
    /// <param name="from">The start of a child.</param>
    /// <param name="commas">Which comma to stop at, from 1.</param>
    /// <param name="name">If not empty, also stops at the comma before this quoted name.</param>
    /// <returns>Its offset, and the number of children before it.</returns>
    public (int At, int Children) Seek(
        ReadOnlySpan<byte> text, JsonCursor from, int commas, scoped ReadOnlySpan<byte> name = default)
    {
        var (depth, passed, hash) = (from.Depth, 0, HashOf(name));
        for (var i = IndexOf(text, from.At); ; from = _blocks[i].Start)
        {
            for (var end = EndOf(i, text); from.Next(text[..end], depth);)
            {
                if (++passed == commas || from.Depth < depth || (!name.IsEmpty && text[from.At..].StartsWith(name)))
                    return (from.At - 1, passed);
            }
            while (true)
            {
                ref var block = ref Summary(text, ++i);
                if (block.Depth > depth)
                    continue;
                if (block.Depth < depth || passed + block.Commas >= commas
                    || (!name.IsEmpty && block.Names.AsSpan().Contains(hash)))
                    break;
                passed += block.Commas;
            }
        }
    }

    /// <summary>By how many bytes the escapes between a string's quotes are longer than their characters.</summary>
    public int EscapeBytes(ReadOnlySpan<byte> text, int start, int end)
    {
        var (cursor, index) = (new JsonCursor(start, depth: 0), IndexOf(text, start));
        cursor.Next(text[..Math.Min(EndOf(index, text), end)], depth: -1);
        var bytes = cursor.EscapeBytes;
        if (cursor.At == end)
            return bytes;
        while (Summary(text, ++index).EscapeBytes is var more && EndOf(index, text) <= end)
            bytes += more;
        cursor = _blocks[index].Start;
        cursor.Next(text[..end], depth: -1);
        return bytes + cursor.EscapeBytes;
    }

    public void OnPatched(Patch patch)
    {
        var blocks = CollectionsMarshal.AsSpan(_blocks);
        var (kept, next, shift) = (1, 1, 0);
        for (var i = 0; i <= patch.Splices.Count; i++)
        {
            var offset = i < patch.Splices.Count ? patch.Splices[i].Offset : int.MaxValue;
            for (; next < blocks.Length && blocks[next].Start.At < offset; next++, kept++)
            {
                if (kept != next)
                    blocks[kept] = blocks[next];
                blocks[kept].Start.At += shift;
            }
            if (i == patch.Splices.Count)
                break;
            // The block before the splice takes over those within it, and the next one if it would be too short.
            blocks[kept - 1].Names = null;
            shift += patch.Splices[i].Growth;
            var end = Math.Max(patch.Splices[i].End, blocks[kept - 1].Start.At + LargeBytes - shift);
            while (next < blocks.Length && blocks[next].Start.At <= end)
                next++;
        }
        CollectionsMarshal.SetCount(_blocks, kept);
    }

    private static ushort HashOf(ReadOnlySpan<byte> name) => (ushort)ByteHash.Of(name, seed: 0);

    private int EndOf(int index, ReadOnlySpan<byte> text) =>
        index + 1 < _blocks.Count ? _blocks[index + 1].Start.At : text.Length;

    private int IndexOf(ReadOnlySpan<byte> text, int offset)
    {
        var low = 0;
        for (var high = _blocks.Count - 1; low < high;)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _blocks[middle].Start.At <= offset ? (middle, high) : (low, middle - 1);
        }
        for (; ; low++)
        {
            if (EndOf(low, text) - _blocks[low].Start.At > 2 * blockBytes)
                Summary(text, low);
            if (EndOf(low, text) > offset)
                return low;
        }
    }

    private ref Block Summary(ReadOnlySpan<byte> text, int index)
    {
        ref var block = ref CollectionsMarshal.AsSpan(_blocks)[index];
        return ref block.Names is null ? ref Summarize(text, index) : ref block;
    }

    private ref Block Summarize(ReadOnlySpan<byte> text, int index)
    {
        var (cursor, end) = (_blocks[index].Start, EndOf(index, text));
        var block = new Block { Start = cursor, Depth = cursor.Depth };
        var part = text[..(end - cursor.At > blockBytes * 3 / 2 ? cursor.At + blockBytes : end)];
        Span<ushort> names = stackalloc ushort[blockBytes];
        var count = 0;
        while (cursor.Next(part, block.Depth))
        {
            if (cursor.Depth < block.Depth)
            {
                (block.Depth, block.Commas, count) = (cursor.Depth, 0, 0);
                continue;
            }
            block.Commas++;
            if (JsonCursor.NameAt(text[cursor.At..]) is { IsEmpty: false } name)
                names[count++] = HashOf(name);
        }
        _blocks[index] = block with { Names = names[..count].ToArray(), EscapeBytes = cursor.EscapeBytes };
        if (cursor.At < end)
            _blocks.Insert(index + 1, new() { Start = cursor with { EscapeBytes = 0 } });
        return ref CollectionsMarshal.AsSpan(_blocks)[index];
    }

    private struct Block
    {
        public JsonCursor Start;

        /// <summary>The least depth within it.</summary>
        public int Depth;

        /// <summary>The commas at that depth.</summary>
        public int Commas;

        /// <summary>The hashes of the names after those commas; null if there is no summary.</summary>
        public ushort[]? Names;

        public int EscapeBytes;
    }
}
