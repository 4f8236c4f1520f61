using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// INCREX. It replies with the value and the increment that was applied. A sum outside the bounds changes nothing, or
/// becomes the bound with SATURATE.
/// </summary>
internal static class BoundedIncrementCommand
{
    public static void Run(ref CommandContext context)
    {
        var options = default(IncrementOptions);
        if (!options.TryRead(ref context))
            return;
        _ = options.ByFloat is { } by ? TryAddFloat(ref context, options, by) : TryAddInteger(ref context, options);
    }

    private static bool TryAddInteger(ref CommandContext context, IncrementOptions options)
    {
        var (lower, upper, value) = (long.MinValue, long.MaxValue, 0L);
        if (options.LowerAt > 0 && !AsciiInteger.TryParse(context[options.LowerAt], out lower))
            return context.Refuse("ERR LBOUND is not an integer or out of range"u8);
        if (options.UpperAt > 0 && !AsciiInteger.TryParse(context[options.UpperAt], out upper))
            return context.Refuse("ERR UBOUND is not an integer or out of range"u8);
        if (!options.TryResolve(ref context, lower <= upper))
            return false;
        var exists = context.Keyspace.TryGet(context[1], out var entry);
        if (exists && !AsciiInteger.TryParse(entry.Head(AsciiInteger.MaxLength + 1), out value))
            return context.Refuse(Errors.NotAnInteger);

        var sum = (Int128)value + (options.ByInteger ?? 1);
        var (bounded, applied) = (Int128.Clamp(sum, lower, upper), Int128.Zero);
        if (bounded == sum || options.Saturates)
        {
            (value, applied) = ((long)bounded, bounded - value);
            if (applied < long.MinValue || applied > long.MaxValue)
                return context.Refuse("ERR applied increment would overflow"u8);
            Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
            options.Write(ref context, digits[..AsciiInteger.Write(digits, value)], exists ? entry.ExpiresAtMs : 0);
        }
        context.Reply.Array(2);
        context.Reply.Integer(value);
        context.Reply.Integer((long)applied);
        return true;
    }

    private static bool TryAddFloat(ref CommandContext context, IncrementOptions options, ExtendedFloat by)
    {
        ExtendedFloat lower = ExtendedFloat.Max.Negated, upper = ExtendedFloat.Max, value = default, applied = default;
        if (options.LowerAt > 0 && !ExtendedFloat.TryParse(context[options.LowerAt], out lower))
            return context.Refuse("ERR LBOUND is not a valid float"u8);
        if (options.UpperAt > 0 && !ExtendedFloat.TryParse(context[options.UpperAt], out upper))
            return context.Refuse("ERR UBOUND is not a valid float"u8);
        if (!options.TryResolve(ref context, !upper.IsBelow(lower)))
            return false;
        var exists = context.Keyspace.TryGet(context[1], out var entry);
        if (exists && !ExtendedFloat.TryParse(entry.Head(ExtendedFloat.MaxTextBytes + 1), out value))
            return context.Refuse(Errors.NotAFloat);
        if (!value.IsFinite)
            return context.Refuse("ERR value cannot be Infinity"u8);

        ExtendedFloat? exceeded = !ExtendedFloat.TryAdd(value, by, out var sum) ? (by.IsBelow(default) ? lower : upper)
            : sum.IsBelow(lower) ? lower
            : upper.IsBelow(sum) ? upper
            : null;
        if (exceeded is null || options.Saturates)
        {
            if (!ExtendedFloat.TryAdd(exceeded ?? sum, value.Negated, out applied))
                return context.Refuse("ERR applied increment would be Infinity"u8);
            value = exceeded ?? sum;
            options.Write(ref context, value.Print(), exists ? entry.ExpiresAtMs : 0);
        }
        context.Reply.Array(2);
        context.Reply.Double(value.Print());
        context.Reply.Double(applied.Print());
        return true;
    }
}
