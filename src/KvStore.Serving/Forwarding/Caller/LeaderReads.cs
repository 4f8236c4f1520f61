using KvStore.Commands.Execution;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Sharding;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// The barrier of reads at level leader. A read that has passed it is caught up, and so is routed to this node. One
/// that only prefers the leader is also woken when that is skipped.
/// </summary>
internal sealed class LeaderReads(Groups groups, LeaderBarriers barriers, Targets targets, Retries retries)
    : IReadBarrier
{
    public Verdict? Hold(ref CommandContext context)
    {
        var session = context.Session;
        var last = session.Batch.Barrier as SharedBarrier;
        if (last is { IsOver: false })
            return context.Await(last.Wait);
        session.Batch.Barrier = null;
        if (last?.Failure is { } bounce && AfterFailure(bounce, ref context) is { } verdict)
            return verdict;
        if (!targets.HasLeader(groups.Name, Target.Leader))
            return retries.AwaitNode(groups.Name, Target.Leader, ref context);
        return context.Await(barriers.Join(session).Wait);
    }

    public void Settle() => barriers.Settle();

    public void Flush() => barriers.Flush();

    private Verdict? AfterFailure(Bounce bounce, ref CommandContext context)
    {
        var session = context.Session;
        var promised = session.Levels.Of(context.Spec.KindOf(context.Arguments, session));
        return retries.AfterBounce(bounce, isOptional: promised == ConsistencyLevel.One, ref context);
    }
}
