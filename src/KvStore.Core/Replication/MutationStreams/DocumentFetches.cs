namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Asks an origin for the documents whose patches lack their bases here, since every round waits for that gap. It is a
/// shortcut: if it fails, a sync session closes the gap. Its requests and replies have the id 0.
/// </summary>
internal sealed class DocumentFetches(ReplicaContext context, Peers peers, Contents contents, MutationStream stream)
{
    // Only a leader patches, so one is enough.
    private Mutations? _refused;

    private IncarnationId Self => context.Identity.Incarnation;

    public void OnRefused(Mutations message)
    {
        if (!context.Stage.IsServing || peers.Find(message.Origin) is null
            || (_refused?.Origin == message.Origin && _refused.First == message.First))
            return;
        _refused = message;
        foreach (var chain in PatchChain.AllOf(message).Where(chain => !chain.AppliesTo(contents.Keyspace)))
            context.Outbox.SendAtOnce(message.Origin, new ValuesRequest(Self, Id: 0, message.First, [chain.Name]));
    }

    /// <summary>False for a message that is not part of such a fetch.</summary>
    public bool TryReceive(PeerMessage message)
    {
        if (message is ValuesRequest { Id: 0, Names: [var name] } request)
            Answer(request.Replica, name.Span);
        else if (message is ValuesReply { Id: 0, Count: 1 } reply)
            OnReply(reply);
        else
            return false;
        return true;
    }

    /// <summary>Frees a message whose gap is closed.</summary>
    public void Tick()
    {
        if (_refused is { } message && stream.Origins.AppliedOf(message.Origin) >= message.Last)
            _refused = null;
    }

    private void Answer(IncarnationId peer, ReadOnlySpan<byte> name)
    {
        stream.PublishPending();
        if (contents.Keyspace.IsSuspect(Storage.Slot.Of(name))
            || !contents.Keyspace.TryGet(name, out var entry) || entry.Version.Incarnation != Self
            || !entry.IsReadable)
            return;
        var records = EntriesItem.Of(EntryRecord.Of(name, entry)).Records;
        context.Outbox.SendAfterWrite(peer, new ValuesReply(Self, Id: 0, Answered: 1, Count: 1, records));
    }

    // The entry passes the origin filter, like a mutation that arrives out of order.
    private void OnReply(ValuesReply reply)
    {
        var records = reply.Records.Span;
        var record = EntryRecord.Read(ref records, IncarnationId.None);
        if (_refused is not { } message || record.Version.Incarnation != message.Origin
            || record.Kind >= RecordKind.Flush || !context.Stage.IsServing || !peers.Registry.IsCurrent(message.Origin))
            return;
        if (stream.Merge(record))
            context.Outbox.Persist(EntriesItem.Of(record));
        stream.Receive(message);
    }
}
