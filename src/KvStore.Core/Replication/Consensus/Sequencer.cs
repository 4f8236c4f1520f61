using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Consensus as the leader's commands use it. A round begins with <see cref="BeginDraft"/>. Commands then run on
/// <see cref="ReplicaData"/> as usual, and <see cref="Propose"/> or <see cref="Discard"/> ends it in the same turn.
/// </summary>
public sealed class Sequencer
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Electorate _electorate;
    private readonly Leadership _leadership;
    private readonly Proposer _proposer;
    private readonly Tail _tail;
    private readonly WriteScope _scope;
    private readonly ClientWrites _writes;
    private readonly MutationStream _stream;

    // The keys of the open round, listed when a command first asks; no keys for one that flushes.
    private (Round? Round, HashSet<byte[]>? Keys) _written;

    // How long the current leadership waits for a lost leader's entry; 0 if it need not.
    private (long Leadership, long UntilMs) _recovery;

    internal Sequencer(
        ReplicaContext context,
        Peers peers,
        Electorate electorate,
        Leadership leadership,
        Proposer proposer,
        Tail tail,
        ClientWrites writes,
        MutationStream stream)
    {
        (_context, _peers, _electorate, _leadership) = (context, peers, electorate, leadership);
        (_proposer, _tail, _scope, _writes, _stream) = (proposer, tail, writes.Scope, writes, stream);
    }

    /// <summary>The origin of this database's committed mutations.</summary>
    public IncarnationId Origin => _peers.Registrations.CommitOrigin;

    /// <summary>The number of the last of them that is applied here without a gap.</summary>
    public long Committed => _tail.Committed;

    /// <summary>The term in which this replica commits rounds; none if it does not.</summary>
    public VersionStamp Term => _proposer.Established;

    /// <summary>True while this replica stores an entry that it does not know to be decided.</summary>
    public bool HasTail => _tail.Proposal is not null;

    /// <summary>The round whose entry waits for a majority that may still come; null for none.</summary>
    public Round? Undecided => _proposer.Open is { Entry: not null } round
        && _context.ElapsedMs - round.StartedMs < _context.Times.TimeoutMs ? round : null;

    /// <summary>True once the draft should take no further command.</summary>
    public bool IsFull => _scope.DraftBytes >= _context.Settings.MessageBytes / 2;

    /// <summary>The most bytes of an entry.</summary>
    public int MaxEntryBytes => _context.LongestAtomicBytes;

    /// <summary>The room for receipts, which must fit into one message; negative if the draft is too large.</summary>
    public int RoomBytes => Math.Min(_context.Settings.LongestMessageBytes, MaxEntryBytes - _scope.DraftBytes)
        - EntryRecord.MaxSize(keyLength: 0, valueLength: 0);

    /// <summary>True once the draft has written.</summary>
    public bool HasWritten => _scope.DraftBytes > 0;

    private bool HasTerm => Term != VersionStamp.None;

    /// <summary>Counts the voters that are alive, and finds the leader that a majority follows.</summary>
    public MajorityView CountVoters() => _leadership.Among(_electorate.Voters, _electorate.Size);

    /// <summary>Whether enough voters for a level are alive, so that a round is worth starting.</summary>
    public bool HearsVoters(ConsistencyLevel level) => _electorate.Voters.Count(IsAlive) >= Needed(level);

    /// <summary>
    /// Whether this leader is about to commit an entry that the last one may have acknowledged. It stops waiting for a
    /// majority after the leader timeout.
    /// </summary>
    public bool IsRecovering()
    {
        if (_recovery.Leadership != _leadership.Changes)
            _recovery = (_leadership.Changes, _context.ElapsedMs + _context.Times.TimeoutMs);
        if (_context.ElapsedMs >= _recovery.UntilMs)
            return false;
        if (HasTerm || !_proposer.IsTailLeft() || !HearsVoters(ConsistencyLevel.Quorum))
            _recovery.UntilMs = 0;
        return _recovery.UntilMs > 0;
    }

    /// <summary>Whether a round may begin now. If not, this asks for what is missing.</summary>
    public bool TryPrepare()
    {
        if (!_leadership.IsLeading || !HearsVoters(ConsistencyLevel.Quorum))
            return false;
        _proposer.Acquire();
        return HasTerm && _proposer.Open is null;
    }

    /// <summary>Whether the clock reservation allows a draft to write. If not, this extends it.</summary>
    public bool TryReserve() => _writes.MayStampOrExtend();

    /// <summary>Begins a round, after <see cref="TryPrepare"/>.</summary>
    /// <param name="mayWrite">True to make room first, by evictions at level one.</param>
    public void BeginDraft(bool mayWrite)
    {
        _scope.BeginDraft(Origin, hasRoom: !mayWrite || _writes.MakeRoom());
        _stream.Definitions.BeginDraft();
    }

    /// <summary>Adds a request's changes of definitions to the entry, so that any leader can commit them.</summary>
    /// <param name="before">The definitions when the request began.</param>
    public void AddDefinitions(DefinitionSet before)
    {
        var changes = _stream.Definitions.Current.ChangesSince(before);
        _scope.Add(EntryRecord.OfReceipt(_writes.NextStamp(), DefinitionRecord.Encode(changes)));
    }

    /// <summary>
    /// Writes tombstones over the keys that the draft has found expired, because a later leader's clock may be behind.
    /// </summary>
    public void ConfirmExpiries() => _writes.ConfirmExpiries();

    /// <summary>Undoes the draft's writes, and asks the voters to commit them.</summary>
    /// <param name="receipts">Stored with the entry. Null if there is nothing to commit.</param>
    /// <param name="onCommitted">Is given the entry once it is committed and applied.</param>
    /// <param name="asksAll">False if the answers of a majority suffice.</param>
    public Round Propose(ReadOnlyMemory<byte>? receipts, Action<Mutations> onCommitted, bool asksAll = true)
    {
        if (receipts is { } bytes)
            _scope.Add(EntryRecord.OfReceipt(_writes.NextStamp(), bytes.Span));
        _stream.Definitions.EndDraft();
        var round = _proposer.Propose(_scope.EndDraft(Committed + 1), onCommitted, asksAll);
        _proposer.Settle();
        return round;
    }

    /// <summary>Undoes the draft's writes, and forgets them.</summary>
    public void Discard()
    {
        _stream.Definitions.EndDraft();
        _scope.EndDraft(Committed + 1);
    }

    /// <summary>Whether every voter has applied a committed round. One with an entry needs a later round.</summary>
    public bool IsEverywhere(Round round) => _proposer.IsEverywhere(round);

    /// <summary>Whether the <see cref="Undecided"/> entry writes a storage key or one of its members.</summary>
    public bool IsWriting(ReadOnlySpan<byte> key)
    {
        if (Undecided is not { } round)
            return false;
        if (_written.Round != round)
            _written = (round, KeysOf(round.Entry!));
        return _written.Keys?.GetAlternateLookup<ReadOnlySpan<byte>>().Contains(key) != false;
    }

    /// <summary>The last committed entries whose receipts the backlog has without a gap, oldest first.</summary>
    public List<Mutations> RecentEntries() => _stream.Backlog.EndingAt(Origin, Committed);

    /// <summary>Names the voters that a level needs and those that have answered, for an error.</summary>
    public string DescribeVoters(ConsistencyLevel level)
    {
        var names = Answering(level)
            .Select(static voter => voter.Name).Order(StringComparer.Ordinal).DefaultIfEmpty("none");
        var pending = _electorate.Pending is { } reason ? $"; {reason}" : "";
        return $"{Needed(level)} of {_electorate.Size} voters, got: {string.Join(", ", names)}{pending}"
            + DescribeUnjoined(level);
    }

    /// <summary>Why a request has waited although enough voters answer, for an error; null if too few do.</summary>
    public string? DescribeDelay(ConsistencyLevel level)
    {
        if (Answering(level).Count() < Needed(level))
            return null;
        if (!_leadership.IsLeading)
            return "is still catching up with its peers";
        if (!HasTerm)
            return "is still waiting for a majority to store its term";
        return _writes.MayStamp ? "is busy with earlier requests" : "is waiting for its disk";
    }

    // At level all, a round that a majority has committed still waits for the others.
    private IEnumerable<RegisteredReplica> Answering(ConsistencyLevel level)
    {
        var isInRound = _proposer.Open is not null || (level == ConsistencyLevel.All && HasTerm);
        var alive = _electorate.Voters.Where(IsAlive);
        return isInRound ? alive.Where(_proposer.HasAcknowledged) : alive.Where(_electorate.HasInstalled);
    }

    // Waiting for absent voters does not help if too few have ever joined.
    private string DescribeUnjoined(ConsistencyLevel level)
    {
        var joined = _context.Registry.VotingNodes;
        if (joined == 0 || joined >= Needed(level))
            return "";
        return $"; only {joined} of {_electorate.Size} expected voters {(joined == 1 ? "has" : "have")} joined: "
            + $"connect the other nodes or, if there are none, restart with kv.consistency.voters = {joined}";
    }

    private int Needed(ConsistencyLevel level) =>
        level == ConsistencyLevel.All ? _electorate.Everyone : _proposer.Majority;

    private bool IsAlive(RegisteredReplica voter) =>
        voter.Incarnation == _context.Identity.Incarnation || _peers.IsLive(_peers.Find(voter.Incarnation));

    private static HashSet<byte[]>? KeysOf(Mutations entry)
    {
        var keys = new HashSet<byte[]>(BytesComparer.Instance);
        for (var records = entry.Records.Span; !records.IsEmpty;)
        {
            var record = EntryRecord.Read(ref records, entry.Origin);
            if (record.Kind == RecordKind.Flush)
                return null;
            if (record.Kind != RecordKind.Receipt)
                keys.Add(StorageKey.Parse(record.Key).Owner.ToArray());
        }

        return keys;
    }
}
