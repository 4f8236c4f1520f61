using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consensus;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Callee;

/// <content>Ends the requests of a round that is decided, and those that no round can take.</content>
internal sealed partial class Rounds
{
    private void Answer(RemoteSession session, RunOutcome? outcome, Round round)
    {
        if (round.State == RoundState.InDoubt)
        {
            _running.DiscardRound();
            _waiting.RemoveAll(w => w.Session == session);
            session.Abandon(error: null);
        }
        else if (outcome is { } end)
        {
            AnswerCommitted(session, end, round);
        }
    }

    private void AnswerCommitted(RemoteSession session, RunOutcome outcome, Round round)
    {
        if (!NeedsAll(session))
        {
            Finish(session, outcome);
            return;
        }
        _awaitingAll.Add((session, outcome, round, NowMs));
        // The voters have only stored the entry. The next round shows that they have applied it.
        _asksAll |= round.Entry is not null;
    }

    private void AnswerWhereEverywhere()
    {
        foreach (var held in Take(_awaitingAll, held => _sequencer.IsEverywhere(held.Round)))
            Finish(held.Session, held.Outcome);
    }

    private void AnswerWhereConfirmed()
    {
        foreach (var (session, outcome) in Take(_awaitingDefinitions, static held => !held.Session.AwaitsDefinitions))
            Finish(session, outcome);
    }

    private void Finish(RemoteSession session, RunOutcome outcome)
    {
        if (session.AwaitsDefinitions)
            _awaitingDefinitions.Add((session, outcome));
        else if (session.Definitions?.Shortfall is { } voters)
            session.Abandon(Errors.Unacknowledged(voters));
        else if (session.RunsAfterRound)
            session.RunAfterRound();
        else
            session.Finish(outcome);
    }

    // This node has lost the leadership, so its callers repeat their requests at the next leader.
    private void SendOn()
    {
        foreach (var (session, _) in Take(_waiting, static _ => true))
        {
            if (session.Session.Continuation is null)
                session.Finish(RunOutcome.NeedsLeader);
            else
                session.Abandon(error: null);
        }

        foreach (var held in Take(_awaitingAll, static _ => true))
            held.Session.Abandon(error: null);
        _asksAll = false;
    }

    private void Fail(RemoteSession session, bool mayHaveRun)
    {
        if (session.Request is not { } request)
            return;
        _waiting.RemoveAll(w => w.Session == session);
        session.Abandon(RoundErrors.Of(_replica, request.Level, mayHaveRun && request.MayWrite));
    }
}
