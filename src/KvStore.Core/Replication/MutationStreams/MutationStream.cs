using KvStore.Core.Storage;

namespace KvStore.Core.Replication.MutationStreams;

// Mutation streams are the fast path of replication. Any replica may publish writes, and the last writer wins. The
// streams are asynchronous and may lose messages, and anti-entropy guarantees convergence (SyncReceiver).
//
// 1. An origin, which is one incarnation of a node, stamps a write with a version, stores it and logs it.
// 2. It gives the mutation its next number, and publishes it at most once.
// 3. Each replica applies it, and keeps a version vector: for each origin, the number up to which it has every
//    mutation. It acknowledges that number.
// 4. A skipped number, or the status that replicas send every 500 ms, reveals a gap.
// 5. The replica requests a backfill from the origin's bounded Backlog, or from a peer that is more likely to answer
//    (Backfills). If no backlog reaches back far enough, it starts a sync session.
//
// No timeout can tell lost data from slow data. So a node first sends a marker after the data, and waits up to 20 s for
// its echo (Markers). It does this before it asks for mutations that may be in flight, and before it repeats a
// backfill, a session's request, a chunk of a slot move or more than 16 KiB of a link.
//
// A node may refuse its own clients' writes with MISCONF. It does not reject a mutation that another node has accepted,
// because the gap would be permanent. Instead, WriteWindow bounds how far healthy peers fall behind.
//
// A node that has never had a peer keeps no backlog. If it has no log either, the server numbers its mutations without
// encoding them (PublishesAlone).
//
// A mutation names the version that it replaced, so both authors can tell concurrent writes from an overwrite
// (ConflictDetector). The losing write goes into a journal in memory, which CONFLICTS reads. A conflict that only a
// sync session finds is marked as possible, because its history is unknown.
//
// The replica sends messages of any size, and the node cuts the large ones into parts (LargeMessages).

