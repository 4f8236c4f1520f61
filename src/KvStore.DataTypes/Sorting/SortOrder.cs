using System.Buffers;
using KvStore.Commands.Values;
using KvStore.Commands.Views;
using KvStore.Core.Storage;
using KvStore.DataTypes.Sets;

namespace KvStore.DataTypes.Sorting;

/// <summary>Copies the elements that a SORT selects, in their order.</summary>
internal static class SortOrder
{
    private static readonly Comparer<byte[]> Bytewise =
        Comparer<byte[]>.Create(static (a, b) => a.AsSpan().SequenceCompareTo(b));

    /// <summary>The elements within LIMIT; null if a weight is not a number.</summary>
    /// <param name="keyspace">The database of the key and of the weights.</param>
    /// <param name="key">A list, set or sorted set.</param>
    /// <param name="type">Its type.</param>
    /// <param name="options">How to sort.</param>
    /// <param name="mustRepeat">Whether the order of an unsorted set must be the same on every node.</param>
    public static List<byte[]>? Select(
        IKeyspace keyspace, ReadOnlySpan<byte> key, KeyType type, SortOptions options, bool mustRepeat)
    {
        var members = keyspace.Collections(type).Members(key);
        var (first, count) = options.Window(members.Count);
        if (options.SkipsSorting && type != KeyType.Set && options.IsDescending)
            return Copy(keyspace, members.Backward(members.Count - 1 - first, count), type);
        if (options.SkipsSorting && (type != KeyType.Set || (!mustRepeat && !IntegerSet.Fits(members))))
            return Copy(keyspace, members.Forward(first, count), type);
        var elements = Copy(keyspace, members.Forward(0, members.Count), type);
        if (options.SkipsSorting && !mustRepeat)
        {
            IntegerSet.SortIfFits(elements);
            return elements.GetRange(first, count);
        }
        var sorted = options.SkipsSorting || options.IsAlphabetic
            ? Alphabetic(keyspace, elements, options)
            : Numeric(keyspace, elements, options);
        return sorted?.Skip(first).Take(count).ToList();
    }

    private static List<byte[]> Copy(IKeyspace keyspace, MemberList.Enumerator members, KeyType type)
    {
        var (elements, copies) = (new List<byte[]>(), new CopiedMembers(keyspace));
        for (var member = members; member.MoveNext();)
            elements.Add(copies.Copy(type == KeyType.List ? member.Value : member.Name));
        return elements;
    }

    private static IEnumerable<byte[]> Alphabetic(IKeyspace keyspace, List<byte[]> elements, SortOptions options)
    {
        if (!options.By.NamesKeys || options.SkipsSorting)
            return options.IsDescending ? elements.OrderDescending(Bytewise) : elements.Order(Bytewise);
        var weights = new TextWeights(keyspace, options.By);
        return options.IsDescending
            ? elements.OrderByDescending(weights.Of, weights)
            : elements.OrderBy(weights.Of, weights);
    }

    // Equal numbers are ordered by their elements' bytes.
    private static IEnumerable<byte[]>? Numeric(IKeyspace keyspace, List<byte[]> elements, SortOptions options)
    {
        var weighted = new (double Weight, byte[] Element)[elements.Count];
        var key = new ArrayBufferWriter<byte>();
        for (var i = 0; i < elements.Count; i++)
        {
            options.By.TryFind(keyspace, elements[i], key, out var text);
            // As in C, the text ends at a NUL.
            var length = text.LengthBeforeZero();
            if ((text.IsChunked && length > keyspace.LongestPlainBytes)
                || !TryParseWeight(text.Head(length), out var weight))
                return null;
            weighted[i] = (weight, elements[i]);
        }
        Array.Sort(weighted, static (a, b) =>
            a.Weight.CompareTo(b.Weight) is not 0 and var order ? order : Bytewise.Compare(a.Element, b.Element));
        if (options.IsDescending)
            Array.Reverse(weighted);
        return weighted.Select(static pair => pair.Element);
    }

    // As in C: the text may begin with white space, and is 0 if it is empty.
    private static bool TryParseWeight(ReadOnlySpan<byte> text, out double weight)
    {
        weight = 0;
        return text.IsEmpty || DoubleText.TryParse(text.TrimStart(" \t\n\v\f\r"u8), out weight);
    }
}
