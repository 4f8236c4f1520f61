using System.Runtime.InteropServices;

namespace KvStore.Commands.Values.Json;

/// <summary>A position in <see cref="CompactJson"/>, with the state that a scan needs to continue there.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct JsonCursor(int at, int depth)
{
    public int At = at;

    /// <summary>The number of open brackets.</summary>
    public int Depth = depth;

    /// <summary>By how many bytes the escapes that it has passed are longer than their characters.</summary>
    public int EscapeBytes;

    private bool _isInString;
    private bool _isInEscape;

    /// <summary>The quoted name that a child begins with; empty for an element of an array.</summary>
    public static ReadOnlySpan<byte> NameAt(ReadOnlySpan<byte> child)
    {
        if (child[0] != '"')
            return default;
        var end = 1;
        while (child[end += child[end..].IndexOfAny((byte)'"', (byte)'\\')] != '"')
            end += 2;
        return child[(end + 1)..] is [(byte)':', ..] ? child[..(end + 1)] : default;
    }

    /// <summary>Moves past the next comma or closing bracket at a depth. False at the end of the text.</summary>
    public bool Next(ReadOnlySpan<byte> text, int depth)
    {
        var (offset, open, isFound) = (_isInString ? SkipString(text, At) : At, Depth, false);
        while (!isFound && offset < text.Length)
        {
            var next = (char)text[offset++];
            if (next == '"')
                offset = SkipString(text, offset);
            else if (next == ',')
                isFound = open == depth;
            else if (next is '[' or '{')
                open++;
            else if (next is ']' or '}')
                isFound = open-- == depth;
        }
        (At, Depth) = (offset, open);
        return isFound;
    }

    private int SkipString(ReadOnlySpan<byte> text, int offset)
    {
        for (_isInString = true; _isInString && offset < text.Length;)
        {
            if (_isInEscape)
            {
                // Only control characters have the long form.
                EscapeBytes += text[offset++] == 'u' ? "u0000".Length : 1;
                _isInEscape = false;
            }
            var plain = text[offset..].IndexOfAny((byte)'"', (byte)'\\');
            if (plain < 0)
                return text.Length;
            _isInString = _isInEscape = text[offset + plain] != '"';
            offset += plain + 1;
        }
        return offset;
    }
}
