using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Serving.Families.Administration;

/// <summary>What the import of a <see cref="StringPart"/> does to its key.</summary>
internal enum PartEffect
{
    /// <summary>The key has a later value, to which no part of this string may be added.</summary>
    Superseded,

    /// <summary>The key has all of this part.</summary>
    None,

    /// <summary>The part is added to the key's chunks.</summary>
    Merge,

    /// <summary>The part takes the place of the key's value.</summary>
    Replace,
}

/// <summary>
/// Imports one <see cref="StringPart"/>, atomically. A string wins or loses whole, like a plain one.
/// <para>
/// Replacing a value gives the key a new version, which would outdate the remaining parts. So the first of several
/// parts leaves a <i>mark</i>: the backup's version as the string's base, which chunk 0 hides. A client's SET or DEL
/// removes it. While it is there, the missing chunks are imported, also by a later run.
/// </para>
/// </summary>
/// <param name="data">The replica.</param>
/// <param name="name">The name of the part.</param>
/// <param name="part">Its value, which is valid.</param>
/// <param name="expiresAtMs">The string's deadline; 0 for none.</param>
/// <param name="inBackup">The string's version; null to write it even over later writes.</param>
internal readonly ref struct StringImport(
    ReplicaData data, StorageKey name, StringPart part, long expiresAtMs, VersionStamp? inBackup)
{
    private readonly StorageKey _name = name;
    private readonly StringPart _part = part;
    private readonly byte[] _key = name.Owner.ToArray();
    private readonly byte[] _chunk = name.ToArray();

    private bool IsFirst => Chunks.NumberOf(_name.Member) == 0;

    private bool IsMarked => data.Live.TryGetOwn(_key, out var own) && own.Value.SequenceEqual(_part.Version);

    /// <summary>Compares the part with the key, and writes nothing.</summary>
    public PartEffect Plan()
    {
        if (expiresAtMs != 0 && expiresAtMs <= data.NowMs)
            return PartEffect.None;
        if (IsFirst && (inBackup is null || IsLater()))
            return PartEffect.Replace;
        if (!IsMarked)
            return PartEffect.Superseded;
        for (var rest = _part.Records; !rest.IsEmpty;)
        {
            if (Wins(EntryRecord.Read(ref rest, IncarnationId.None)))
                return PartEffect.Merge;
        }
        return PartEffect.None;
    }

    /// <summary>Writes the part, in place of the key's value or into it.</summary>
    public void Write(bool replaces)
    {
        var hasBegun = data.Scope.TryBeginCommand();
        if (replaces)
            Clear();
        var deadlineMs = replaces ? expiresAtMs : data.Live.ExpiryOfCollection(_key);
        for (var rest = _part.Records; !rest.IsEmpty;)
        {
            var chunk = EntryRecord.Read(ref rest, IncarnationId.None);
            if (replaces || Wins(chunk))
                data.Writes.Set(NameOf(chunk.Key), chunk.Value, deadlineMs);
        }
        if (hasBegun)
            data.Scope.EndTransaction();
    }

    private void Clear()
    {
        if (_part.IsLast)
        {
            data.Writes.Erase(_key);
            return;
        }
        data.Writes.Set(_key, _part.Version, expiresAtMs);
        data.Writes.Set(NameOf(_name.Member), [], expiresAtMs);
    }

    // The same string with another deadline was renewed where the backup was made. The node's own renewal wins.
    private bool IsLater() => data.NewestVersion(_key) is var newest && (inBackup > newest
        || (inBackup == newest && !data.Live.RuleOf(_key).Exists && data.Live.ExpiryOfCollection(_key) != expiresAtMs));

    private bool Wins(scoped in EntryRecord chunk) => inBackup is null || !data.Live.TryGet(NameOf(chunk.Key), out _);

    private byte[] NameOf(ReadOnlySpan<byte> number)
    {
        number.CopyTo(_chunk.AsSpan(^Chunks.NameBytes));
        return _chunk;
    }
}
