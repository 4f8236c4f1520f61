using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// INCR and its kin: the value is a decimal number, an absent one counts as 0, and its time to live stays.
/// </summary>
internal static class CounterCommands
{
    public static void Increment(ref CommandContext context) => Add(ref context, 1);

    public static void Decrement(ref CommandContext context) => Add(ref context, -1);

    public static void IncrementBy(ref CommandContext context)
    {
        if (context.TryInteger(2, out var delta))
            Add(ref context, delta);
    }

    public static void DecrementBy(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var delta))
            return;
        if (delta == long.MinValue)
            context.Reply.Error("ERR decrement would overflow"u8);
        else
            Add(ref context, -delta);
    }

    public static void IncrementByFloat(ref CommandContext context)
    {
        var found = context.Keyspace.TryGet(context[1], out var entry);
        if (!found)
            entry = default;
        var value = default(ExtendedFloat);
        if ((found && !ExtendedFloat.TryParse(entry.Head(ExtendedFloat.MaxTextBytes + 1), out value))
            || !ExtendedFloat.TryParse(context[2], out var delta))
        {
            context.Reply.Error(Errors.NotAFloat);
            return;
        }
        if (!ExtendedFloat.TryAdd(value, delta, out var sum))
        {
            context.Reply.Error("ERR increment would produce NaN or Infinity"u8);
            return;
        }
        var printed = sum.Print();
        context.Keyspace.Set(context[1], printed, entry.ExpiresAtMs);
        context.Reply.Bulk(printed);
    }

    private static void Add(ref CommandContext context, long delta)
    {
        var value = 0L;
        if (!context.Keyspace.TryGet(context[1], out var entry))
        {
            entry = default;
        }
        else if (!AsciiInteger.TryParse(entry.Head(AsciiInteger.MaxLength + 1), out value))
        {
            context.Reply.Error(Errors.NotAnInteger);
            return;
        }
        if (!context.TryAdd(value, delta, out var sum))
            return;
        Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
        var length = AsciiInteger.Write(digits, sum);
        context.Keyspace.Set(context[1], digits[..length], entry.ExpiresAtMs);
        context.Reply.Integer(sum);
    }
}
