using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Sharding;
using KvStore.Serving.Forwarding.Callee;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Commands that have not run and cannot be sent anywhere just now: their slots are fenced, their target has no node,
/// or two nodes disagree about the map or the leader. They are admitted again when either changes, or with the next
/// tick. Used on the store's turn.
/// </summary>
internal sealed class Retries(Replica replica, NodeChooser nodes, BlockedClients blocked, LeaderBarriers barriers)
{
    /// <summary>A fence takes milliseconds unless a node has failed.</summary>
    private const long MaxFenceMs = 5_000;

    /// <summary>Commands wait this long for a group without a live node. Later ones are refused at once.</summary>
    private const long MaxDownMs = 3_000;

    /// <summary>A stopping node waits only this long for either, because it closes its connections soon.</summary>
    private const long MaxMsWhenStopping = 1_000;

    /// <summary>Commands wait this long for a majority to return. Later ones are refused at once.</summary>
    private const long MajorityGraceMs = 500;

    /// <summary>A command is sent again at once this often, and then with each tick.</summary>
    private const int QuickRetries = 3;

    /// <summary>About five seconds of ticks.</summary>
    private const int MaxRetries = 50;

    /// <summary>A bounce this long after the last one begins a new count.</summary>
    private const long ForgetAfterMs = 1_000;

    private readonly Groups _groups = replica.Groups;
    private readonly HashSet<IncarnationId> _offered = [];
    private readonly Signal _change = new("route");
    private long _changedAtMs;
    private long _leaderChanges;

    /// <summary>Has a command wait for the end of a fence, unless that is overdue.</summary>
    public Verdict AwaitFence(ref CommandContext context) => (_groups.RunningMs - _changedAtMs) switch
    {
        >= MaxMsWhenStopping when context.Server.Stopping => Refuse(Errors.Stopping, ref context),
        >= MaxFenceMs => Refuse(Errors.SlotMoving, ref context),
        _ => Defer(ref context),
    };

    /// <summary>Has a command wait until its target has a node, unless that is overdue.</summary>
    public Verdict AwaitNode(string group, Target target, ref CommandContext context)
    {
        if (target == Target.Leader)
            barriers.Want(group);
        var isDown = !nodes.IsUp(group);
        var missingMs = nodes.NoteMissing(group, isDown ? Target.Replica : target);
        if (missingMs >= MaxMsWhenStopping && context.Server.Stopping)
            return Refuse(Errors.Stopping, ref context);
        if (isDown && missingMs >= MaxDownMs)
            return Refuse(Errors.GroupDown(group), ref context);

        if (target == Target.Leader && MissingMajority(group, missingMs) is { } gap)
            return Refuse(NoMajority(gap), ref context);

        // A client that is blocked anyway outlasts a slow election.
        if (missingMs < PatienceMs(group, target) || IsBlockedAnyway(context.Session))
            return Defer(ref context);
        if (group == _groups.Name && replica.Leadership.LeaderOutOfReach is { } cause)
            return Refuse($"{NoLeader(group, target)} ({cause})", ref context);
        return Refuse(NoLeader(group, target), ref context);
    }

    /// <summary>Reacts to a request that has not run a command. Null if that may be admitted again now.</summary>
    /// <param name="bounce">The request.</param>
    /// <param name="isOptional">True if the command can do without the leader.</param>
    /// <param name="context">The command.</param>
    public Verdict? AfterBounce(Bounce bounce, bool isOptional, ref CommandContext context)
    {
        var (session, node, group) = (context.Session, bounce.Link.Node, bounce.Link.Group);
        var count = CountBounce(session);
        var hasLeaderFailed = bounce.Target == Target.Leader && bounce.Outcome != RunOutcome.Ran;
        if (hasLeaderFailed)
            barriers.Want(group);
        // The barriers decide how long such a command waits.
        var canFallBack = isOptional && hasLeaderFailed && replica.MayFallBack;
        if (!canFallBack && RefusalAfter(bounce, count) is { } refusal)
            return Refuse(refusal, ref context);

        var needsLeader = bounce.Outcome == RunOutcome.NeedsLeader;
        session.Batch.WasHandedBack |= needsLeader && bounce.Target == Target.Replica;
        var isOwnMapOutdated = ExchangeMaps(bounce);
        if (isOwnMapOutdated)
            return Defer(ref context);
        var wouldAskSameNode = needsLeader && nodes.LeaderOf(group, bounce.Target) == node;
        if (wouldAskSameNode || count > QuickRetries)
            return Defer(ref context);
        return null;
    }

    public void OnMapChanged()
    {
        _changedAtMs = _groups.RunningMs;
        WakeAll();
    }

