using System.Runtime.InteropServices;

namespace KvStore.Core.Replication.Consensus;

// From protocol 21 on, only a majority acknowledges. This is Raft, with each leader's mutation stream as the log of its
// term. A leader applies a write first, and every replica holds back the replies that show it:
//
// 1. Election. Elector nominates. The claimant needs the synced promises of a majority, and fetches what they have
//    (Proposer). A voter that may have lost writes in a power cut does not count for that (Takeovers).
// 2. Record. The term's first entry of consensus says where the previous leader's stream ends (TermRecord). The leader
//    runs no command until a majority has synced that entry, and all that the leader has.
// 3. Commit. A reply leaves when a majority has logged the stream as far as the reply's node had applied it. A voter
//    votes only in the term that it has promised last, on disk (Ballot).
//    No timeout releases a reply.
// 4. Truncation. A replica drops what it has beyond a boundary (Deposition), except writes at level one (LocalWrites).
//
// So an acknowledged write survives. A majority logged it before any of them promised a later term. Every later
// claimant hears one of them, fetches the write, and puts the boundary after it. A logged write is not synced yet, so
// this fails if a majority loses power at once.
//
// The node of the client counts the majority. A leader logs a write before it sends it, so a follower that has the
// write knows of two copies. With three voters it therefore sends no message. With more, it asks the leader.
//
// tests/model/terms.pml checks these rules.

/// <summary>A place in a leader's stream.</summary>
/// <param name="Term">The term; null where no reply waits for a majority.</param>
/// <param name="Number">The number of one of its leader's mutations.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct StreamMark(TermRecord? Term, long Number);

/// <summary>What has become of the writes up to a <see cref="StreamMark"/>.</summary>
public enum CommitStanding
{
    /// <summary>This replica knows of no majority yet.</summary>
    Open,

    /// <summary>Every later leader has them.</summary>
    Committed,

    /// <summary>Some are beyond a boundary, or may be.</summary>
    Dropped,
}

