using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

// A connection has two sets of levels: those that are promised, and those that it prefers. By default, commands at
// level one prefer level leader (ConsistencyLevels.Preferred). A request carries the preferred levels, so the callee
// needs no rule of its own. While a leader is skipped, commands use their promised levels. The node keeps sending
// barriers, and returns to the leader after the first timely one.
//
// All reads that arrive while a barrier is in flight share the next one. While this node has writes out of order, a
// batch repeats its barrier, up to a limit (BatchState). A read of a key that has expired here goes to the leader,
// which may have renewed it.

/// <summary>
/// An empty request to a group's leader, which ends once this node has the leader's position, like Raft's ReadIndex.
/// One is in flight at a time. It has two uses:
/// <list type="bullet">
/// <item>The reads of this node's group wait for it, and then run here.</item>
/// <item>It tests a leader for which a command waits. If no barrier ends in time for a leader timeout, and lost
/// messages don't explain it, commands <see cref="Route">fall back</see> to a replica until one does.</item>
/// </list>
/// </summary>
internal sealed class LeaderBarrier(
    string group, CommandParts parts, NodeChooser nodes, Targets targets, RequestWriter writer)
{
    /// <summary>After this, the path to the leader counts as broken although its reports arrive.</summary>
    private const long MaxLossyWaitMs = 20_000;

    private readonly Replica _replica = parts.Views.Replica;

    // Its requests belong to no connection.
    private readonly ClientRoutes _routes = targets.RoutesOf(new(id: 0, "", "", connectedAtMs: 0));
    private SharedBarrier _next = new();
    private (SharedBarrier Barrier, SessionHandle Handle, long AtMs)? _sent;

    // Since when the leader has been awaited without a timely answer; null while it is not awaited.
    private long? _wantedSinceMs;

    // When a wait has last seen an election, or a change of the leader.
    private long? _electingMs;
    private IncarnationId? _leader = nodes.LeaderOf(group);

    // After a failure, a barrier without readers waits for the next tick or leader.
    private bool _hasFailed;

    /// <summary>True if <see cref="Flush"/> has something to do.</summary>
    public bool IsDue
    {
        get
        {
            if (_sent is not null)
                return false;
            if (_next.Readers.Count > 0)
                return true;
            return _wantedSinceMs is not null && !_hasFailed;
        }
    }

    private long NowMs => _replica.Groups.RunningMs;

    private bool IsLeading => group == _replica.Groups.Name && _replica.Leadership.IsLeading;

    /// <summary>Has the leader tested, because a command waits for it.</summary>
    public void Want() => _wantedSinceMs ??= NowMs;

    /// <summary>Adds a batch to the next barrier. It is woken when that ends, or when the leader is skipped.</summary>
    public SharedBarrier Join(ClientSession session)
    {
        Want();
        _next.Readers.Add(session);
        session.Batch.Barrier = _next;
        return _next;
    }

    /// <summary>Sends one barrier for all reads that have arrived since the last.</summary>
    public void Flush()
    {
        if (!IsDue)
            return;
        var wait = _next;
        _next = new();
        if (targets.SessionAt(group, Target.Leader, _routes) is not { } handle)
        {
            _hasFailed = true;
            End(wait, isCaughtUp: false);
            return;
        }

        _routes.Ask(handle, isBarrier: true);
        writer.WriteBarrier(handle);
        _sent = (wait, handle, NowMs);
    }

    /// <summary>Ends the barrier that has its answer. Call it after every input.</summary>
    public void Settle()
    {
        if (_sent is not ({ } wait, { Outcome: { } outcome } handle, var sentMs))
            return;
        _sent = null;
        _routes.ClearAsked();
        _hasFailed = outcome != RunOutcome.Ran;
        if (_hasFailed)
            wait.Failure = new(handle);
        else if (!IsLate(sentMs))
            OnLeaderFound();
        if (!_hasFailed && wait.Readers.Count > 0)
            parts.Statistics.CountAtLevel(ConsistencyLevel.Leader, handle.SentAt, wait.Readers.Count);
        End(wait, isCaughtUp: !_hasFailed);
    }

    /// <summary>Call it with each tick, and when the leader has changed.</summary>
    public void Update()
    {
        _hasFailed = false;
        if (_sent is ({ } wait, { Outcome: null } handle, _) && handle.Link.Node != nodes.LeaderOf(group))
        {
            // A barrier changes nothing, so it need not outwait the lease of a former leader.
            _sent = null;
            _routes.Close();
            _routes.ClearAsked();
            End(wait, isCaughtUp: false);
        }

        (var former, _leader) = (_leader, nodes.LeaderOf(group));
        if (_wantedSinceMs is not null && (IsElecting() || _leader != former))
            _electingMs = NowMs;
        if (IsLeading)
        {
            OnLeaderFound();
        }
        else if (_wantedSinceMs is { } sinceMs && IsLate(sinceMs) && !IsWorthWaiting(sinceMs))
        {
            SkipLeader();
        }
    }

    private void SkipLeader()
    {
        if (_replica.ServesWithoutMajority && MayLackMajority())
            parts.Routes.Leaderless.Add(group);
        else if (!MaySkipWithMajority())
            return;
        if (!parts.Routes.Skipped.Add(group))
            return;
        _replica.Leadership.Forwards.Fallbacks++;
        _sent?.Barrier.Wait.End();
        _next.Wait.End();
    }

    private bool MayLackMajority() => group != _replica.Groups.Name || _replica.Quorum.MissingMajority is not null;

    // With terms, a majority's own election is waited for in any case.
    private bool MaySkipWithMajority() => _replica.MayFallBack && !(_replica.Leadership.UsesTerms && IsElecting());

    private void OnLeaderFound()
    {
        _wantedSinceMs = _next.Readers.Count > 0 ? NowMs : null;
        parts.Routes.Skipped.Remove(group);
        parts.Routes.Leaderless.Remove(group);
        nodes.NoteFound(group, Target.Leader);
    }

    // A leader in a long command is waited for, as one Redis would be.
    private bool IsLate(long sinceMs)
    {
        var overdueMs = NowMs - sinceMs - _replica.Administration.Settings.LeaderTimeoutMs;
        if (overdueMs < 0)
            return false;
        if (nodes.LeaderOf(group) is not { } leader)
            return true;
        return overdueMs >= _replica.Health.Of(leader).PatienceMs;
    }

    private bool IsWorthWaiting(long sinceMs)
    {
        // A barrier that lossy links delay will get through, unless they drop all of its messages.
        if (_replica.Health.SeesOnlyLosses)
            return NowMs - sinceMs < MaxLossyWaitMs;
        // Half of the voters may be electing, as one node of a pair is, but cannot succeed.
        if (group == _replica.Groups.Name && _replica.Quorum.MissingMajority is not null)
            return false;
        // A replica may lack acknowledged writes, which the next leader is about to have.
        return _replica.CopyWait.HasBoundaries && (IsElecting() || HasNewLeader())
            && NowMs - sinceMs < _replica.Administration.Settings.ForwardTimeoutMs;
    }

    // It has a leader timeout to answer. If it fails instead, that takes another one to show.
    private bool HasNewLeader() => NowMs - _electingMs < 2 * _replica.Administration.Settings.LeaderTimeoutMs
        && nodes.LeaderOf(group) is { } leader && _replica.Health.Of(leader).Answers;

    private bool IsElecting()
    {
        if (group == _replica.Groups.Name)
            return _replica.Leadership.IsElecting;
        return nodes.IsUp(group) && (nodes.LeaderOf(group) is not { } leader || !_replica.Health.Of(leader).Answers);
    }

    private void End(SharedBarrier wait, bool isCaughtUp)
    {
        wait.IsOver = true;
        foreach (var session in wait.Readers)
        {
            // A reader that has fallen back may be in its next batch.
            if (session.Batch.Barrier == wait)
                session.Batch.IsCaughtUp |= isCaughtUp;
        }

        wait.Wait.End();
    }
}
