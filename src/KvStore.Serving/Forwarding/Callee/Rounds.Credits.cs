using KvStore.Core.Flow;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

/// <content>A request waits for credit and for cold values outside the rounds, so its timeout does not run.</content>
internal sealed partial class Rounds
{
    private readonly BatchLimits _limits;
    private readonly ReadyQueue _ready;
    private readonly ColdKeys _cold;
    private readonly RemovalQueue _removals;

    private bool TryPark(RemoteSession remote)
    {
        var session = remote.Session;
        var turn = session.Wait is Claim { HasTurn: true } claim ? claim : null;
        if (session.Wait is not { IsOver: false })
        {
            var wait = _limits.Find(remote.Commands, session, turn) ?? ForRemoval(remote.Commands, session)
                ?? _cold.ForRound(remote.Commands, session);
            if (wait is null || !HasVoters(remote))
                return false;
            session.WaitFor(wait);
        }
        _ready.Park(session, remote.Continue);
        return true;
    }

    // A later command of the request is handed back, and then is the first.
    private Wait? ForRemoval(CommandBatch batch, ClientSession session)
    {
        if (_removals.Count == 0 || batch.Next >= batch.Count || batch.SpecAt(batch.Next) is not { } spec)
            return null;
        var arguments = batch.ArgumentsOf(in batch[batch.Next]);
        return spec.Accepts(arguments.Count) ? _removals.Locking(spec, arguments, session)?.Lock : null;
    }

    // Such a request waits for the voters instead, and times out. Nor may it keep a grant from other writers.
    private void EndWaitsWithoutVoters()
    {
        var claimants = _ready.Parked.Concat(_waiting.Select(static w => w.Session.Session));
        foreach (var session in claimants.Where(IsStranded).ToList())
            session.EndWait()?.EndTurn();

        bool IsStranded(ClientSession session) =>
            session is { Wait: not null, Remote: RemoteSession { IsInRounds: true } remote } && !HasVoters(remote);
    }

    private bool HasVoters(RemoteSession s) => _sequencer.HearsVoters(s.Request?.Level ?? ConsistencyLevel.Quorum);
}
