using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.DataTypes.Expiry;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Strings;

/// <summary>
/// The options of INCREX, in any order and each at most once. A method that returns false has replied with the error.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal struct IncrementOptions
{
    private static readonly KeyEvent IntegerAdded = new(KeyspaceEventClasses.Strings, "incrby");
    private static readonly KeyEvent FloatAdded = new(KeyspaceEventClasses.Strings, "incrbyfloat");

    private ExpiryArgument _expiry;
    private long _expiresAtMs;
    private bool _persists;
    private bool _keepsExpiry;

    public long? ByInteger { get; private set; }

    public ExtendedFloat? ByFloat { get; private set; }

    /// <summary>The position of the lower bound; 0 for none.</summary>
    public int LowerAt { get; private set; }

    /// <summary>The position of the upper bound; 0 for none.</summary>
    public int UpperAt { get; private set; }

    public bool Saturates { get; private set; }

    public bool TryRead(ref CommandContext context)
    {
        for (var i = 2; i < context.Count; i++)
        {
            var hasOperand = i + 1 < context.Count;
            if (hasOperand && ByInteger is null && ByFloat is null
                && (context.Is(i, "BYINT"u8) || context.Is(i, "BYFLOAT"u8)))
            {
                if (!TryReadIncrement(ref context, ++i))
                    return false;
                continue;
            }
            if (hasOperand && LowerAt == 0 && context.Is(i, "LBOUND"u8))
                LowerAt = ++i;
            else if (hasOperand && UpperAt == 0 && context.Is(i, "UBOUND"u8))
                UpperAt = ++i;
            else if (!Saturates && context.Is(i, "SATURATE"u8))
                Saturates = true;
            else if (!_keepsExpiry && !_persists && context.Is(i, "ENX"u8))
                _keepsExpiry = true;
            else if (!_keepsExpiry && !_persists && !_expiry.IsGiven && context.Is(i, "PERSIST"u8))
                _persists = true;
            else if (_persists || _expiry.IsGiven || !_expiry.TryRead(in context, ref i))
                return context.Refuse(Errors.Syntax);
        }
        return true;
    }

    /// <summary>Checks the order of the bounds, and then computes the deadline.</summary>
    public bool TryResolve(ref CommandContext context, bool areBoundsInOrder) =>
        !areBoundsInOrder ? context.Refuse("ERR LBOUND can't be greater than UBOUND"u8)
        : _expiry.IsGiven ? _expiry.TryResolve(in context, out _expiresAtMs)
        : !_keepsExpiry || context.Refuse("ERR ENX flag requires an expiration"u8);

    /// <summary>Writes the counter and its deadline as one mutation. A deadline in the past deletes it.</summary>
    public readonly void Write(ref CommandContext context, scoped ReadOnlySpan<byte> value, long oldExpiresAtMs)
    {
        var expires = _expiry.IsGiven && !(_keepsExpiry && oldExpiresAtMs != 0);
        if (expires && _expiresAtMs <= context.Keyspace.NowMs)
        {
            context.Keyspace.Delete(context[1]);
            return;
        }
        context.Keyspace.Set(context[1], value, expires || _persists ? _expiresAtMs : oldExpiresAtMs);
        context.Notify(ByFloat is null ? IntegerAdded : FloatAdded, context[1]);
        if (expires || (_persists && oldExpiresAtMs != 0))
            context.Notify(expires ? KeyEvent.Expire : KeyEvent.Persist, context[1]);
    }

    private bool TryReadIncrement(ref CommandContext context, int at)
    {
        if (context.Is(at - 1, "BYINT"u8))
        {
            ByInteger = AsciiInteger.TryParse(context[at], out var integer) ? integer : null;
            return ByInteger is not null || context.Refuse("ERR Increment is not an integer or out of range"u8);
        }
        if (!ExtendedFloat.TryParse(context[at], out var number))
            return context.Refuse("ERR Increment is not a valid float"u8);
        ByFloat = number;
        return number.IsFinite || context.Refuse("ERR BYFLOAT increment cannot be Infinity"u8);
    }
}
