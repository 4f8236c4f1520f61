using KvStore.Commands.Execution;

namespace KvStore.DataTypes.Expiry;

/// <summary>
/// <c>EX seconds | PX milliseconds | EXAT unix-seconds | PXAT unix-milliseconds</c>, as SET and GETEX take it; SETEX
/// and PSETEX leave the word out. It may be repeated, and the last one counts.
/// </summary>
internal struct ExpiryArgument
{
    private Unit _unit;
    private int _index;

    private enum Unit
    {
        None,
        Seconds,
        Milliseconds,
        AtSecond,
        AtMillisecond,
    }

    /// <summary>True once one was read.</summary>
    public readonly bool IsGiven => _index > 0;

    /// <summary>Argument <paramref name="index"/> is a time to live in seconds.</summary>
    public static ExpiryArgument Seconds(int index) => new() { _unit = Unit.Seconds, _index = index };

    /// <summary>Argument <paramref name="index"/> is a time to live in milliseconds.</summary>
    public static ExpiryArgument Milliseconds(int index) => new() { _unit = Unit.Milliseconds, _index = index };

    /// <summary>
    /// Reads the option that begins at an argument, and moves on to its number; false when there is none, or one of
    /// another kind was read before.
    /// </summary>
    public bool TryRead(ref readonly CommandContext context, ref int index)
    {
        var unit = context.Is(index, "EX"u8) ? Unit.Seconds
            : context.Is(index, "PX"u8) ? Unit.Milliseconds
            : context.Is(index, "EXAT"u8) ? Unit.AtSecond
            : context.Is(index, "PXAT"u8) ? Unit.AtMillisecond
            : Unit.None;
        if (unit == Unit.None || (IsGiven && _unit != unit) || index + 1 == context.Count)
            return false;
        _unit = unit;
        _index = ++index;
        return true;
    }

    /// <summary>
    /// The Unix milliseconds that are meant; answers Redis's error and returns false where there are none.
    /// </summary>
    public readonly bool TryResolve(ref readonly CommandContext context, out long expiresAtMs)
    {
        if (!context.TryInteger(_index, out expiresAtMs))
            return false;
        var isSeconds = _unit is Unit.Seconds or Unit.AtSecond;
        var baseMs = _unit is Unit.Seconds or Unit.Milliseconds
            ? context.Facts.StartOf(expiresAtMs, isSeconds ? 1000 : 1)
            : 0;
        if (expiresAtMs > 0 && (!isSeconds || expiresAtMs <= long.MaxValue / 1000))
        {
            expiresAtMs *= isSeconds ? 1000 : 1;
            if (expiresAtMs <= long.MaxValue - baseMs)
            {
                expiresAtMs += baseMs;
                return true;
            }
        }
        context.Reply.Error(Errors.InvalidExpireTime(context.Spec));
        return false;
    }
}
