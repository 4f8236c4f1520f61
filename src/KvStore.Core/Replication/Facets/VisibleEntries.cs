using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Facets;

/// <summary>
/// Leaves out the members that have lost to another type under their key. In a backup they would replace the winner.
/// </summary>
internal ref struct VisibleEntries<TVisitor>(Keyspace keyspace, long nowMs, TVisitor visitor) : IEntryVisitor
    where TVisitor : IEntryVisitor, allows ref struct
{
    private TVisitor _visitor = visitor;
    private byte[] _owner = [];

    public readonly TVisitor Visitor => _visitor;

    public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        if (!StorageKey.NamesMember(key) || IsVisible(StorageKey.Parse(key)))
            _visitor.Visit(key, entry);
    }

    private bool IsVisible(StorageKey member)
    {
        var owner = member.Owner.In(ref _owner);
        // The first lookup decides as a rule, and does not count as a use of the key.
        return keyspace.CountMembers(owner).Type == member.Collection
            || keyspace.Members(owner, nowMs, out _).Type == member.Collection;
    }
}
