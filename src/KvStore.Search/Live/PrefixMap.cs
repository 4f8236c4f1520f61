using System.Runtime.InteropServices;
using KvStore.Core.Memory;

namespace KvStore.Search.Live;

/// <summary>Finds the values whose prefixes a key starts with, by one lookup for each length of prefix.</summary>
internal sealed class PrefixMap<T>
{
    private readonly Dictionary<byte[], List<T>>.AlternateLookup<ReadOnlySpan<byte>> _values =
        new Dictionary<byte[], List<T>>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();

    // The number of prefixes of each length.
    private readonly SortedList<int, int> _lengths = [];

    public void Add(IEnumerable<byte[]> prefixes, T value)
    {
        foreach (var prefix in prefixes)
        {
            (CollectionsMarshal.GetValueRefOrAddDefault(_values.Dictionary, prefix, out _) ??= []).Add(value);
            _lengths[prefix.Length] = _lengths.GetValueOrDefault(prefix.Length) + 1;
        }
    }

    public void Remove(IEnumerable<byte[]> prefixes, T value)
    {
        foreach (var prefix in prefixes)
        {
            if (_values[prefix].Remove(value) && _values[prefix].Count == 0)
                _values.Remove(prefix);
            if (--_lengths[prefix.Length] == 0)
                _lengths.Remove(prefix.Length);
        }
    }

    /// <summary>One value for each matching prefix. The result is valid until the next change.</summary>
    public ReadOnlySpan<T> Find(ReadOnlySpan<byte> key)
    {
        List<T>? found = null;
        for (var i = 0; i < _lengths.Count && _lengths.GetKeyAtIndex(i) <= key.Length; i++)
        {
            if (_values.TryGetValue(key[.._lengths.GetKeyAtIndex(i)], out var values))
                found = found is null ? values : [.. found, .. values];
        }

        return CollectionsMarshal.AsSpan(found);
    }
}
