namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Everything for which a client waits on other replicas: consensus, acknowledgements (WAIT) and session tokens.
/// </summary>
/// <remarks>
/// Invariants: a leader has at most one undecided entry, which follows the last committed one. A term begins and a
/// round commits only with a majority. A voter's promise only grows, and is on its disk before it answers.
/// </remarks>
public sealed class Quorum
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly MutationStream _stream;
    private readonly DefinitionQuorum _definitions;
    private readonly LargeEntries _large;
    private readonly RenewedValues _renewed;
    private readonly Voter _voter;
    private readonly Proposer _proposer;
    private readonly Fence _fence;
    private readonly Ballot _ballot;
    private readonly CommitAnswers _answers;
    private readonly MissingMajority _missing;

    internal Quorum(
        ReplicaContext context,
        Peers peers,
        Contents contents,
        MutationStream stream,
        ReplicaData data,
        Leadership leadership)
    {
        (_context, _peers, _stream) = (context, peers, stream);
        var (registrations, origins) = (peers.Registrations, stream.Origins);
        Tail = new(context, registrations, origins, contents.Renewals);
        _renewed = new(context, peers, contents, Tail);
        Electorate = new(context, Tail, registrations, peers, _renewed, stream);
        Reserved = new(context, registrations, peers, contents, stream.Causality, Tail);
        Roll = new(context, registrations, peers);
        _definitions = new(context, peers, Electorate);
        _large = new(context, peers, Tail);
        var outOfOrder = new OutOfOrderWrites(context, registrations, peers, origins);
        _voter = new(context, Electorate, Tail, _large, outOfOrder, _renewed, stream);
        _ballot = new(context, peers, stream.Causality, Electorate, Tail);
        Commits = new(context, peers, origins, Electorate, _ballot);
        _answers = new(context, peers, origins, _ballot, Commits);
        _missing = new(context, peers, origins, Electorate, Roll, leadership);
        _fence = new(context, origins, Tail, leadership);
        var takeovers = new Takeovers(context, peers, origins, Electorate, leadership);
        _proposer = new(context, peers, Electorate, leadership, Tail, _large, _voter, stream, takeovers, _ballot);
        Sequencer = new(
            context, peers, Electorate, leadership, _proposer, Tail, data.Writes, stream);
        Reads = new(context, registrations, Electorate, leadership, Tail, stream, contents);
        ReadAnswers = new(context, Electorate, Tail, _voter, _proposer, stream);
    }

    internal Tail Tail { get; }

    internal VoterRoll Roll { get; }

    internal bool NeedsFlush => Commits.NeedsFlush || _answers.NeedsFlush;

    /// <summary>Why this node has no leader and cannot expect one; null if it has, or can.</summary>
    public string? MissingMajority => _missing.Cause;

    /// <summary>The same, unless commands then run at level one.</summary>
    public string? Refusal => _context.Settings.ServesWithoutMajority ? null : MissingMajority;

    /// <summary>True while a new database has had no term, and peers are there that may still be loading.</summary>
    public bool AwaitsFirstVoters => _missing.IsForming;

    /// <summary>Says when a reply at the default level may leave.</summary>
    public Commits Commits { get; }

    /// <summary>Commits the rounds of commands above level leader.</summary>
    public Sequencer Sequencer { get; }

    /// <summary>Lets a follower serve linearizable reads.</summary>
    public ReadIndex Reads { get; }

    /// <summary>Answers the followers that do.</summary>
    public ReadAnswers ReadAnswers { get; }

    /// <summary>Whether this replica votes at the levels above one.</summary>
    public bool IsVoting => Electorate.IsVoting;

    /// <summary>Which running voters cannot vote yet, and for whom they wait; null if all of them can.</summary>
    public string? PendingVoters =>
        Electorate.Pending ?? (Roll.IsJoining ? $"{_context.Identity.Name} is about to take its vote" : null);

    /// <summary>True while this voter's answer or a WAITAOF waits for a sync, whatever the fsync policy is.</summary>
    public bool AwaitsSync =>
        _voter.AwaitsSync || _definitions.AwaitsSync || Reserved.AwaitsSync || _stream.Syncs.AwaitsSync
        || _ballot.AwaitsSync;

    /// <summary>Chooses the voters that a round asks first.</summary>
    public Thrift Thrift => _proposer.Thrift;

    /// <summary>True while this replica is meant to complete a majority, but cannot vote yet.</summary>
    public bool AwaitsVote => Electorate.AwaitsVote || Roll.IsJoining;

    /// <summary>True once this replica votes, if it is meant to, and no running voter is still changing.</summary>
    public bool AreVotersSettled => (IsVoting || !IsMeantToVote) && PendingVoters is null;

    /// <summary>True if this replica has lost its vote, although <c>kv.consistency.votes</c> is on.</summary>
    public bool LacksVote => HasLostVote && _context.Settings.TakesVote;

    /// <summary>Whether an operator removed this replica from the voters.</summary>
    internal bool HasLostVote =>
        _peers.Registry.Find(_context.Identity.ReplicaId) is { VoteChanges: > 0, Votes: false };

    internal Electorate Electorate { get; }

    internal ReservedVote Reserved { get; }

    private bool IsMeantToVote => _context.Settings.TakesVote && !HasLostVote;

    /// <summary>Asks the voters of a level above leader to confirm the current users and libraries.</summary>
    public Confirmation ConfirmDefinitions(ConsistencyLevel level) => _definitions.Begin(level);

    /// <summary>Asks peers to acknowledge with the next flush, instead of at most ten times a second.</summary>
    /// <param name="forwarded">Writes on a leader that the peers are asked about too.</param>
    public void AskAcknowledgements(ForwardedWrites? forwarded = null)
    {
        _stream.AskAcknowledgements();
        if (forwarded is { Marks: [.., var last] })
            _stream.AskAcknowledgementsOf(last.Leader, last.Number);
    }

    /// <summary>Has a connection's writes synced now: on this replica, on its peers, or on both.</summary>
    public void AskSyncs(long number, ForwardedWrites forwarded, bool here, bool onPeers) =>
        _stream.Syncs.Ask(PositionOf(number, forwarded), here, onPeers);

    /// <summary>
    /// Counts the serving peers that have applied and logged this replica's mutations up to a number, and a
    /// connection's forwarded writes.
    /// </summary>
    public int CountHolding(long number, ForwardedWrites? forwarded = null) =>
        CountPeers(number, forwarded, onDisk: false);

    /// <summary>Counts the serving peers that have synced them.</summary>
    public int CountSynced(long number, ForwardedWrites? forwarded = null) =>
        CountPeers(number, forwarded, onDisk: true);

    /// <summary>Whether this replica has synced them. False without a log.</summary>
    public bool IsSynced(long number, ForwardedWrites? forwarded = null)
    {
        if (!_context.Settings.Durable)
            return false;
        var synced = _stream.Origins.Synced;
        if (synced[_context.Identity.Incarnation].Number < number)
            return false;
        return forwarded is null || forwarded.Marks.All(mark => Includes(synced, mark));
    }

    /// <summary>The writes of a connection as a position, for <see cref="NoteAsWritten"/>.</summary>
    public VersionVector PositionOf(long number, ForwardedWrites forwarded)
    {
        ArgumentNullException.ThrowIfNull(forwarded);
        return new(forwarded.Marks.Append((Leader: _context.Identity.Incarnation, Number: number))
            .Where(static mark => mark.Number > 0)
            .GroupBy(static mark => mark.Leader, static mark => mark.Number)
            .Select(static origin => KeyValuePair.Create(origin.Key, new OriginMark(origin.Max(), Clock: 0))));
    }

    /// <summary>Adds a position to a connection's writes, and returns its number for this replica's own.</summary>
    public long NoteAsWritten(VersionVector position, ForwardedWrites forwarded)
    {
        ArgumentNullException.ThrowIfNull(position);
        ArgumentNullException.ThrowIfNull(forwarded);
        foreach (var (origin, mark) in position.Marks)
        {
            if (origin != _context.Identity.Incarnation)
                forwarded.Note(origin, mark.Number);
        }
        return position[_context.Identity.Incarnation].Number;
    }

    /// <summary>Sets whether even large entries are published, although the voters have them.</summary>
    public void PublishAllEntries(bool isNeeded) => _proposer.MustPublish = isNeeded;

    /// <inheritdoc cref="Proposer.Hedge"/>
    public void Hedge() => _proposer.Hedge();

    /// <summary>Returns a token for everything that a client of this node may have seen so far.</summary>
    public SessionToken Session() => _stream.Sessions.Current();

    /// <summary>Tells whether this replica has everything that a client saw on another.</summary>
    /// <param name="token">The client's token.</param>
    /// <param name="isLate">Whether the client's timeout has passed.</param>
    public SessionStanding StandingOf(SessionToken token, bool isLate = false) =>
        _stream.Sessions.StandingOf(token, isLate);

    /// <inheritdoc cref="Proposer.Decide"/>
    internal void Decide(ReplicaRegistry? registry) => _proposer.Decide(registry);

    /// <inheritdoc cref="LargeEntries.EntryOf"/>
    internal Mutations? EntryOf(Decided decided) => _large.EntryOf(decided);

    internal void Check()
    {
        Electorate.Check();
        _large.Tick();
        _renewed.Tick();
        _stream.Documents.Tick();
        _voter.Tick();
        _answers.Tick();
        Commits.Tick();
        _proposer.Tick();
        _definitions.Tick();
        Reads.Tick();
        Settle();
    }

    /// <summary>Takes in any peer message, after the rest of the replica has.</summary>
    internal void Receive(PeerMessage message)
    {
        if (!_stream.Documents.TryReceive(message))
            _renewed.Receive(message);
        _definitions.Receive(message);
        switch (message is QuorumMessage sent ? _large.Receive(sent) : message)
        {
            case CommitQuestion question:
                _answers.Receive(question);
                break;
            case CommitAnswer answer:
                Commits.Receive(answer);
                break;
            case Prepare question:
                _voter.OnPrepare(question);
                break;
            case Accept question:
                _voter.OnAccept(question);
                break;
            case Promise { Term.Clock: 0 } answer:
                Electorate.OnTail(answer);
                if (_context.UsesTerms && _voter.HasAllOf(answer))
                    Electorate.OnCaughtUp(answer);
                break;
            case ReadQuestion question:
                ReadAnswers.Receive(question);
                break;
            case ReadAnswer answer:
                Reads.Receive(answer);
                break;
            case QuorumMessage answer:
                _proposer.Receive(answer);
                break;
            default:
                break;
        }
        Settle();
    }

    /// <summary>Sends the questions and answers that are due. The pending mutations must have been published.</summary>
    internal void Flush()
    {
        Commits.Flush();
        _answers.Flush();
    }

    internal void SyncRecorded()
    {
        _voter.SendSynced();
        Settle();
    }

    internal void SyncClaimed()
    {
        _definitions.Settle();
        _stream.Syncs.SyncClaimed();
    }

    /// <summary>Takes every step that the inputs so far allow.</summary>
    internal void Settle()
    {
        _ballot.Settle();
        _fence.Update(_voter.Waiting, _proposer.Promises);
        _voter.Settle();
        _proposer.Settle();
        _fence.Update(_voter.Waiting, _proposer.Promises);
        Reads.Settle();
    }

    private int CountPeers(long number, ForwardedWrites? forwarded, bool onDisk)
    {
        var count = 0;
        foreach (var peer in _peers.All)
        {
            var reached = onDisk ? peer.Synced[_context.Identity.Incarnation].Number : peer.Progress.Acknowledged;
            if (!peer.Ready || reached < number)
                continue;
            if (peer.IsReachable && Has(peer, forwarded, onDisk))
                count++;
        }
        return count;
    }

    private bool Has(Peer peer, ForwardedWrites? forwarded, bool onDisk) =>
        forwarded is null || forwarded.Marks.All(mark => onDisk ? Includes(peer.Synced, mark) : HasApplied(peer, mark));

    private bool HasApplied(Peer peer, (IncarnationId Leader, long Number) mark)
    {
        // The leader has applied the writes that it made itself.
        if (peer.Replica == mark.Leader)
            return true;
        // An answer to AskAcknowledgements arrives sooner than the next status.
        if (peer.Progress.LastReport.Origin == mark.Leader && peer.Progress.LastReport.Applied >= mark.Number)
            return true;
        return Includes(peer.Vector, mark);
    }

    // This replica applied the writes before it answered, and forgets an origin only once every replica has synced it.
    private bool Includes(VersionVector vector, (IncarnationId Leader, long Number) mark) =>
        vector[mark.Leader].Number >= mark.Number || _stream.Origins.Find(mark.Leader) is null;
}
