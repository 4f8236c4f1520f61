using System.Runtime.CompilerServices;

namespace KvStore.Core.Memory;

/// <summary>
/// Every incarnation id that an entry of the keyspace was stamped with, so that records hold a small index.
/// </summary>
internal sealed class IncarnationIds
{
    /// <summary>A record has 24 bits for the index: 16 million process starts.</summary>
    private const int MaxCount = 1 << 24;

    /// <summary>Names come from clients too, and must not use up the indexes.</summary>
    private const int MaxCountForNames = 1 << 16;

    private readonly Dictionary<IncarnationId, int> _indexes = new() { [IncarnationId.None] = 0 };
    private IncarnationId[] _ids = [IncarnationId.None];
    private IncarnationId _lastId;
    private int _lastIndex;

    public IncarnationId this[int index] => _ids[index];

    /// <summary>As <see cref="IndexOf"/>, for an id within a name. False if it is new and there are many.</summary>
    public bool TryIndexOf(IncarnationId id, out int index)
    {
        var hasIndex = id == _lastId || _indexes.Count < MaxCountForNames || _indexes.ContainsKey(id);
        index = hasIndex ? IndexOf(id) : 0;
        return hasIndex;
    }

    /// <summary>The index of <paramref name="id"/>, a new one if it was never seen.</summary>
    /// <exception cref="InvalidOperationException">More process starts than a record can tell apart.</exception>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int IndexOf(IncarnationId id) => id == _lastId ? _lastIndex : id == IncarnationId.None ? 0 : LookUp(id);

    [MethodImpl(MethodImplOptions.NoInlining)]
    private int LookUp(IncarnationId id)
    {
        if (!_indexes.TryGetValue(id, out var index))
        {
            index = _indexes.Count;
            if (index == MaxCount)
            {
                throw new InvalidOperationException(
                    $"The keyspace holds versions of {MaxCount} process starts, and a record can tell no more apart.");
            }
            if (index == _ids.Length)
                Array.Resize(ref _ids, 2 * index);
            _ids[index] = id;
            _indexes.Add(id, index);
        }
        (_lastId, _lastIndex) = (id, index);
        return index;
    }
}
