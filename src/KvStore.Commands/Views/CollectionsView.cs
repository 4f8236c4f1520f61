using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Views;

/// <summary>The collections of one type in one database of a replica.</summary>
internal sealed class CollectionsView(ReplicaData data, int database, KeyType type) : ICollections
{
    private byte[] _name = [];
    private Action<long>? _chargeWrite;

    /// <inheritdoc/>
    public int Count(ReadOnlySpan<byte> key) => Members(key).Count;

    /// <inheritdoc/>
    public MemberList Members(ReadOnlySpan<byte> key)
    {
        var members = data.Members(Name(key), out var found);
        return found == type || found == KeyType.None ? members : throw new WrongTypeException();
    }

    /// <inheritdoc/>
    public MemberWriter Open(ReadOnlySpan<byte> key) => new(this, key);

    /// <inheritdoc/>
    public NewCollection? Create(ReadOnlySpan<byte> key, int members) =>
        members > 1 ? data.Writes.Create(new(database, key), type) : null;

    /// <inheritdoc/>
    public PlainCollection? OpenPlain(ReadOnlySpan<byte> key) => data.Writes.OpenPlain(database, key, type);

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, out EntryView entry) =>
        Open(key).TryGet(member, out entry);

    /// <inheritdoc/>
    public bool Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value) =>
        Open(key).Set(member, value);

    /// <inheritdoc/>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value) =>
        Open(key).Add(member, value);

    /// <inheritdoc/>
    public bool Delete(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member)
    {
        if (OpenPlain(key) is { } plain)
            return plain.Delete(member);
        if (data.Writes.Delete(Name(key, member)))
            return true;
        // Throws for a key of another type.
        Check(key);
        return false;
    }

    /// <inheritdoc/>
    public void DeleteUnlessChanged(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, VersionStamp seen) =>
        data.Writes.DeleteUnlessChanged(Name(key, member), seen);

    /// <inheritdoc/>
    public void DeleteRange(ReadOnlySpan<byte> key, int first, int count, bool isDescending = false)
    {
        if (!WritesRuns(count))
        {
            while (count-- > 0)
                Delete(key, Members(key)[isDescending ? first + count : first].Name);
            return;
        }
        using var names = NewBatch(EntryKind.Deleted);
        names.AddRange(Members(key).Forward(first, count));
        Write(key, names);
    }

    /// <inheritdoc/>
    public bool WritesRuns(int members) => data.Writes.WritesRuns(members);

    /// <inheritdoc/>
    public MemberBatch NewBatch(EntryKind kind = EntryKind.Value) => data.Writes.NewBatch(type, kind);

    /// <inheritdoc/>
    public MemberBatch NewReplacement()
    {
        var batch = NewBatch();
        batch.Growing = _chargeWrite ??= data.Writes.Account.ChargeWrite;
        return batch;
    }

    /// <inheritdoc/>
    public void Write(ReadOnlySpan<byte> key, MemberBatch members) =>
        data.Writes.Write(new(database, key), members, Check(key));

    /// <inheritdoc/>
    public void Visit<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (Members(key).Count > 0)
            data.Live.VisitMembers(Name(key), ref visitor);
    }

    /// <inheritdoc/>
    public void Replace(ReadOnlySpan<byte> key, MemberBatch members, long expiresAtMs)
    {
        WriteLimit.Check(key.Length, members.Count);
        data.Writes.Account.ChargeWrite(members.SizeBytes);
        // A string replaces an earlier one that has not arrived yet, where collections would merge.
        if (type == KeyType.Chunks)
            data.Writes.Erase(Name(key));
        else
            data.Writes.Delete(Name(key));
        data.Writes.Write(new(database, key), members, expiresAtMs);
    }

    /// <inheritdoc/>
    public OpenDocument? ReadDocument(ReadOnlySpan<byte> key) =>
        data.Writes.Documents.Open(Name(key, OpenDocument.Member));

    /// <inheritdoc/>
    public void PatchDocument(ReadOnlySpan<byte> key, Patch patch)
    {
        var expiresAtMs = Check(key);
        data.Writes.Documents.Write(Name(key, OpenDocument.Member), patch, expiresAtMs);
    }

    /// <inheritdoc/>
    public long DeadlineOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field) =>
        data.Live.FieldDeadlineOf(Name(key, field));

    /// <inheritdoc/>
    public IReadOnlyList<(byte[] Field, long DeadlineMs)> Deadlines(ReadOnlySpan<byte> key)
    {
        if (!data.Live.HasFieldDeadlines(Name(key)))
            return [];
        var deadlines = new List<(byte[], long)>();
        foreach (var member in Members(key))
        {
            if (DeadlineOf(key, member.Name) is not 0 and var deadlineMs)
                deadlines.Add((member.Name.ToArray(), deadlineMs));
        }
        return deadlines;
    }

    /// <inheritdoc/>
    public void SetDeadline(ReadOnlySpan<byte> key, ReadOnlySpan<byte> field, long deadlineMs) =>
        data.Writes.SetFieldDeadline(Name(key, field), deadlineMs);

    /// <summary>Checks the type of a key, and returns its deadline; 0 for none.</summary>
    public long Check(ReadOnlySpan<byte> key)
    {
        var expiresAtMs = data.Live.Members(Name(key), out var found).ExpiresAtMs;
        return found == type || found == KeyType.None ? expiresAtMs : throw new WrongTypeException();
    }

    /// <summary>As <see cref="Members"/>, but a key of another type has none.</summary>
    public MemberList MembersOrNone(ReadOnlySpan<byte> key) =>
        data.Members(Name(key), out var found) is var members && found == type ? members : default;

    /// <summary>Finds a member, whatever the type of its key.</summary>
    public bool TryRead(ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> member, out EntryView entry) =>
        data.Live.Spilled is { } spilled
            ? spilled.TryGet(member, out entry)
            : data.Live.TryGet(Name(key, member), out entry);

    /// <summary>Writes a member, whatever the type of its key.</summary>
    public void Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        if (expiresAtMs == 0 && OpenPlain(key) is { } plain)
            plain.Set(member, value);
        else
            data.Writes.Set(Name(key, member), value, expiresAtMs);
    }

    // A name is valid until the next one is made.
    private ReadOnlySpan<byte> Name(ReadOnlySpan<byte> key) => new StorageKey(database, key).In(ref _name);

    private ReadOnlySpan<byte> Name(scoped ReadOnlySpan<byte> key, scoped ReadOnlySpan<byte> member)
    {
        var length = new StorageKey(database, key, type, member).In(ref _name).Length;
        return _name.AsSpan(0, length);
    }
}
