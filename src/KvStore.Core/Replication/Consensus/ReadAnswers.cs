using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <summary>The leader's and the voters' side of <see cref="ReadIndex"/>.</summary>
public sealed class ReadAnswers
{
    private readonly ReplicaContext _context;
    private readonly Electorate _electorate;
    private readonly Tail _tail;
    private readonly Voter _voter;
    private readonly Proposer _proposer;
    private readonly MutationStream _stream;

    // The last question of each follower.
    private readonly Dictionary<IncarnationId, long> _questions = [];

    internal ReadAnswers(
        ReplicaContext context, Electorate electorate, Tail tail, Voter voter, Proposer proposer, MutationStream stream)
    {
        (_context, _electorate, _tail) = (context, electorate, tail);
        (_voter, _proposer, _stream) = (voter, proposer, stream);
    }

    /// <summary>
    /// True while questions wait for <see cref="Send"/>. An undecided entry goes first, so that a read after a TIMEOUT
    /// shows the outcome of the write.
    /// </summary>
    public bool AreDue => _questions.Count > 0 && _proposer.Open?.Entry is null;

    /// <summary>Answers them. The arguments are as in <see cref="ReadPosition"/>.</summary>
    public void Send(long mapEpoch, bool holdsReads)
    {
        var (term, position) = (_tail.Promised, (ReadPosition?)null);
        if (_proposer.TermForReads() is { } own && _voter.Beyond().Count == 0 && !_stream.HasFlushBeyond)
        {
            _stream.PublishPending();
            term = own.Stamp;
            position = new(
                _stream.Causality.Position(), new(_tail.Committed, _tail.CommittedClock),
                own.Durable ??= VersionVector.Empty, _context.NowMs, mapEpoch, holdsReads);
        }

        foreach (var (asker, number) in _questions)
            _context.Outbox.SendWithoutData(asker, AnswerTo(asker, number, term, position));
        _questions.Clear();
    }

    internal void Receive(ReadQuestion question) =>
        _questions[question.Replica] = Math.Max(question.Number, _questions.GetValueOrDefault(question.Replica));

    private ReadAnswer AnswerTo(IncarnationId asker, long number, VersionStamp term, ReadPosition? position) =>
        new(_context.Identity.Incarnation, _electorate.Registry, term, asker, number, _electorate.IsVoting, position);
}
