using KvStore.Commands.Execution;

namespace KvStore.Commands.Families.Keys;

/// <summary>The cursor of SCAN and its like, as clients send it back.</summary>
internal static class ScanCursor
{
    /// <summary>Reads an argument as a cursor, or answers Redis's error and returns false.</summary>
    public static bool TryRead(ref CommandContext context, int index, out ulong cursor)
    {
        if (TryParse(context[index], out cursor))
            return true;
        context.Reply.Error(Errors.InvalidCursor);
        return false;
    }

    /// <summary>
    /// Reads a cursor as C's strtoul does, which Redis uses: nothing counts as 0, a sign is allowed, and -1 wraps
    /// around.
    /// </summary>
    private static bool TryParse(ReadOnlySpan<byte> text, out ulong cursor)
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
}
