using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Strings;

/// <summary>The commands on a part of a value: GETRANGE, which was once called SUBSTR, SETRANGE and APPEND.</summary>
internal static class RangeCommands
{
    public static void GetRange(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var first) || !context.TryInteger(3, out var last))
            return;
        context.Keyspace.TryGet(context[1], out var value);
        var range = IndexRange.Resolve(first, last, value.Length);
        if (range.IsEmpty)
            context.Reply.Bulk(""u8);
        else
            context.Reply.Bulk(value, (int)range.First, (int)(range.Last - range.First) + 1);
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
        context.Keyspace.TryGet(context[1], out var entry);
        var part = context[3];
        if (part.IsEmpty)
            context.Reply.Integer(entry.Length);
        else
            Write(ref context, entry, offset, part);
    }

    public static void Append(ref CommandContext context)
    {
        context.Keyspace.TryGet(context[1], out var entry);
        Write(ref context, entry, entry.Length, context[2]);
    }

    /// <summary>
    /// Gives the key a value that has a part at an offset, zeros before it where the old value was shorter.
    /// </summary>
    private static void Write(ref CommandContext context, scoped StoredString old, long offset, ReadOnlySpan<byte> part)
    {
        if (offset > context.Limits.MaxStringBytes - part.Length)
        {
            context.ExceedLimit(Errors.StringTooLong);
            return;
        }
        using var edit = new StringEdit(context.Keyspace, context[1], old, (int)offset + part.Length);
        edit.Write((int)offset, part);
        edit.Commit();
        context.Reply.Integer(edit.Length);
    }
}
