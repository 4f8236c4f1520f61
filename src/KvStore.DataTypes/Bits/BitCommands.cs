using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views.Types;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Bits;

/// <summary>SETBIT and GETBIT; BITCOUNT and BITPOS, which look at a range.</summary>
internal static class BitCommands
{
    public static void SetBit(ref CommandContext context)
    {
        if (!BitOffset.TryRead(ref context, 2, out var offset))
            return;
        if (!AsciiInteger.TryParse(context[3], out var bit) || bit is not (0 or 1))
        {
            context.Reply.Error("ERR bit is not an integer or out of range"u8);
            return;
        }
        context.Keyspace.TryGet(context[1], out var entry);
        if (offset >> 3 >= context.Limits.MaxStringBytes)
        {
            context.ExceedLimit(Errors.StringTooLong);
            return;
        }
        var (at, mask) = ((int)(offset >> 3), BitString.MaskOf(offset));
        using var edit = new StringEdit(context.Keyspace, context[1], entry, at + 1);
        ref var changed = ref edit[at];
        var old = changed;
        changed = (byte)(bit == 1 ? old | mask : old & ~mask);
        if (changed != old || at >= entry.Length)
            edit.Commit();
        context.Reply.Integer((old & mask) != 0 ? 1 : 0);
    }

    public static void GetBit(ref CommandContext context)
    {
        if (!BitOffset.TryRead(ref context, 2, out var offset))
            return;
        context.Keyspace.TryGet(context[1], out var entry);
        context.Reply.Integer((BitString.ByteAt(entry, (int)(offset >> 3)) & BitString.MaskOf(offset)) != 0 ? 1 : 0);
    }

    /// <summary>
    /// <c>BITCOUNT key [start end [BYTE | BIT]]</c>. Of a key that is absent the arguments are not looked at.
    /// </summary>
    public static void Count(ref CommandContext context)
    {
        if (!context.Keyspace.TryGet(context[1], out var entry))
        {
            context.Reply.Integer(0);
            return;
        }
        var range = new IndexRange(0, (entry.Length * 8L) - 1);
        if (context.Count is 3 or > 5)
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        if (context.Count > 3)
        {
            if (!context.TryInteger(2, out var first) || !context.TryInteger(3, out var last))
                return;
            var isEmpty = first < 0 && last < 0 && first > last;
            var isBits = false;
            if (!isEmpty && context.Count == 5 && !TryUnit(ref context, 4, out isBits))
                return;
            range = Resolve(first, last, entry.Length, isBits, cutsFirst: false);
        }
        context.Reply.Integer(range.IsEmpty ? 0 : BitString.Count(entry, range.First, range.Last));
    }

    /// <summary><c>BITPOS key bit [start [end [BYTE | BIT]]]</c>. Without an end, zeros follow the value.</summary>
    public static void Position(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var bit))
            return;
        if (bit is not (0 or 1))
        {
            context.Reply.Error("ERR The bit argument must be 1 or 0."u8);
            return;
        }
        if (!context.Keyspace.TryGet(context[1], out var entry))
        {
            context.Reply.Integer(bit == 1 ? -1 : 0);
            return;
        }
        var first = 0L;
        var last = -1L;
        var isBits = false;
        if (context.Count > 6)
        {
            context.Reply.Error(Errors.Syntax);
            return;
        }
        if ((context.Count > 3 && !context.TryInteger(3, out first))
            || (context.Count > 5 && !TryUnit(ref context, 5, out isBits))
            || (context.Count > 4 && !context.TryInteger(4, out last)))
            return;
        var range = Resolve(first, last, entry.Length, isBits, cutsFirst: true);
        var found = range.IsEmpty ? -1 : BitString.Find(entry, bit == 1, range.First, range.Last);
        if (found < 0 && bit == 0 && !range.IsEmpty && context.Count < 5)
            found = entry.Length * 8L;
        context.Reply.Integer(found);
    }

    private static bool TryUnit(ref CommandContext context, int index, out bool isBits)
    {
        isBits = context.Is(index, "BIT"u8);
        if (isBits || context.Is(index, "BYTE"u8))
            return true;
        context.Reply.Error(Errors.Syntax);
        return false;
    }

    private static IndexRange Resolve(long first, long last, int length, bool isBits, bool cutsFirst)
    {
        if (isBits)
            return IndexRange.Resolve(first, last, length * 8L, cutsFirst);
        var bytes = IndexRange.Resolve(first, last, length, cutsFirst);
        return bytes.IsEmpty ? bytes : new IndexRange(bytes.First * 8, (bytes.Last * 8) + 7);
    }
}
