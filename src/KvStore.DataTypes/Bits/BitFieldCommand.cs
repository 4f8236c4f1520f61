using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Bits;

/// <summary>
/// BITFIELD: numbers of any width among the bits of a value.
/// <code>
/// BITFIELD key { GET type offset | SET type offset value | INCRBY type offset increment | OVERFLOW WRAP | SAT | FAIL }
/// </code>
/// All operations are read before the first is executed, and the value is written once.
/// </summary>
internal static class BitFieldCommand
{
    private enum Kind
    {
        Get,
        Set,
        Increment,
    }

    public static void Execute(ref CommandContext context) => Execute(ref context, isReadOnly: false);

    public static void ExecuteReadOnly(ref CommandContext context) => Execute(ref context, isReadOnly: true);

    /// <summary>A call only reads if it has nothing but whole GET and OVERFLOW operations.</summary>
    public static KeyUse UseOfKey(RequestArguments call)
    {
        var at = 2;
        while (call.Has(at, "GET"u8) || call.Has(at, "OVERFLOW"u8))
            at += call.Has(at, "GET"u8) ? 3 : 2;
        return at == call.Count ? KeyUse.Reads : KeyUse.ReadsAndChanges;
    }

    private static void Execute(ref CommandContext context, bool isReadOnly)
    {
        var operations = new List<Operation>();
        if (!TryRead(ref context, operations))
            return;
        // The length that the operations which write need.
        var length = 0L;
        foreach (var operation in operations)
        {
            if (operation.Kind != Kind.Get)
                length = Math.Max(length, ((operation.Offset + operation.Type.Bits - 1) >> 3) + 1);
        }
        if (length > 0 && isReadOnly)
        {
            context.Reply.Error("ERR BITFIELD_RO only supports the GET subcommand"u8);
            return;
        }
        context.Keyspace.TryGet(context[1], out var entry);
        if (length > context.Limits.MaxStringBytes)
        {
            context.ExceedLimit(Errors.StringTooLong);
            return;
        }
        context.Reply.Array(operations.Count);
        if (length == 0)
        {
            Span<byte> window = stackalloc byte[BitInteger.WindowBytes];
            foreach (var operation in operations)
            {
                entry.CopyTo((int)(operation.Offset >> 3), window);
                context.Reply.Integer(operation.Type.Read(window, operation.Offset & 7));
            }
            return;
        }
        // Each operation may change another chunk.
        context.Keyspace.Account.Charge(Math.Min(length, (long)operations.Count * Chunks.Bytes));
        using var edit = new StringEdit(context.Keyspace, context[1], entry, (int)length);
        var isChanged = edit.Length > entry.Length;
        foreach (var operation in operations)
            isChanged |= Execute(context.Reply, operation, edit);
        if (isChanged)
            edit.Commit();
    }

    // True if it has changed the value.
    private static bool Execute(ReplyWriter reply, Operation operation, in StringEdit edit)
    {
        var (at, offset) = ((int)(operation.Offset >> 3), operation.Offset & 7);
        // A GET may reach beyond the end.
        Span<byte> value = stackalloc byte[Math.Clamp(edit.Length - at, 0, operation.Type.BytesAt(offset))];
        edit.Read(at, value);
        var old = operation.Type.Read(value, offset);
        if (operation.Kind == Kind.Get)
        {
            reply.Integer(old);
            return false;
        }
        // What is set to an unsigned number is taken for one, so that -1 is too large for it, and not too small.
        var wanted = operation.Kind == Kind.Increment ? (Int128)old + operation.Argument
            : operation.Type.IsSigned ? operation.Argument
            : (ulong)operation.Argument;
        if (!operation.Type.TryFit(wanted, operation.Overflow, out var number))
        {
            reply.Null();
            return false;
        }
        reply.Integer(operation.Kind == Kind.Set ? old : number);
        if (number == old)
            return false;
        operation.Type.Write(value, offset, number);
        edit.Write(at, value);
        return true;
    }

    private static bool TryRead(ref CommandContext context, List<Operation> operations)
    {
        var overflow = Overflow.Wrap;
        for (var i = 2; i < context.Count;)
        {
            var left = context.Count - i - 1;
            if (context.Is(i, "OVERFLOW"u8) && left >= 1)
            {
                if (!TryOverflow(ref context, i + 1, out overflow))
                    return false;
                i += 2;
                continue;
            }
            var kind = context.Is(i, "SET"u8) ? Kind.Set : context.Is(i, "INCRBY"u8) ? Kind.Increment : Kind.Get;
            var arguments = kind == Kind.Get ? 2 : 3;
            if (left < arguments || (kind == Kind.Get && !context.Is(i, "GET"u8)))
            {
                context.Reply.Error(Errors.Syntax);
                return false;
            }
            var argument = 0L;
            if (!TryType(ref context, i + 1, out var type)
                || !BitOffset.TryRead(ref context, i + 2, out var offset, type.Bits)
                || (kind != Kind.Get && !context.TryInteger(i + 3, out argument)))
                return false;
            operations.Add(new Operation(kind, type, offset, argument, overflow));
            i += 1 + arguments;
        }
        return true;
    }

    private static bool TryOverflow(ref CommandContext context, int index, out Overflow overflow)
    {
        overflow = context.Is(index, "SAT"u8) ? Overflow.Saturate
            : context.Is(index, "FAIL"u8) ? Overflow.Fail
            : Overflow.Wrap;
        if (overflow != Overflow.Wrap || context.Is(index, "WRAP"u8))
            return true;
        context.Reply.Error("ERR Invalid OVERFLOW type specified"u8);
        return false;
    }

    private static bool TryType(ref CommandContext context, int index, out BitInteger type)
    {
        var text = context[index];
        type = default;
        if (text.Length > 1 && text[0] is (byte)'i' or (byte)'u' && AsciiInteger.TryParse(text[1..], out var bits))
        {
            type = new BitInteger(text[0] == 'i', (int)Math.Clamp(bits, 0, byte.MaxValue));
            if (type.Bits > 0 && type.Bits <= (type.IsSigned ? 64 : 63))
                return true;
        }
        context.Reply.Error(
            "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."u8);
        return false;
    }

    private readonly record struct Operation(Kind Kind, BitInteger Type, long Offset, long Argument, Overflow Overflow);
}
