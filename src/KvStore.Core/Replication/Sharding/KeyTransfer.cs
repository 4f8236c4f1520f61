using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>The work of sending one key: all of it, or some of its members in the order of their changes.</summary>
internal sealed class KeyTransfer(byte[] key)
{
    private const int OverheadBytes = 64;

    // The storage key of each member, and the size of its value.
    private OrderedDictionary<byte[], int>? _members;
    private int _taken;

    public byte[] Key => key;

    public bool IsWhole { get; private set; }

    /// <summary>The number of members that have not been taken.</summary>
    public int Members => (_members?.Count ?? 0) - _taken;

    /// <summary>About the memory that this takes.</summary>
    public long NameBytes { get; private set; } = key.Length + OverheadBytes;

    public long ValueBytes { get; set; }

    public long Bytes => NameBytes + ValueBytes;

    /// <summary>Where the next page of a whole collection begins: a cursor, or a name. Null before the first.</summary>
    public (KeyType Type, ulong Cursor, byte[] From)? NextPage { get; set; }

    /// <summary>The last member that a list or stream had when its first page was read.</summary>
    public byte[]? LastName { get; set; }

    /// <summary>Notes a changed member; false if it would be sent anyway.</summary>
    public bool TryAdd(ReadOnlySpan<byte> name, int valueBytes)
    {
        if (IsWhole)
            return false;
        var isNew = (_members ??= new(BytesComparer.Instance)).TryAdd(name.ToArray(), 0, out var index);
        NameBytes += isNew ? name.Length + OverheadBytes : 0;
        ValueBytes += valueBytes - _members.GetAt(index).Value;
        _members.SetAt(index, valueBytes);
        return isNew;
    }

    public byte[] TakeMember() => _members!.GetAt(_taken++).Key;

    public void MakeWhole() => (IsWhole, _members, NameBytes) = (true, null, key.Length + OverheadBytes);
}
