using KvStore.Commands.Values.Rdb;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Sets;

/// <summary>
/// Redis stores a small set of integers as a sorted array, an intset, and applications come to rely on that order.
/// Such sets are stored like any other here, and sorted for the reply.
/// </summary>
internal static class IntegerSet
{
    /// <summary>The default of Redis's <c>set-max-intset-entries</c>.</summary>
    public const int MaxMembers = 512;

    /// <summary>Whether Redis would store these members as an intset.</summary>
    public static bool Fits(MemberList members, long maxMembers = MaxMembers)
    {
        if (members.Count > maxMembers)
            return false;
        foreach (var member in members)
        {
            if (!AsciiInteger.TryParse(member.Name, out _))
                return false;
        }
        return true;
    }

    /// <summary>The members of a set that <see cref="Fits"/>, ascending, in the given buffer.</summary>
    public static Span<long> Sorted(MemberList members, Span<long> buffer)
    {
        var count = 0;
        foreach (var member in members)
            buffer[count++] = Parse(member.Name);
        buffer[..count].Sort();
        return buffer[..count];
    }

    /// <summary>Sorts the members if Redis would store them as an intset.</summary>
    public static void SortIfFits(List<byte[]> members)
    {
        if (members.Count <= MaxMembers && members.TrueForAll(static member => AsciiInteger.TryParse(member, out _)))
            members.Sort(static (a, b) => Parse(a).CompareTo(Parse(b)));
    }

    /// <summary>
    /// Reads the RDB form; null if it is malformed.
    /// <code>
    /// intset = width (4 bytes: 2, 4 or 8), count (4), { integer (width) }      little-endian, strictly ascending
    /// </code>
    /// </summary>
    public static List<byte[]>? Read(ReadOnlySpan<byte> intset, DumpBudget budget)
    {
        var input = new ByteCursor(intset);
        var (width, count) = (input.LittleEndian(4), input.LittleEndian(4));
        if (width is not (2 or 4 or 8) || count * width != input.Remaining || !budget.TrySpendElements(count))
            return null;
        var members = new List<byte[]>((int)count);
        for (var previous = 0L; members.Count < count;)
        {
            var number = input.LittleEndian((int)width);
            if (members.Count > 0 && number <= previous)
                return null;
            members.Add(RdbText.Print(number));
            previous = number;
        }
        return members;
    }

    private static long Parse(ReadOnlySpan<byte> member) => AsciiInteger.TryParse(member, out var number) ? number : 0;
}
