using KvStore.Commands.Execution;
using KvStore.Commands.Values;

namespace KvStore.Commands.Families.Strings;

/// <summary>The commands on a part of a value: GETRANGE, which was once called SUBSTR, SETRANGE and APPEND.</summary>
internal static class RangeCommands
{
    public static void GetRange(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var first) || !context.TryInteger(3, out var last))
            return;
        var value = context.Keyspace.TryGet(context[1], out var entry) ? entry.Value : [];
        var range = IndexRange.Resolve(first, last, value.Length);
        context.Reply.Bulk(range.IsEmpty ? [] : value[(int)range.First..((int)range.Last + 1)]);
    }

    public static void SetRange(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var offset))
            return;
        if (offset < 0)
        {
            context.Reply.Error("ERR offset is out of range"u8);
            return;
        }
        if (!context.Keyspace.TryGet(context[1], out var entry))
            entry = default;
        var part = context[3];
        if (part.IsEmpty)
            context.Reply.Integer(entry.Value.Length);
        else
            Write(ref context, entry.Value, offset, part, entry.ExpiresAtMs);
    }

    public static void Append(ref CommandContext context)
    {
        var found = context.Keyspace.TryGet(context[1], out var entry);
        if (!found)
            entry = default;
        var part = context[2];
        if (found && part.IsEmpty)
            context.Reply.Integer(entry.Value.Length);
        else
            Write(ref context, entry.Value, entry.Value.Length, part, entry.ExpiresAtMs);
    }

    /// <summary>
    /// Gives the key a value that has a part at an offset, zeros before it where the old value was shorter.
    /// </summary>
    private static void Write(
        ref CommandContext context, ReadOnlySpan<byte> old, long offset, ReadOnlySpan<byte> part, long expiresAtMs)
    {
        if (offset > context.Limits.MaxValueBytes - part.Length)
        {
            context.ExceedLimit(Errors.StringTooLong);
            return;
        }
        using var value = new ValueCopy(old, (int)offset + part.Length);
        part.CopyTo(value.Bytes[(int)offset..]);
        context.Keyspace.Set(context[1], value.Bytes, expiresAtMs);
        context.Reply.Integer(value.Bytes.Length);
    }
}
