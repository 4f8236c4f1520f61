namespace KvStore.Core.Replication.Metadata;

/// <summary>
/// Logs and sends changes of definitions. One transaction may make thousands, so this node's changes of one turn are
/// combined. They are logged in that turn, so that the client's reply waits for the disk as a write's does.
/// </summary>
internal sealed class DefinitionOutbox(ReplicaContext context, Peers peers)
{
    private Outbox Outbox => context.Outbox;

    private IncarnationId Self => context.Identity.Incarnation;

    private bool HasMap => context.Map.Lineage != 0;

    /// <summary>The items that store a set, whatever was logged before.</summary>
    public static LogItem[] ItemsOf(DefinitionSet set) => set.IsSplit
        ? [new IndexesItem(set.IndexTree, IsWhole: true), new UsersItem(set.Bytes)]
        : [new UsersItem(set.Bytes)];

    public MapUpdate WithMap(DefinitionSet set) => new(Self, context.Map) { Definitions = set.Head };

    /// <summary>Logs the difference between two sets, and sends it to the other nodes if asked to.</summary>
    public void Add(DefinitionSet before, DefinitionSet after, bool isAnnounced)
    {
        if (after.IsSplit && !(before.IsSplit && after.IndexTree.Hash == before.IndexTree.Hash))
        {
            var changes = IndexTree.Of(after.IndexTree.Except(before.IndexTree));
            // A merge cannot express that entries were discarded.
            var isMerge = before.IsSplit && before.Merge(changes).IndexTree.Hash == after.IndexTree.Hash;
            Log(new IndexesItem(isMerge ? changes : after.IndexTree, IsWhole: !isMerge), isAnnounced);
            if (isAnnounced)
                Send(changes);
        }
        if (after.HasSameHead(before))
            return;
        var item = new UsersItem(after.Bytes);
        if (!isAnnounced || !Outbox.TryReplaceLast<UsersItem>(_ => item))
            Outbox.PersistNow(item);
        if (isAnnounced)
            SendHead(after);
    }

    private void Log(IndexesItem item, bool isAnnounced)
    {
        if (!isAnnounced || item.IsWhole
            || !Outbox.TryReplaceLast<IndexesItem>(last => last with { Indexes = last.Indexes.Merge(item.Indexes) }))
            Outbox.PersistNow(item);
    }

    private void Send(IndexTree changes)
    {
        if (!HasMap && !peers.HasMembers)
            return;
        var lineage = context.Map.Lineage;
        var last = Outbox.Effects.LastOrDefault(e => e.Message is IndexUpdate sent && sent.Lineage == lineage).Message;
        var update = new IndexUpdate(Self, lineage, (last as IndexUpdate)?.Changes.Merge(changes) ?? changes);
        Outbox.Supersede(HasMap ? EffectKind.Announce : EffectKind.Broadcast, update, m => ReferenceEquals(m, last));
    }

    private void SendHead(DefinitionSet set)
    {
        if (HasMap)
            Outbox.Supersede(
                EffectKind.Announce, WithMap(set), m => m is MapUpdate sent && ReferenceEquals(sent.Map, context.Map));
        else if (peers.HasMembers)
            Outbox.Supersede(EffectKind.Broadcast, new UsersUpdate(Self, set.Head), static old => old is UsersUpdate);
    }
}
