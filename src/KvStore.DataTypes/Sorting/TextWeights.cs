using System.Buffers;
using KvStore.Commands.Views;
using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.DataTypes.Sorting;

/// <summary>
/// The weights of <c>SORT BY pattern ALPHA</c>. A plain one is copied once for each distinct element, so that a list of
/// repeats cannot multiply it. A chunked one may be far longer than its memory, and is compared in place.
/// </summary>
internal sealed class TextWeights(IKeyspace keyspace, SortPattern by) : IComparer<TextWeights.Weight?>
{
    private readonly Dictionary<byte[], Weight?> _weights = new(BytesComparer.Instance);
    private readonly ArrayBufferWriter<byte> _key = new();
    private readonly CopiedMembers _copies = new(keyspace);

    /// <summary>The weight of an element; null if it is missing, which comes first.</summary>
    public Weight? Of(byte[] element)
    {
        if (_weights.TryGetValue(element, out var known))
            return known;
        return _weights[element] = by.TryFind(keyspace, element, _key, out var found)
            ? new(element, found.IsChunked ? null : _copies.Copy(found.Value))
            : null;
    }

    public int Compare(Weight? x, Weight? y) =>
        x is null || y is null || ReferenceEquals(x, y) ? (y is null).CompareTo(x is null)
        : x.Copy is not null && y.Copy is not null ? x.Copy.AsSpan().SequenceCompareTo(y.Copy)
        : Read(x).SequenceCompareTo(Read(y));

    private StoredString Read(Weight weight)
    {
        if (weight.Copy is not null)
            return new(weight.Copy, expiresAtMs: 0);
        by.TryFind(keyspace, weight.Element, _key, out var found);
        return found;
    }

    /// <summary>An element, and its weight unless that is chunked.</summary>
    internal sealed record Weight(byte[] Element, byte[]? Copy);
}