    /// <summary>Wakes the commands if the leader has changed. Call it after every input.</summary>
    public void Settle()
    {
        if (_leaderChanges == replica.Leadership.Changes)
            return;
        // Between long commands, no tick finds this node leading.
        if (replica.Leadership.IsLeading)
            nodes.NoteFound(_groups.Name, Target.Leader);
        WakeAll();
    }

    public void WakeAll()
    {
        _leaderChanges = replica.Leadership.Changes;
        _offered.Clear();
        _change.Raise();
    }

    private static string NoMajority(string cause) => Errors.NoMajorityPrefix + cause + Errors.NoMajorityRemedies;

    private string NoLeader(string group, Target target)
    {
        if (target == Target.Round)
            return RoundErrors.OfNoLeader(replica, group);
        return group == _groups.Name && replica.Quorum.Refusal is { } gap ? NoMajority(gap) : Errors.NoLeader;
    }

    private string? RefusalAfter(Bounce bounce, int count)
    {
        var group = bounce.Link.Group;
        var isForLeader = bounce.Target is Target.Leader or Target.Round;
        if (bounce.Outcome == RunOutcome.Overdue)
            return isForLeader ? NoLeader(group, bounce.Target) : Errors.GroupDown(group);
        if (isForLeader && bounce is { Outcome: RunOutcome.Unreached, Link.Link.IsStalled: true })
            return NoLeader(group, bounce.Target);
        if (count <= MaxRetries)
            return null;
        return bounce.Outcome == RunOutcome.NeedsLeader ? NoLeader(group, bounce.Target) : Errors.SlotMoving;
    }

    private string? MissingMajority(string group, long missingMs)
    {
        var waitMs = replica.Quorum.AwaitsFirstVoters ? PatienceMs(group, Target.Leader) : MajorityGraceMs;
        return group == _groups.Name && missingMs >= waitMs ? replica.Quorum.Refusal : null;
    }

    private long PatienceMs(string group, Target target)
    {
        var settings = replica.Administration.Settings;
        var limitMs = target == Target.Round ? settings.QuorumTimeoutMs : settings.ForwardTimeoutMs;
        // After a long command, a leader waits for its followers to confirm it.
        if (group == _groups.Name && replica.Leadership.HasRole)
            return limitMs + replica.Health.PatienceMs;
        return limitMs;
    }

    private bool IsBlockedAnyway(ClientSession session) =>
        session.Continuation is BlockedClient { IsBlocked: true } client && client.DeadlineMs > replica.ElapsedMs;

    private int CountBounce(ClientSession session)
    {
        var nowMs = _groups.RunningMs;
        var count = nowMs - session.Bounces.LastMs > ForgetAfterMs ? 1 : session.Bounces.Count + 1;
        session.Bounces = count > MaxRetries ? default : new(count, nowMs);
        return count;
    }

    // Returns true if this node has to fetch the map. An offer leaves with this turn, so a retry follows it.
    private bool ExchangeMaps(Bounce bounce)
    {
        // No reply has told the callee's epoch.
        if (bounce.Outcome >= RunOutcome.Lost)
            return false;
        if (bounce.Epoch > _groups.Map.Epoch)
        {
            _groups.FetchMap(bounce.Link.Node);
            return true;
        }
        if (bounce.Epoch < _groups.Map.Epoch && _offered.Add(bounce.Link.Node))
            _groups.OfferMap(bounce.Link.Node);
        return false;
    }

    private Verdict Refuse(string error, ref CommandContext context)
    {
        // A client that has not read this error must not commit its transaction unguarded.
        if (context.Spec.Has(CommandFlags.Watches))
            context.Session.LoseWatch();
        if (error.StartsWith(Errors.NoLeader, StringComparison.Ordinal) || Errors.IsOfMinority(error))
            replica.Leadership.Forwards.Failed++;
        else if (!error.StartsWith("NOQUORUM", StringComparison.Ordinal))
            return Verdict.Refuse(error, context.Spec.Role);

        // Clients know these errors as the reply to EXEC, without EXECABORT.
        if (context.Spec.Role == TransactionRole.Executes)
            context.Connections.Discard(context.Session);
        return Verdict.Refuse(error);
    }

    private Verdict Defer(ref CommandContext context)
    {
        var next = _change.Next;
        if (!context.Spec.Has(CommandFlags.Blocking))
            return context.Await(next);

        // It keeps its deadline, and may be withdrawn before the others go on.
        var (session, own) = (context.Session, new Wait(next.Reason));
        var client = blocked.WaitElsewhere(session, own.End);
        own.Then(() =>
        {
            if (session.Continuation == client)
                blocked.Wake(session);
        });
        next.Then(own.End);
        context.Suspend(client);
        return Verdict.Wait;
    }
}
