using System.Globalization;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Strings;

/// <summary><c>IFEQ value | IFNE value | IFDEQ digest | IFDNE digest</c>, as SET and DELEX take it.</summary>
/// <param name="IsNegated">True if the string must differ. An absent one does.</param>
/// <param name="IsOfDigest">True to compare its digest.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ValueCondition(bool IsNegated, bool IsOfDigest)
{
    private const int DigestLength = 16;

    /// <summary>The condition that a word names; null for none.</summary>
    public static ValueCondition? Named(ReadOnlySpan<byte> word) =>
        Ascii.EqualsIgnoreCase(word, "IFEQ"u8) ? new(IsNegated: false, IsOfDigest: false)
        : Ascii.EqualsIgnoreCase(word, "IFNE"u8) ? new(IsNegated: true, IsOfDigest: false)
        : Ascii.EqualsIgnoreCase(word, "IFDEQ"u8) ? new(IsNegated: false, IsOfDigest: true)
        : Ascii.EqualsIgnoreCase(word, "IFDNE"u8) ? new(IsNegated: true, IsOfDigest: true)
        : null;

    /// <summary>The XXH3 of a string, in hexadecimal digits.</summary>
    public static string DigestOf(in StoredString value)
    {
        var hash = new XxHash3();
        for (var offset = 0; offset < value.Length;)
        {
            var run = value.RunAt(offset, int.MaxValue);
            hash.Append(run);
            offset += run.Length;
        }

        return hash.GetCurrentHashAsUInt64().ToString("x16", CultureInfo.InvariantCulture);
    }

    /// <summary>Compares the command's key with an argument. False if it has replied with an error.</summary>
    public bool TryTest(ref readonly CommandContext context, int operand, out bool holds)
    {
        holds = IsNegated;
        if (!context.Keyspace.TryGet(context[1], out var value))
            return true;
        if (IsOfDigest && context[operand].Length != DigestLength)
            return context.Refuse("ERR must be exactly 16 hexadecimal characters"u8);
        holds ^= IsOfDigest ? Ascii.EqualsIgnoreCase(context[operand], DigestOf(value)) : value.Is(context[operand]);
        return true;
    }
}
