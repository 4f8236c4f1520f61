using System.Buffers;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Values.Json;

/// <summary>A large stored document, which a command reads in place and changes by a patch.</summary>
internal sealed record JsonSource(ReadOnlyMemory<byte> Text, VersionStamp Version, JsonOutline Outline)
{
    /// <summary>Where a text lies in the document; -1 if it is not a part of it.</summary>
    public int OffsetOf(ReadOnlySpan<byte> part) => Text.Span.Overlaps(part, out var offset) ? offset : -1;

    /// <summary>The changes that were made to the document's root.</summary>
    /// <exception cref="JsonRefusedException">The result would be too long or too deep.</exception>
    public Patch PatchOf(JsonItem root, int maxBytes)
    {
        var difference = new Difference(this, maxBytes);
        difference.Write(root, depth: 0);
        difference.KeepFrom(Text.Length);
        return new(Version, Text.Length, difference.Splices);
    }

    /// <summary>Prints a value, except for the parts that still lie in the document.</summary>
    private sealed class Difference(JsonSource source, int maxBytes)
    {
        private readonly ArrayBufferWriter<byte> _added = new();
        private int _keptUpTo;
        private long _length;

        public List<Splice> Splices { get; } = [];

        public void Write(JsonItem item, int depth)
        {
            var text = item.Text.Span;
            if (item.Parts is { } parts)
            {
                WriteParts(parts, item.Kind == JsonKind.Object ? "{}"u8 : "[]"u8, depth);
            }
            else if (!item.Appended.IsEmpty)
            {
                Write(text[..^1]);
                Write(item.Appended.Span[1..]);
            }
            else
            {
                Write(text);
                if (source.OffsetOf(text) < 0)
                    CompactJson.CheckDepth(text, depth);
            }
        }

        public void KeepFrom(int offset)
        {
            if (!_added.WrittenSpan.SequenceEqual(source.Text.Span[_keptUpTo..offset]))
                Splices.Add(new(_keptUpTo, offset - _keptUpTo, _added.WrittenSpan.ToArray()));
            _added.ResetWrittenCount();
        }

        private void WriteParts(List<JsonItem> parts, ReadOnlySpan<byte> brackets, int depth)
        {
            CompactJson.CheckDepth(brackets, depth);
            Write(brackets[..1]);
            for (var i = 0; i < parts.Count; i++)
            {
                if (i > 0)
                    Write(","u8);
                if (!parts[i].Name.IsEmpty)
                {
                    Write(parts[i].Name.Span);
                    Write(":"u8);
                }
                Write(parts[i], depth + 1);
            }
            Write(brackets[1..]);
        }

        private void Write(ReadOnlySpan<byte> text)
        {
            if ((_length += text.Length) > maxBytes)
                throw JsonOutput.TooLong(maxBytes);
            var offset = source.OffsetOf(text);
            if (offset < _keptUpTo)
            {
                _added.Write(text);
                return;
            }
            KeepFrom(offset);
            _keptUpTo = offset + text.Length;
        }
    }
}
