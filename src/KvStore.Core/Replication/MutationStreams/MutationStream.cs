namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// The numbered mutations. Those of this replica are queued, published, and kept for who missed them; those of others
/// are applied in any order, acknowledged without gaps, and never published again.
/// </summary>
internal sealed partial class MutationStream(ReplicaContext context, Peers peers, Contents contents)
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
    private readonly MutationParts _parts = new(context);
    private Backlog _backlog = new(context.Settings.BacklogBytes);

    // Where the open transaction began, if it can be rolled back.
    private PendingMutations.Savepoint? _savepoint;
    private long _compactAtBytes;
    private long _acknowledgeAtMs;
    private (long Added, long AtMs) _backlogCheck;
    private bool _isAsked;
    private bool _asks;

    public Origins Origins { get; } = new(context, peers.Registrations);

    public Backfills Backfills => field ??= new(context, peers.Registrations, peers, Origins);

    public Causality Causality => field ??= new(context, Origins, Backfills);

    public ClientSessions Sessions => field ??= new(context, peers.Registrations, contents, Origins);

    private ForwardedWaits ForwardedWaits => field ??= new(context, peers, Origins);

    /// <summary>The mutations that are kept for backfills.</summary>
    public Backlog Backlog => _backlog;

    /// <summary>
    /// True while something waits that <see cref="Flush"/> can put into the outbox. Acknowledgements of a replica that
    /// loads can't leave yet: an owner that flushed for their sake would do nothing else until it is done.
    /// </summary>
    public bool NeedsFlush =>
        Origins.Pending.Length > 0 || context.Outbox.HasUnwritten || _asks || MayAcknowledge;

    /// <summary>True between <see cref="BeginTransaction"/> and <see cref="EndTransaction"/>.</summary>
    public bool IsInTransaction { get; private set; }

    /// <summary>Whether mutations were queued that <see cref="RollBack"/> would discard.</summary>
    public bool HasUncommitted => _savepoint is { } savepoint && savepoint.Last != Origins.Pending.Last;

    /// <summary>False while no log, peer, subscriber or backup could read a mutation.</summary>
    public bool HasReaders =>
        context.Settings is { Durable: true } or { PublishesAlone: true } or { MutationTap: not null } || HasPeers
        || contents.Copies.Count > 0;

    /// <summary>False for the only replica. It needs no backlog, since a joiner copies the contents first.</summary>
    public bool HasPeers => peers.HasMembers || peers.Registry.Entries.Count > 1;

    private bool MayAcknowledge => context.Stage.IsServing
        && _acknowledge.Count > 0
        && (_isAsked || context.ElapsedMs >= _acknowledgeAtMs);

    /// <summary>Queues what was accepted here.</summary>
    public void Queue(in EntryRecord record)
    {
        context.Counters.Published++;
        if (!HasReaders && Origins.Pending.Count == 0)
        {
            Origins.Pending.Skip();
            return;
        }
        if (IsInTransaction)
            MakeRoom(EntryRecord.MaxSize(record.Key.Length, record.Value.Length));
        Origins.Pending.Add(record);
        if (Origins.Pending.Length > _compactAtBytes && _savepoint is not null)
            Compact();
        // A large record is not copied again if it ends its message.
        var isFull = Origins.Pending.Length >= context.Settings.MessageBytes
            || record.Value.Length >= RecordBuffer.LargeRecordBytes;
        if (isFull && !IsInTransaction)
            PublishPending();
    }

    /// <summary>What is queued from now on stays together.</summary>
    /// <param name="mayRollBack">Whether <see cref="RollBack"/> may end it.</param>
    public void BeginTransaction(bool mayRollBack)
    {
        // What waits already is in the same message, and must leave all but a little of it to the transaction.
        if (Origins.Pending.Length >= context.Settings.MessageBytes / 2)
            PublishPending();
        IsInTransaction = true;
        _savepoint = mayRollBack ? Origins.Pending.End : null;
        _compactAtBytes = context.Settings.LongestMessageBytes;
    }

    /// <summary>Whether <see cref="RollBack"/> may end the open transaction.</summary>
    public bool MayRollBack => _savepoint is not null;

    /// <summary>The open transaction will not be rolled back.</summary>
    public void ReleaseSavepoint() => _savepoint = null;

    /// <summary>The transaction is complete.</summary>
    public void EndTransaction()
    {
        (IsInTransaction, _savepoint) = (false, null);
        if (Origins.Pending.Length >= context.Settings.MessageBytes || Origins.Pending.HasFull)
            PublishPending();
    }

    /// <summary>Ends the transaction, and discards its mutations.</summary>
    public void RollBack()
    {
        var savepoint = _savepoint ?? throw new CorruptStateException("No open transaction can be rolled back.");
        context.Counters.Published -= Origins.Pending.Last - savepoint.Last;
        Origins.Pending.RollBack(savepoint);
        EndTransaction();
    }

    /// <summary>Applies an entry that this replica has committed as the leader, and usually publishes it.</summary>
    public void Commit(Mutations entry, bool isPublished)
    {
        context.Settings.MutationTap?.Invoke(entry);
        entry = ForPeers(entry);
        Take(entry);
        context.Counters.Published += entry.Count - 1;
        context.Counters.MessagesPublished++;
        if (!isPublished)
            return;
        // A majority has it on disk, so it need not wait for this replica's log.
        foreach (var part in _parts.Split(entry))
            context.Outbox.PublishAtOnce(part);
    }

    /// <summary>Sends one peer a committed entry that is not published.</summary>
    public void SendCommitted(IncarnationId peer, Mutations entry)
    {
        foreach (var part in _parts.Split(ForPeers(entry)))
            context.Outbox.SendAtOnce(peer, part);
    }

    /// <summary>Time has passed.</summary>
    public void Tick()
    {
        _parts.DiscardOverdue();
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
        if (_asks)
            AskAcknowledgementsOf(context.Identity.Incarnation, number: 0);
        _asks = false;
        if (MayAcknowledge)
            AcknowledgeOrigins();
    }

    /// <summary>Asks the peers for acknowledgements with the next flush: a client waits for them.</summary>
    public void AskAcknowledgements() => _asks = true;

    /// <summary>Asks the peers now how much they have of an origin.</summary>
    public void AskAcknowledgementsOf(IncarnationId origin, long number) =>
        context.Outbox.PublishAfterWrite(new AcknowledgeRequest(context.Identity.Incarnation, origin, number));

    /// <summary>An origin waits for what this replica holds of it.</summary>
    public void OnAcknowledgeRequest(AcknowledgeRequest request)
    {
        if (Origins.Find(request.Replica) is null)
            return;
        if (request.Origin != request.Replica)
        {
            ForwardedWaits.OnRequest(request);
            return;
        }
        _acknowledge.Add(request.Replica);
        _isAsked = true;
    }

    public void PublishPending()
    {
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
            peer.LastReport = (message.Origin, message.Applied);
    }

    /// <summary>A peer holds this replica's mutations up to a number.</summary>
    public void NoteAcknowledged(Peer peer, long applied) =>
        peer.Acknowledged = Math.Max(peer.Acknowledged, Math.Min(applied, Origins.Pending.Last));

    /// <summary>Sends what the backlog has from a number on, about as much at once as the asker can be given.</summary>
    public void OnBackfillRequest(BackfillRequest request)
    {
        if (request.Origin == context.Identity.Incarnation)
            PublishPending();
        long sent = 0;
        var bytes = 0;
        foreach (var message in _backlog.From(request.Origin, request.From))
        {
            foreach (var part in _parts.Split(ForPeers(message)))
                context.Outbox.SendAfterWrite(request.Replica, part);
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
        Backfills.Clear();
        _covered = default;
        _backlog = new Backlog(context.Settings.BacklogBytes);
    }

    // What is not synced may be lost in a crash, and asked for again. A replica that is away counts by its last report.
    private void TrimBacklog()
    {
        _backlogCheck.AtMs = context.ElapsedMs + context.Settings.StatusIntervalMs;
        if (peers.Registrations.AgreedReports() is { } reports)
            _backlog.Trim(reports.Select(static r => r.Status.Synced).Aggregate(Origins.Synced, VersionVector.Min));
    }

    private void MakeRoom(int recordBytes)
    {
        if (Origins.Pending.Count > 0 && Origins.Pending.Length > context.Settings.LongestAtomicBytes - recordBytes)
        {
            Origins.Pending.Close();
            _compactAtBytes = context.Settings.LongestMessageBytes;
        }
    }

    // Each change of a large string queues all of it. Doubling the threshold keeps the work linear.
    private void Compact()
    {
        var before = Origins.Pending.Last;
        Origins.Pending.DiscardOverwritten(_savepoint!.Value, contents.Keyspace);
        context.Counters.Published -= before - Origins.Pending.Last;
        _compactAtBytes = Math.Max(context.Settings.LongestMessageBytes, 2L * Origins.Pending.Length);
    }

    private void Publish(Mutations message)
    {
        contents.Copies.Add(message);
        if (HasPeers)
            _backlog.Add(message);
        context.Settings.MutationTap?.Invoke(message);
        context.Outbox.PersistNow(new MutationsItem(message));
        context.Counters.MessagesPublished++;
        message = ForPeers(message);
        if (_parts.IsOneMessage(message))
        {
            context.Outbox.PublishAfterWrite(message);
            return;
        }
        foreach (var part in _parts.Split(message))
            context.Outbox.PublishAfterWrite(part);
    }

    private Mutations ForPeers(Mutations message)
    {
        if (message.Origin == peers.Registrations.CommitOrigin)
            message = message with { Sender = context.Identity.Incarnation };
        return context.Dependencies() is { Count: > 0 } writes ? message with { Dependencies = writes } : message;
    }

    private void AcknowledgeOrigins()
    {
        _acknowledge.Remove(peers.Registrations.CommitOrigin);
        foreach (var origin in _acknowledge)
            context.Outbox.SendAfterWrite(
                origin, new Acknowledge(context.Identity.Incarnation, origin, Origins.AppliedOf(origin)));
        context.Counters.Acknowledgements += _acknowledge.Count;
        _acknowledge.Clear();
        _isAsked = false;
        _acknowledgeAtMs = context.ElapsedMs + AcknowledgeIntervalMs;
    }
}
