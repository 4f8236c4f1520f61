using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// The durable state of consensus on one replica: the highest term that it has promised, and the one entry that it has
/// proposed or accepted and does not know to be decided. That entry is not in the keyspace.
/// </summary>
internal sealed class Tail(
    ReplicaContext context, Registrations registrations, Origins origins, UndecidedRenewals renewals)
{
    private readonly SyncedValue<VersionStamp> _promised = context.Durability.Track(VersionStamp.None);
    private Proposal? _proposal;
    private ulong _lowestClock;

    // The last position and the highest entry that a leader may have counted on.
    private (VersionVector Position, long Entry) _acknowledged = (VersionVector.Empty, 0);
    private bool _hasStoredOwnForgetting;

    /// <summary>The state that this replica had as a voter, from its rebuild until it installs an epoch.</summary>
    public AcknowledgedItem? Suspended { get; set; }

    public VersionStamp Promised { get => _promised.Written; private set => _promised.Written = value; }

    public VersionStamp SyncedPromise => _promised.Synced;

    /// <summary>The number of the last committed mutation that is applied here without a gap.</summary>
    public long Committed => origins.AppliedOf(registrations.CommitOrigin);

    /// <summary>The clock of that mutation.</summary>
    public ulong CommittedClock => origins.Find(registrations.CommitOrigin)?.Clock ?? 0;

    /// <summary>The last mutation beyond a gap that is known to be committed; the default if there is no gap.</summary>
    public OriginMark LastBeyond
    {
        get
        {
            var beyond = origins.Find(registrations.CommitOrigin)?.Beyond;
            OriginMark applied = beyond is [.., var last] ? new(last.Last, last.Clock) : default;
            // An entry is proposed only after all earlier ones were committed.
            var beforeTail = Undecided.Number - 1;
            return beforeTail > Math.Max(Committed, applied.Number) ? new(beforeTail, _lowestClock - 1) : applied;
        }
    }

    /// <summary>The undecided entry; null for none.</summary>
    public Proposal? Proposal
    {
        get
        {
            if (_proposal?.Entry is { } entry && entry.First <= origins.AppliedOf(entry.Origin))
                _proposal = null;
            return _proposal?.Entry.Origin == registrations.CommitOrigin ? _proposal : null;
        }
    }

    public UndecidedEntry Undecided => Proposal is { } tail ? new(tail.Entry.First, tail.Term, _lowestClock) : default;

    /// <summary>What a snapshot must store.</summary>
    public IEnumerable<LogItem> Items
    {
        get
        {
            if (Promised != VersionStamp.None)
                yield return new PromiseItem(Promised);
            if (Proposal is { } proposal)
                yield return new TailItem(proposal);
            if (Suspended is { } suspended)
                yield return suspended;
        }
    }

    /// <summary>Logs a promise, even one that was given before, so that a sync follows.</summary>
    public void Promise(VersionStamp term)
    {
        Restore(term);
        context.Outbox.Persist(new PromiseItem(Promised));
    }

    /// <summary>Stores an entry, unless its number is decided or this replica has one of a later term.</summary>
    /// <returns>Whether the log has a new item.</returns>
    public bool Accept(Proposal proposal)
    {
        if (Includes(new UndecidedEntry(proposal.Entry.First, proposal.Term, Clock: 0)))
            return false;
        Restore(proposal);
        context.Outbox.Persist(new TailItem(proposal));
        return true;
    }

    /// <summary>Whether this replica has another's tail, or something that replaces it.</summary>
    public bool Includes(UndecidedEntry other) => other.Number <= Committed
        || (Proposal is { } own && (own.Entry.First, own.Term).CompareTo((other.Number, other.Term)) >= 0);

    /// <summary>Gives up commits that no voter can read, so that later numbers are not decided twice.</summary>
    public void SkipTo(OriginMark mark)
    {
        origins.Of(registrations.CommitOrigin).CoverUpTo(mark);
        renewals.OnApplied(registrations.CommitOrigin, Committed);
        context.Outbox.Persist(new CoveredItem(new([new(registrations.CommitOrigin, mark)])));
    }

    /// <summary>Begins a wait for this replica's undecided entry, to which the caller adds the peers' writes.</summary>
    public AwaitedWrites AwaitWrites() =>
        new(registrations, Undecided.Number, (origin, number) => origins.AppliedOf(origin) < number);

    public void Restore(VersionStamp promised)
    {
        context.Clock.Observe(promised.Clock);
        if (promised > Promised)
            Promised = promised;
    }

    public void Restore(Proposal proposal)
    {
        var entry = proposal.Entry;
        var records = entry.Records.Span;
        var isSameNumber = _proposal?.Entry.First == entry.First && _proposal.Entry.Origin == entry.Origin;
        var clock = EntryRecord.Read(ref records, entry.Origin).Version.Clock;
        // An entry that this one replaces may still be committed, from another voter's tail.
        _lowestClock = isSameNumber ? Math.Min(_lowestClock, clock) : clock;
        _proposal = proposal;
        renewals.Keep(entry);
        renewals.Bases.Keep(entry, isTail: true);
        _hasStoredOwnForgetting |= RegistryDecision.Read(entry)?.Find(context.Identity.ReplicaId)?.Forgotten == true;
        Restore(proposal.Term);
    }

    /// <summary>Notes an acknowledgement. A later one's position covers every round that was committed.</summary>
    public void NoteAcknowledged(VersionVector position, long entry = 0) => _acknowledged =
        (position, Math.Max(Math.Max(entry, _acknowledged.Entry), position[registrations.CommitOrigin].Number));

    /// <summary>The new voters of an epoch stand in for the old ones that acknowledged these entries.</summary>
    public void NoteInstalled() => NoteAcknowledged(_acknowledged.Position, Math.Max(Committed, Undecided.Number));

    /// <summary>Logs <see cref="Suspended"/>.</summary>
    /// <param name="available">Limits the position, except for its committed entries.</param>
    /// <param name="voted">The writes of a term's stream that it may have voted for.</param>
    public void Suspend(VersionVector available, VersionVector voted)
    {
        var last = Math.Max(_acknowledged.Entry, Undecided.Number);
        // An entry that forgets this replica, or the empty one after it, may need its vote to be committed.
        var kept = Proposal is { Entry.Count: 1 } proposal && proposal.Entry.First == last ? proposal : null;
        var origin = registrations.CommitOrigin;
        var position = VersionVector.Max(VersionVector.Min(_acknowledged.Position, available), voted)
            .Where(mark => mark.Key != origin)
            .Append(new(origin, new OriginMark(kept is null ? last : last - 1, Clock: 0)));
        Suspended = new(context.Identity.ReplicaId, new(position), _hasStoredOwnForgetting, kept);
        context.Outbox.Persist(Suspended);
    }

    /// <summary>Takes back the state of an earlier identity, and logs something, so that a sync follows.</summary>
    public void Resume(AcknowledgedItem suspended)
    {
        NoteAcknowledged(suspended.Position, suspended.Tail?.Entry.First ?? 0);
        if (suspended.Tail is not { } kept || !Accept(kept))
            Promise(Promised);
    }

    /// <summary>Forgets all but the promise, because the replica gives up its contents.</summary>
    public void Clear() =>
        (_proposal, _acknowledged, _hasStoredOwnForgetting) = (null, (VersionVector.Empty, 0), false);
}
