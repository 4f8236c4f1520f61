using System.Runtime.InteropServices;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.DataTypes.Expiry;

namespace KvStore.DataTypes.Strings;

/// <summary>The options of SET and MSETEX. They may stand in any order, and the last of a kind counts.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct SetOptions
{
    public bool IfAbsent;
    public bool IfPresent;
    public bool Get;
    public bool AnswersVersion;
    public bool KeepTtl;
    public ExpiryArgument Expiry;
    public ValueCondition? Condition;

    /// <summary>The argument that <see cref="Condition"/> compares with.</summary>
    public int Operand;

    /// <summary>The argument that is the version; 0 for none.</summary>
    public int Version;

    /// <summary>Whether it has an option that MSETEX lacks.</summary>
    public readonly bool NeedsOneKey => Get || AnswersVersion || Version > 0 || Condition is not null;

    /// <summary>False for an unknown option, or two that exclude each other.</summary>
    public static bool TryRead(ref readonly CommandContext context, int first, out SetOptions options)
    {
        options = default;
        for (var i = first; i < context.Count; i++)
        {
            var hasOperand = i + 1 < context.Count;
            if (context.Is(i, "NX"u8))
                options.IfAbsent = true;
            else if (context.Is(i, "XX"u8))
                options.IfPresent = true;
            else if (context.Is(i, "IFVERSION"u8) && hasOperand)
                options.Version = ++i;
            else if (context.Is(i, "GET"u8) && !options.AnswersVersion)
                options.Get = true;
            else if (context.Is(i, "VERSION"u8) && !options.Get)
                options.AnswersVersion = true;
            else if (context.Is(i, "KEEPTTL"u8) && !options.Expiry.IsGiven)
                options.KeepTtl = true;
            else if (ValueCondition.Named(context[i]) is { } named && hasOperand
                && (options.Condition ??= named) == named)
                options.Operand = ++i;
            else if (options.KeepTtl || !options.Expiry.TryRead(in context, ref i))
                return false;
        }

        ReadOnlySpan<bool> conditions = [options.IfAbsent, options.IfPresent, options.Version > 0, options.Operand > 0];
        return conditions.Count(value: true) <= 1;
    }

    /// <summary>Writes a key with a deadline, or with the one that it has. A deadline in the past deletes it.</summary>
    public readonly void Write(IKeyspace keyspace, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        if (KeepTtl && !keyspace.TryGetExpiry(key, out expiresAtMs))
            expiresAtMs = 0;
        if (expiresAtMs != 0 && expiresAtMs <= keyspace.NowMs)
            keyspace.Delete(key);
        else
            keyspace.Set(key, value, expiresAtMs);
    }
}
