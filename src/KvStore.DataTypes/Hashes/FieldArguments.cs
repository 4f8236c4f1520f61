using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Hashes;

/// <summary>How a command gives or asks for the deadline of a field.</summary>
internal enum FieldTime
{
    Seconds,
    Milliseconds,
    AtSecond,
    AtMillisecond,
}

/// <summary>NX, XX, GT or LT, which are about a deadline; or FNX or FXX, which are about the fields.</summary>
internal enum FieldCondition
{
    None,
    Absent,
    Present,
    Later,
    Earlier,
}

/// <summary>
/// <c>FIELDS numfields field ...</c>, and the options before or after it. Each reader returns false after replying with
/// an error.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal struct FieldArguments
{
    /// <summary>The latest deadline that Redis accepts, in the year 4199.</summary>
    public const long MaxDeadlineMs = (1L << 46) - 1;

    /// <summary>The index of the first field.</summary>
    public int First { get; private set; }

    /// <summary>The index after the last field or value.</summary>
    public int End { get; private set; }

    public readonly int Count => End - First;

    public FieldCondition Condition { get; private set; }

    /// <summary>Unix milliseconds; 0 if no time is given.</summary>
    public long DeadlineMs { get; private set; }

    /// <summary>Whether PERSIST or KEEPTTL is given in place of a time.</summary>
    public bool HasKeyword { get; private set; }

    private static ReadOnlySpan<byte> NoKeyword =>
        "ERR Mandatory argument FIELDS is missing or not at the right position"u8;

    private static ReadOnlySpan<byte> WrongCount =>
        "ERR The `numfields` parameter must match the number of arguments"u8;

    /// <summary>Reads a command without options.</summary>
    public bool TryReadFields(ref CommandContext context)
    {
        (First, End) = (4, context.Count);
        if (!context.Is(2, "FIELDS"u8))
            return context.Refuse(NoKeyword);
        if (!AsciiInteger.TryParse(context[3], out var count) || count < 1)
            return context.Refuse("ERR Number of fields must be a positive integer"u8);
        return count == Count || context.Refuse(WrongCount);
    }

    /// <summary>
    /// Reads HEXPIRE or one of its three variants. It accepts the arguments of Redis 8, whose condition may be repeated
    /// or follow the fields, and has the errors of Redis 7.4.
    /// </summary>
    public bool TryReadExpire(ref CommandContext context, FieldTime time)
    {
        if (!TryReadTime(ref context, 2, time))
            return false;
        for (var i = 3; i < context.Count; i++)
        {
            if (ConditionAt(ref context, i) is not FieldCondition.None and var condition
                && (Condition == FieldCondition.None || Condition == condition))
            {
                Condition = condition;
                continue;
            }
            if (First != 0 || !context.Is(i, "FIELDS"u8) || CountAt(ref context, i + 1) is not (> 0 and var count)
                || count > context.Count - i - 2)
                return RefuseExpire(ref context);
            (First, End) = (i + 2, i + 2 + (int)count);
            i = End - 1;
        }
        return First != 0 || RefuseExpire(ref context);
    }

    /// <summary>Reads HSETEX or HGETEX.</summary>
    public bool TryReadOptions(ref CommandContext context, bool sets)
    {
        for (var i = 2; i < context.Count; i++)
        {
            FieldTime? time = context.Is(i, "EX"u8) ? FieldTime.Seconds
                : context.Is(i, "PX"u8) ? FieldTime.Milliseconds
                : context.Is(i, "EXAT"u8) ? FieldTime.AtSecond
                : context.Is(i, "PXAT"u8) ? FieldTime.AtMillisecond
                : null;
            if (time is not null || context.Is(i, sets ? "KEEPTTL"u8 : "PERSIST"u8))
            {
                var word = sets ? "KEEPTTL" : "PERSIST";
                if (DeadlineMs != 0 || HasKeyword)
                    return context.Refuse($"ERR Only one of EX, PX, EXAT, PXAT or {word} arguments can be specified");
                HasKeyword = time is null;
                if (time is { } unit && !TryReadTime(ref context, ++i, unit))
                    return false;
            }
            else if (sets && (context.Is(i, "FNX"u8) || context.Is(i, "FXX"u8)))
            {
                if (Condition != FieldCondition.None)
                    return context.Refuse("ERR Only one of FXX or FNX arguments can be specified"u8);
                Condition = context.Is(i, "FNX"u8) ? FieldCondition.Absent : FieldCondition.Present;
            }
            else if (!TryReadList(ref context, ref i, sets ? 2 : 1))
            {
                return false;
            }
        }
        return First != 0 || context.Refuse("ERR missing FIELDS argument"u8);
    }

    /// <summary>Whether the condition lets the new deadline replace this one; 0 for none.</summary>
    public readonly bool Replaces(long currentMs) => Condition switch
    {
        FieldCondition.Absent => currentMs == 0,
        FieldCondition.Present => currentMs != 0,
        FieldCondition.Later => currentMs != 0 && DeadlineMs > currentMs,
        FieldCondition.Earlier => currentMs == 0 || DeadlineMs < currentMs,
        _ => true,
    };

    private static FieldCondition ConditionAt(ref CommandContext context, int index) =>
        context.Is(index, "NX"u8) ? FieldCondition.Absent
        : context.Is(index, "XX"u8) ? FieldCondition.Present
        : context.Is(index, "GT"u8) ? FieldCondition.Later
        : context.Is(index, "LT"u8) ? FieldCondition.Earlier
        : FieldCondition.None;

    private static long CountAt(ref CommandContext context, int index) =>
        index < context.Count && AsciiInteger.TryParse(context[index], out var count) ? count : 0;

    private static bool RefuseExpire(ref CommandContext context)
    {
        var keyword = ConditionAt(ref context, 3) == FieldCondition.None ? 3 : 4;
        return context.Refuse(
            !context.Is(keyword, "FIELDS"u8) ? NoKeyword
            : CountAt(ref context, keyword + 1) < 1 ? "ERR Parameter `numFields` should be greater than 0"u8
            : WrongCount);
    }

    private bool TryReadList(ref CommandContext context, ref int index, int width)
    {
        if (!context.Is(index, "FIELDS"u8))
            return context.Refuse($"ERR unknown argument: {context.Text(index)}");
        if (First != 0)
            return context.Refuse("ERR FIELDS keyword specified multiple times"u8);
        First = index + 2;
        if (First > context.Count)
            return context.Refuse(Errors.WrongArity(context.Spec));
        if (!AsciiInteger.TryParse(context[index + 1], out var count) || count is < 1 or > int.MaxValue)
            return context.Refuse("ERR invalid number of fields"u8);
        if (count * width > context.Count - First)
            return context.Refuse("ERR wrong number of arguments"u8);
        End = First + ((int)count * width);
        index = End - 1;
        return true;
    }

    private bool TryReadTime(ref CommandContext context, int index, FieldTime time)
    {
        if (index == context.Count)
            return context.Refuse("ERR missing expire time"u8);
        if (!context.TryInteger(index, out var value))
            return false;
        if (value < 0)
            return context.Refuse("ERR invalid expire time, must be >= 0"u8);
        var unitMs = time is FieldTime.Seconds or FieldTime.AtSecond ? 1000 : 1;
        var baseMs = value > 0 && time is FieldTime.Seconds or FieldTime.Milliseconds
            ? context.Facts.StartOf(value, unitMs)
            : 0;
        if (value > (MaxDeadlineMs - baseMs) / unitMs)
            return context.Refuse(Errors.InvalidExpireTime(context.Spec));
        DeadlineMs = Math.Max(baseMs + (value * unitMs), 1);
        return true;
    }
}
