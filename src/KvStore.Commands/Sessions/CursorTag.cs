using KvStore.Core;
using KvStore.Core.Slots;

namespace KvStore.Commands.Sessions;

/// <summary>
/// The cursors of scans. Only the process that made one understands the position, so a tag names that process, and the
/// next page is sent there. Any other begins the range or the collection again. A cursor stays below 2^53, for clients
/// that parse it as a double.
/// <code>
/// SCAN   tag 17 bits, position 30 bits, range 6 bits
/// HSCAN  tag 17 bits, position 36 bits
/// </code>
/// </summary>
internal static class CursorTag
{
    private const int Shift = 36;
    private const ulong Position = (1UL << Shift) - 1;
    private const ulong Tags = (1 << 17) - 1;

    public static int RangeOf(ulong cursor) => (int)(cursor % RangeSet.Ranges);

    /// <summary>False at a start, where any node can go on.</summary>
    public static bool IsTagged(ulong cursor) => cursor >> Shift != 0;

    public static bool IsFrom(ulong cursor, IncarnationId node) => cursor >> Shift == TagOf(node);

    public static ulong Add(ulong cursor, IncarnationId node) => cursor | (TagOf(node) << Shift);

    /// <summary>The cursor with its tag advanced in the cycle of all tags, if it has one.</summary>
    public static ulong Shifted(ulong cursor, long by)
    {
        if (by == 0 || !IsTagged(cursor))
            return cursor;
        var steps = (ulong)((by % (long)Tags) + (long)Tags);
        return (cursor & Position) | ((1 + (((cursor >> Shift) - 1 + steps) % Tags)) << Shift);
    }

    /// <summary>The cursor at which a node must go on: the same without its tag, or else the start.</summary>
    public static ulong Remove(ulong cursor, IncarnationId node, ulong start) =>
        IsFrom(cursor, node) ? cursor & Position : start;

    /// <summary>
    /// Reads a cursor as C's strtoul does, which Redis uses: nothing counts as 0, a sign is allowed, and -1 wraps
    /// around.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ulong cursor)
    {
        cursor = 0;
        if (text.IsEmpty)
            return true;
        var digits = text[0] is (byte)'-' or (byte)'+' ? text[1..] : text;
        if (digits.IsEmpty || digits.ContainsAnyExceptInRange((byte)'0', (byte)'9')
            || !ulong.TryParse(digits, out cursor))
            return false;
        if (text[0] == '-')
            cursor = unchecked(0 - cursor);
        return true;
    }

    private static ulong TagOf(IncarnationId node) => 1 + (node.Value % Tags);
}