/// <summary>Finds out how far a majority has logged the current term's stream.</summary>
public sealed class Commits
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Origins _origins;
    private readonly Electorate _electorate;
    private readonly Ballot _ballot;

    // How far each other voter has voted, in this term and under this registry.
    private readonly Dictionary<ReplicaId, long> _votes = [];
    private TermRecord? _record;

    // The voter whose process leads that term; null once it has restarted.
    private RegisteredReplica? _leader;
    private ulong _registry;
    private long _committed;
    private bool _isQuestionDue;

    // The newest question, and the oldest one that no majority has answered, with the elapsed time when it left.
    private OriginMark _asked;
    private (OriginMark Mark, long AtMs)? _open;

    internal Commits(ReplicaContext context, Peers peers, Origins origins, Electorate electorate, Ballot ballot) =>
        (_context, _peers, _origins, _electorate, _ballot) = (context, peers, origins, electorate, ballot);

    /// <summary>True if a reply that is made now may show a write that is not committed.</summary>
    public bool MustWait => Follow() is { } record && _origins.AppliedOf(record.Leader) > Count(record);

    /// <summary>True if a follower cannot count a majority by itself, and will ask this leader.</summary>
    public bool AreAskedFor => _record is { Voters.Majority: > 2 };

    /// <summary>The stream's writes up to this clock are committed.</summary>
    public ulong CommittedClock { get; private set; }

    /// <summary>The only voter that is asked, because its vote suffices and was quick; none while all are.</summary>
    public IncarnationId Quickest { get; private set; }

    /// <summary>When the owner should call <see cref="Hedge"/>, in elapsed time; null if nobody is left out.</summary>
    public long? HedgeAtMs => Quickest == IncarnationId.None ? null : _open?.AtMs + Thrift.HedgeMs;

    /// <summary>The owner gives a reply up after this long, and tells its client that the outcome is unknown.</summary>
    public long PatienceMs => _peers.Health.HasLostMajority
        ? _context.Times.TimeoutMs
        : _context.Settings.ForwardTimeoutMs + _peers.Health.PatienceMs;

    /// <summary>The last mutation of the current term's stream that is known to be committed.</summary>
    internal long Committed => Follow() is { } record ? Count(record) : 0;

    internal bool NeedsFlush => _isQuestionDue;

    private IncarnationId Self => _context.Identity.Incarnation;

    /// <summary>Asks the voters with the next flush, and returns the mark that a reply waits for.</summary>
    public StreamMark Request()
    {
        if (Follow() is not { } record)
            return default;
        var last = _origins.AppliedOf(record.Leader);
        _isQuestionDue |= last > Math.Max(_asked.Number, _committed);
        return new(record, last);
    }

    /// <summary>Tells whether the replies that wait for a mark may leave.</summary>
    public CommitStanding StandingOf(StreamMark mark)
    {
        if (mark.Term is not { } term)
            return CommitStanding.Committed;
        if (_origins.Boundaries.Of(term.Leader) is { Phase: BoundaryPhase.Recorded } boundary)
            return mark.Number <= boundary.End.Number ? CommitStanding.Committed : CommitStanding.Dropped;
        if (Follow() is { } record && record.Leader == term.Leader)
            return mark.Number <= Count(record) ? CommitStanding.Committed : CommitStanding.Open;
        // If it had a boundary, the record would still list that. So a later term has adopted the whole stream.
        return _context.Term?.HasBoundariesSince(term) == true ? CommitStanding.Committed : CommitStanding.Dropped;
    }

    /// <summary>Asks all voters, from the next flush on and until one of them answers quickly.</summary>
    public void Hedge()
    {
        Quickest = IncarnationId.None;
        _isQuestionDue |= _open is not null;
    }

    /// <summary>Sends the question that is due. The pending mutations must have been published.</summary>
    internal void Flush()
    {
        if (!_isQuestionDue)
            return;
        var mustWait = MustWait;
        _isQuestionDue = false;
        if (!mustWait || _record is not { } record)
            return;
        var clock = record.Leader == Self ? _context.Clock.Last : _origins.Of(record.Leader).Clock;
        _asked = new(_origins.AppliedOf(record.Leader), clock);
        _open ??= (_asked, _context.ElapsedMs);
        var question = new CommitQuestion(Self, record.Term, _asked.Number);
        if (record.Leader != Self)
        {
            _context.Outbox.SendWithoutData(record.Leader, question);
            return;
        }
        foreach (var voter in _electorate.Voters)
        {
            if (IsWorthAsking(voter.Incarnation))
                _context.Outbox.SendAfterWrite(voter.Incarnation, question);
        }
    }

    internal void Receive(CommitAnswer answer)
    {
        if (Follow() is not { } record || answer.Term != record.Term)
            return;
        if (answer.Replica == record.Leader)
        {
            Commit(answer.Number);
            return;
        }
        if (answer.Registry != _registry || _electorate.Find(answer.Replica) is not { } voter)
            return;
        _votes[voter.VoterId] = Math.Max(_votes.GetValueOrDefault(voter.VoterId), answer.Number);
        var open = _open;
        if (Count(record) >= open?.Mark.Number && _context.ElapsedMs - open.Value.AtMs < Thrift.HedgeMs)
            Quickest = MissingVotes(record) == 1 ? answer.Replica : IncarnationId.None;
    }

    // A question or its answer may be lost, and another voter may have become the quickest.
    internal void Tick() => Hedge();

    private bool IsWorthAsking(IncarnationId voter) =>
        Quickest == IncarnationId.None ? _peers.IsLive(_peers.Find(voter)) : voter == Quickest;

    // Returns the current record; null if replies need no majority.
    private TermRecord? Follow()
    {
        // A restart changes the registry, and may have cost that voter the writes that it voted for.
        if (_registry != _peers.Registry.Hash)
        {
            _registry = _peers.Registry.Hash;
            _votes.Clear();
            _leader = _record is null ? null : _electorate.Find(_record.Leader);
        }
        if (!ReferenceEquals(_record, _context.Term))
            Begin(_context.Term);
        return _context.NeedsMajority ? _record : null;
    }

    private void Begin(TermRecord? record)
    {
        _isQuestionDue |= _open is not null;
        (_record, _asked, _open, Quickest) = (record, default, null, IncarnationId.None);
        (_committed, CommittedClock) = (record?.Start.Number ?? 0, record?.Start.Clock ?? 0);
        _leader = record is null ? null : _electorate.Find(record.Leader);
        _votes.Clear();
    }

    // Returns the last number that is committed.
    private long Count(TermRecord record)
    {
        var last = _origins.AppliedOf(record.Leader);
        if (last <= _committed)
            return _committed;
        var missing = MissingVotes(record);
        Commit(missing <= 0 ? last : Math.Min(NumberWithVotes(missing), last));
        return _committed;
    }

    private void Commit(long number)
    {
        _committed = Math.Max(_committed, number);
        if (_open is not { } open || open.Mark.Number > _committed)
            return;
        var isAnswered = _asked.Number <= _committed;
        CommittedClock = isAnswered ? _asked.Clock : open.Mark.Clock;
        _open = isAnswered ? null : (_asked, _context.ElapsedMs);
    }

    // The votes that a write needs which is applied here, beside this replica's and its leader's.
    private int MissingVotes(TermRecord record)
    {
        // A deposed leader takes a new incarnation, and is still the same voter.
        var hasLeader = _leader is { } leader && leader.VoterId == record.LeaderVote
            && leader.ReplicaId != _context.Identity.ReplicaId;
        return record.Voters.Majority - (hasLeader ? 1 : 0) - (_ballot.VotesIn(record) ? 1 : 0);
    }

    private long NumberWithVotes(int needed)
    {
        var best = 0L;
        foreach (var number in _votes.Values)
        {
            var votes = 0;
            foreach (var other in _votes.Values)
                votes += other >= number ? 1 : 0;
            best = votes >= needed ? Math.Max(best, number) : best;
        }
        return best;
    }
}