/// <summary>
/// The numbered mutations. Those of this replica are queued, published, and kept for who missed them; those of others
/// are applied in any order, acknowledged without gaps, and never published again.
/// </summary>
/// <remarks>
/// Invariants: an origin's applied number never crosses a gap. This replica's own mutations leave only after they are
/// written to its log.
/// </remarks>
internal sealed partial class MutationStream(
    ReplicaContext context, Peers peers, Contents contents, Definitions definitions)
{
    /// <summary>
    /// Acknowledgements leave no more often than that, unless an origin asks: nothing else waits for them.
    /// </summary>
    private const long AcknowledgeIntervalMs = 100;

    /// <summary>After so long without a mutation, the backlog drops what no replica can ask for.</summary>
    private const long BacklogQuietMs = 2_000;

    /// <summary>What a message of a backfill costs beside its records, roughly: the objects that hold it.</summary>
    private const int MessageOverheadBytes = 160;

    private readonly HashSet<IncarnationId> _acknowledge = [];
    private Backlog _backlog = new(context.Settings.BacklogBytes);
    private long _acknowledgeAtMs;
    private (long Added, long AtMs) _backlogCheck;
    private bool _isAsked;
    private bool _isAskedByClient;
    private bool _asks;
    private bool _asksForClient;
    private long _askedCommit;

    public Origins Origins { get; } = new(context, peers.Registrations);

    public Definitions Definitions => definitions;

    public WriteWindow Window { get; } = new(context, peers);

    public Backfills Backfills => field ??= new(context, peers.Registrations, peers, Origins);

    public Causality Causality => field ??= new(context, peers, Origins, Backfills);

    public ClientSessions Sessions => field ??= new(context, peers.Registrations, contents, Origins);

    public DocumentFetches Documents => field ??= new(context, peers, contents, this);

    public ReceiptFetches Receipts { get; } = new(context, peers);

    public KeptReplies Kept { get; } = new(context);

    public KeptTransfers KeptTransfers => field ??= new(context, peers, this);

    public Reruns Reruns => field ??= new(context, contents, Origins.Boundaries);

    public CopyWait CopyWait => field ??= new(context, peers, this);

    public CopyConfirmations Confirmations => field ??= new(context, peers, Origins);

    public RequestedSyncs Syncs => field ??= new(context, peers, Origins);

    private ForwardedWaits ForwardedWaits => field ??= new(context, peers, Origins, Window);

    /// <summary>While it is set, a message that is due waits for the end of the command.</summary>
    public IRunningRequest? Request { get; set; }

    /// <summary>The mutations that are kept for backfills.</summary>
    public Backlog Backlog => _backlog;

    /// <summary>
    /// True while something waits that <see cref="Flush"/> can put into the outbox. Acknowledgements of a replica that
    /// loads can't leave yet: an owner that flushed for their sake would do nothing else until it is done.
    /// </summary>
    public bool NeedsFlush =>
        Origins.Pending.Length > 0 || context.Outbox.HasUnwritten || _asks || _askedCommit > 0 || MayAcknowledge
        || ForwardedWaits.HasAnswers || CopyWait.NeedsFlush || Confirmations.NeedsFlush || Syncs.NeedsFlush
        || Window.HasUnmarkedSlice || KeptTransfers.NeedsFlush;

    /// <summary>False while no log, peer or subscriber could read a mutation.</summary>
    public bool HasReaders =>
        context.Settings is { Durable: true } or { PublishesAlone: true } or { MutationTap: not null } || HasPeers;

    /// <summary>False for the only replica. It needs no backlog, since a joiner copies the contents first.</summary>
    public bool HasPeers => peers.HasMembers || peers.Registry.Entries.Count > 1;

    // While the log or an index is behind, only statuses and WAIT acknowledge, which slows the peers' writers too.
    private bool MayAcknowledge => context.Stage.IsServing
        && _acknowledge.Count > 0
        && (_isAskedByClient || !Window.AwaitsThisNode)
        && (_isAsked || context.ElapsedMs >= _acknowledgeAtMs);

    /// <summary>Queues the mutation of a write outside any transaction.</summary>
    public void Queue(in EntryRecord record)
    {
        context.Counters.Published++;
        if (TrySkip())
            return;
        Origins.Pending.Add(record);
        // A large record is not copied again if it ends its message.
        if (Origins.Pending.Length >= context.Settings.MessageBytes
            || record.Value.Length >= RecordBuffer.LargeRecordBytes || Origins.Pending.HasDocument)
            PublishAfterCommand();
    }

    /// <summary>Publishes now, or leaves that to the running request.</summary>
    public void PublishAfterCommand()
    {
        if (Request is null)
            PublishPending();
    }

    /// <summary>Uses up the next number without a record, if nobody would read it.</summary>
    public bool TrySkip()
    {
        if (HasReaders || Origins.Pending.Count > 0)
            return false;
        Origins.Pending.Skip();
        return true;
    }

    /// <summary>Applies an entry that this replica has committed as the leader, and usually publishes it.</summary>
    public void Commit(Mutations entry, bool isPublished, bool wasDrafted)
    {
        context.Settings.MutationTap?.Invoke(entry);
        entry = ForPeers(entry);
        contents.Keyspace.Changes.Stage = wasDrafted ? WriteStage.Decided : WriteStage.Committed;
        Take(entry);
        contents.Keyspace.Changes.Stage = WriteStage.Committed;
        context.Counters.Published += entry.Count - 1;
        context.Counters.MessagesPublished++;
        if (Window.Add(entry) && peers.HasMembers)
            _askedCommit = entry.Last;
        // A majority has it on disk, so it need not wait for this replica's log.
        if (isPublished)
            context.Outbox.PublishAtOnce(entry);
    }

    /// <summary>Sends one peer a committed entry that is not published.</summary>
    public void SendCommitted(IncarnationId peer, Mutations entry) => context.Outbox.SendAtOnce(peer, ForPeers(entry));

    /// <summary>Time has passed.</summary>
    public void Tick()
    {
        TakeDelayed();
        Window.Tick();
        CopyWait.Tick();
        Confirmations.Tick();
        Syncs.Tick();
        Receipts.Tick();
        Kept.Tick();
        KeptTransfers.Tick();
        if (_backlog.Added != _backlogCheck.Added)
            _backlogCheck = (_backlog.Added, context.ElapsedMs + BacklogQuietMs);
        else if (_backlog.IsLarge && context.ElapsedMs >= _backlogCheck.AtMs)
            TrimBacklog();
    }

    /// <summary>
    /// Puts what has collected into the outbox: pending mutations as one message, and one acknowledgement for each
    /// origin.
    /// </summary>
    public void Flush()
    {
        context.Outbox.Flush();
        PublishPending();
        _asks |= Window.MarkSlices(Origins.Pending.Last);
        CopyWait.Flush();
        Confirmations.Flush();
        Syncs.Flush();
        KeptTransfers.Flush();
        if (_asks)
            AskAcknowledgementsOf(context.Identity.Incarnation, _asksForClient ? 0 : Origins.Pending.Last);
        if (_askedCommit > 0)
            AskAcknowledgementsOf(peers.Registrations.CommitOrigin, _askedCommit);
        (_asks, _asksForClient, _askedCommit) = (false, false, 0);
        if (MayAcknowledge)
            AcknowledgeOrigins();
        ForwardedWaits.Answer();
    }

    /// <summary>Asks the peers for acknowledgements with the next flush: a client waits for them.</summary>
    public void AskAcknowledgements() => _asks = _asksForClient = true;

    /// <summary>Asks the peers now how much they have of an origin.</summary>
    public void AskAcknowledgementsOf(IncarnationId origin, long number) =>
        context.Outbox.PublishAfterWrite(new AcknowledgeRequest(context.Identity.Incarnation, origin, number));

    /// <summary>An origin waits for what this replica holds of it.</summary>
    public void OnAcknowledgeRequest(AcknowledgeRequest request)
    {
        if (request.Origin != request.Replica)
        {
            ForwardedWaits.OnRequest(request);
            return;
        }
        if (Origins.Find(request.Replica) is null)
            return;
        _acknowledge.Add(request.Replica);
        _isAsked = true;
        // The write window's requests have a number.
        _isAskedByClient |= request.Number == 0;
    }

    public void PublishPending()
    {
        Request?.OnMessageEnding();
        Origins.Pending.HasDocument = false;
        while (Origins.Pending.Take() is { } message)
            Publish(message);
    }

    public void OnAcknowledge(Acknowledge message)
    {
        if (peers.Find(message.Replica) is not { } peer)
            return;
        // One that came late may be about the origin that this process was before.
        if (message.Origin == context.Identity.Incarnation)
            NoteAcknowledged(peer, message.Applied);
        else
            peer.Progress.OnReport(message.Origin, message.Applied);
        Window.Advance();
    }

    /// <summary>A peer holds this replica's mutations up to a number.</summary>
    public void NoteAcknowledged(Peer peer, long applied)
    {
        peer.Progress.OnAcknowledged(Math.Min(applied, Origins.Pending.Last));
        Window.Advance();
    }

    /// <summary>Sends what the backlog has from a number on, about as much at once as the asker can be given.</summary>
    public void OnBackfillRequest(BackfillRequest request)
    {
        if (request.Origin == context.Identity.Incarnation)
            PublishPending();
        long sent = 0;
        var bytes = 0;
        foreach (var message in _backlog.From(request.Origin, request.From))
        {
            context.Outbox.SendAfterWrite(request.Replica, ForPeers(message));
            context.Counters.BackfillsSent++;
            sent += message.Count;
            bytes += message.Records.Length + MessageOverheadBytes;
            if (bytes >= context.Settings.BackfillBytes)
                break;
        }
        var applied = context.Stage.IsServing ? Origins.AppliedOf(request.Origin) : 0;
        context.Outbox.SendAtOnce(
            request.Replica,
            new BackfillEnd(context.Identity.Incarnation, request.Origin, request.From, sent, applied));
    }

    /// <summary>What is held no longer counts, so that no peer may take it for held by a registered replica.</summary>
    public void Clear()
    {
        _acknowledge.Clear();
        _delayed.Clear();
        Backfills.Clear();
        Window.Clear();
        Receipts.Clear();
        KeptTransfers.OnDropped();
        _backlog = new Backlog(context.Settings.BacklogBytes);
    }

    // What is not synced may be lost in a crash, and asked for again. A replica that is away counts by its last report.
    private void TrimBacklog()
    {
        _backlogCheck.AtMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
        if (peers.Registrations.AgreedReports() is { } reports)
            _backlog.Trim(reports.Select(static r => r.Status.Synced).Aggregate(Origins.Synced, VersionVector.Min));
    }

    private void Publish(Mutations message)
    {
        if (HasPeers)
            Keep(message);
        _asks |= peers.HasMembers && Window.Add(message);
        context.Settings.MutationTap?.Invoke(message);
        context.Outbox.PersistNow(new MutationsItem(message));
        context.Counters.MessagesPublished++;
        context.Outbox.PublishAfterWrite(ForPeers(message));
    }

    private void Keep(Mutations message)
    {
        if (message.Records.Length > context.Settings.LongestMessageBytes)
            _backlog.AddAnySize(message);
        else
            _backlog.Add(message);
    }

    private Mutations ForPeers(Mutations message)
    {
        if (message.Origin == peers.Registrations.CommitOrigin)
            message = message with { Sender = context.Identity.Incarnation };
        var writes = context.ForeignWrites.Position;
        return writes.Count > 0 ? message with { Dependencies = writes } : message;
    }

    private void AcknowledgeOrigins()
    {
        _acknowledge.Remove(peers.Registrations.CommitOrigin);
        foreach (var origin in _acknowledge)
            context.Outbox.SendAfterWrite(
                origin, new Acknowledge(context.Identity.Incarnation, origin, Origins.AppliedOf(origin)));
        context.Counters.Acknowledgements += _acknowledge.Count;
        _acknowledge.Clear();
        _isAsked = _isAskedByClient = false;
        _acknowledgeAtMs = context.ElapsedMs + AcknowledgeIntervalMs;
    }
}
