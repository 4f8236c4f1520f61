using KvStore.Core.Storage;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// The first members of a collection that one command creates. Each is an ordinary mutation, but they enter the
/// keyspace together, at <see cref="Dispose"/>. Until then the caller may only take stamps.
/// </summary>
public sealed class NewCollection : IDisposable
{
    /// <summary>A longer key is written member by member, so that the buffers here stay small.</summary>
    private const int MaxKeyBytes = 1024;

    private readonly Contents _contents;
    private readonly ClientWrites _writes;
    private readonly PackedBuilder _members;
    private byte[] _name = new byte[(2 * MaxKeyBytes) + PageView.MaxBytes];
    private byte[] _owner = [];
    private int _prefixLength;
    private VersionStamp _replaced;

    internal NewCollection(Contents contents, ClientWrites writes) =>
        (_contents, _writes, _members) = (contents, writes, contents.Keyspace.CreateBuilder());

    /// <summary>
    /// Writes a member; false if it does not fit or may be there already. The caller then writes it and the rest in
    /// the usual way. The positions of a list must differ.
    /// </summary>
    public bool TryAdd(ReadOnlySpan<byte> member, ReadOnlySpan<byte> value)
    {
        if (!member.TryCopyTo(_name.AsSpan(_prefixLength)))
            return false;
        var name = _name.AsSpan(0, _prefixLength + member.Length);
        if (!_members.Accepts(name, member.Length + value.Length))
            return false;
        var entry = new EntryView(_writes.NextStamp(), EntryKind.Value, 0, value);
        _members.Add(member, value, entry.Version);
        _writes.Publish(name, entry, _replaced);
        return true;
    }

    /// <summary>Stores the members.</summary>
    public void Dispose()
    {
        if (_members.Count > 0)
            _contents.Keyspace.Add(StorageKey.Parse(_name.AsSpan(0, _prefixLength)).Owner.In(ref _owner), _members);
        _members.Begin(KeyType.None);
    }

    internal bool TryBegin(StorageKey key, KeyType type)
    {
        if (key.Key.Length > MaxKeyBytes || !_contents.Keyspace.MayAddWhole(key.In(ref _owner)))
            return false;
        _prefixLength = new StorageKey(key.Database, key.Key, type).In(ref _name).Length;
        _replaced = _contents.AbsentUpTo(_name.AsSpan(0, _prefixLength));
        _members.Begin(type);
        return true;
    }
}
