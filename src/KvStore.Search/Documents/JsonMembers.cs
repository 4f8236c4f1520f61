using System.Buffers;
using KvStore.Search.Model;

namespace KvStore.Search.Documents;

/// <summary>
/// Finds a member of a stored JSON object in place. It searches from both ends before it passes a long member, so an
/// embedding beside the wanted value is not read. Stored text is valid and compact, and its names are unique.
/// </summary>
internal static class JsonMembers
{
    private const int ShortBytes = 512;
    private const int BytesPerStep = 128;

    private static readonly SearchValues<byte> Nesting = SearchValues.Create("\"[]{}"u8);
    private static readonly SearchValues<byte> NestingOrComma = SearchValues.Create("\"[]{},"u8);

    /// <summary>The value with a quoted name; empty if there is none, or the text is no object.</summary>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> text, scoped ReadOnlySpan<byte> name, Budget budget)
    {
        var rest = text is [(byte)'{', .. var members, _] ? members : default;
        for (var reach = ShortBytes; !rest.IsEmpty; reach *= 4)
        {
            while (!rest.IsEmpty && MemberLength(rest, reach, fromEnd: false, budget) is { } length)
            {
                if (rest.StartsWith(name))
                    return rest[(name.Length + 1)..length];
                rest = rest[Math.Min(length + 1, rest.Length)..];
            }
            while (!rest.IsEmpty && MemberLength(rest, reach, fromEnd: true, budget) is { } length)
            {
                if (rest[^length..].StartsWith(name))
                    return rest[^(length - name.Length - 1)..];
                rest = rest[..^Math.Min(length + 1, rest.Length)];
            }
        }
        return default;
    }

    // The length of the first or last member; null if it is beyond the reach.
    private static int? MemberLength(ReadOnlySpan<byte> members, int reach, bool fromEnd, Budget budget)
    {
        var (limit, depth, isInString) = (Math.Min(reach, members.Length), 0, false);
        for (var passed = 0; passed < limit; passed++)
        {
            var marks = depth == 0 && !isInString ? NestingOrComma : Nesting;
            var ahead = fromEnd ? members[^limit..^passed] : members[passed..limit];
            var found = fromEnd ? ahead.LastIndexOfAny(marks) : ahead.IndexOfAny(marks);
            var skipped = found < 0 ? ahead.Length : fromEnd ? ahead.Length - 1 - found : found;
            budget.Spend(1 + (skipped / BytesPerStep));
            if (found < 0)
                break;
            passed += skipped;
            var at = fromEnd ? members.Length - 1 - passed : passed;
            if (members[at] == ',')
                return passed;
            if (members[at] == '"')
                isInString ^= !IsEscaped(members, at);
            else if (!isInString)
                depth += members[at] is (byte)'[' or (byte)'{' ? 1 : -1;
        }
        return limit == members.Length ? limit : null;
    }

    private static bool IsEscaped(ReadOnlySpan<byte> text, int at) =>
        (at - text[..at].TrimEnd((byte)'\\').Length) % 2 == 1;
}
