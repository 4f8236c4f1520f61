using KvStore.Commands.Views;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Storage;

namespace KvStore.Commands.Replicas;

/// <summary>The collections of one type in one database of a replica.</summary>
internal sealed class CollectionsView(ReplicaData data, int database, KeyType type) : ICollections
{
    private byte[] _name = [];

    /// <inheritdoc/>
    public int Count(ReadOnlySpan<byte> key)
    {
        var members = data.CountMembers(Name(key));
        var count = members.Type != type ? 0 : members.MayHaveExpired ? CountUnexpired(key) : members.Live;
        if (count == 0)
            ThrowIfOtherType(key);
        return count;
    }

    /// <inheritdoc/>
    public MemberList Members(ReadOnlySpan<byte> key)
    {
        var members = new MemberCopies();
        Visit(key, ref members);
        return new MemberList(type, members.All);
    }

    /// <inheritdoc/>
    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value) =>
        Set(key, member, value);

    /// <inheritdoc/>
    public bool TryGet(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, out EntryView entry)
    {
        if (data.TryGet(Name(key, member), out entry))
            return true;
        ThrowIfOtherType(key);
        return false;
    }

    /// <inheritdoc/>
    public bool Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value)
    {
        var exists = TryGet(key, member, out var entry);
        var expiresAtMs = exists ? entry.ExpiresAtMs : data.ExpiryOfCollection(Name(key));
        data.Set(Name(key, member), value, expiresAtMs);
        return !exists;
    }

    /// <inheritdoc/>
    public bool Delete(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member)
    {
        if (data.Delete(Name(key, member)))
            return true;
        ThrowIfOtherType(key);
        return false;
    }

    /// <inheritdoc/>
    public void Visit<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        ThrowIfOtherType(key);
        data.VisitMembers(Name(key), ref visitor);
    }

    /// <inheritdoc/>
    public void Replace(ReadOnlySpan<byte> key, IEnumerable<(byte[] Name, byte[] Value)> members, long expiresAtMs)
    {
        data.Delete(Name(key));
        foreach (var (member, value) in members)
            data.Set(Name(key, member), value, expiresAtMs);
    }

    private int CountUnexpired(ReadOnlySpan<byte> key)
    {
        var counter = new Counter();
        data.VisitMembers(Name(key), ref counter);
        return counter.Count;
    }

    private void ThrowIfOtherType(ReadOnlySpan<byte> key)
    {
        data.TryGet(Name(key), out _, out var found);
        if (found != type && found != KeyType.None)
            throw new WrongTypeException();
    }

    // A name is valid until the next one is made.
    private ReadOnlySpan<byte> Name(ReadOnlySpan<byte> key) => new StorageKey(database, key).In(ref _name);

    private ReadOnlySpan<byte> Name(ReadOnlySpan<byte> key, ReadOnlySpan<byte> member) =>
        new StorageKey(database, key, type, member).In(ref _name);

    private struct Counter : IEntryVisitor
    {
        public int Count { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => Count++;
    }
}
