using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Sends a command that may not run on this node to the one that runs it. Used on the store's turn.
/// <list type="number">
/// <item><see cref="Start"/> suspends the command, and sends it to the connection's session at its target.</item>
/// <item>The callee runs it like a command of its own clients, or hands it back. It never sends it on.</item>
/// <item><see cref="ReplyRelay.Resume"/> relays the reply, or has the command admitted again.</item>
/// </list>
/// </summary>
internal sealed class Router(
    Replica replica,
    Placement placement,
    Authorization authorization,
    BlockedClients blocked,
    Targets targets,
    Retries retries,
    RequestWriter writer,
    PipelineSender pipelines,
    Scatterer scatterer,
    NodeCalls nodeCalls)
{
    /// <summary>Ends a remote session's run before its current command. Its caller sends the rest elsewhere.</summary>
    public static Verdict HandBack(ref CommandContext context, bool needsLeader = false)
    {
        // A transaction that was queued here begins again at the caller, and its MULTI counts then.
        if (context.Session is { Transaction: not null, Remote.IsPastFirstCommand: true }
            && context.Statistics.Commands[context.Table.Find("multi"u8)!.Ordinal] is { Calls: > 0 } multi)
            multi.Calls--;
        context.Session.Remote!.Stop(needsLeader);
        context.IsSuspended = true;
        return Verdict.Wait;
    }

    /// <summary>Takes the batch's current command to the destination that its <see cref="Route"/> has chosen.</summary>
    public Verdict Start(Destination destination, CommandBatch batch, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        if (session.Remote is not null)
            return HandBack(ref context, needsLeader: destination != Destination.Groups);
        if (spec.Reach == Reach.Node)
            return nodeCalls.Start(ref context);
        if (spec.Reach == Reach.AllNodes)
            return nodeCalls.StartOnAll(ref context);
        if (spec.Has(CommandTraits.Resumes))
            return ResumeGather.Of(in context, targets) is { } gather ? Scatter(gather, ref context) : Verdict.Answered;

        // The callee must have a script that this pipeline has loaded before it gets the EVALSHA.
        if (session.Announcement is { IsOver: false } announcement)
            return context.Await(new Condition("peers", () => announcement.IsOver));

        // A query is sent in parts even to one group, because its reply is made here, where its cursor stays.
        if (destination == Destination.Groups || spec.Has(CommandFlags.Query))
            return ToGroups(batch, ref context);

        // This node's memory may have filled since the commands were queued.
        if (spec.Role == TransactionRole.Executes
            && authorization.RefusalOfTransaction(session.Transaction!) is { } refusal)
            return Verdict.Refuse(refusal, spec.Role);
        var target = destination == Destination.Round ? Target.Round : Target.Leader;
        return Send(batch, replica.Groups.Name, target, ref context);
    }

    /// <summary>Sends the first parts of a command.</summary>
    public Verdict Scatter(Gather gather, ref CommandContext context)
    {
        var client = targets.RoutesOf(context.Session);
        (client.Gather, context.Session.Continuation) = (gather, null);
        return scatterer.Continue(client, ref context);
    }

    private Verdict ToGroups(CommandBatch batch, ref CommandContext context)
    {
        var (spec, session, map) = (context.Spec, context.Session, replica.Groups.Map);
        var scope = placement.Of(spec, context.Arguments, session);
        if (placement.IsCrossSlot(spec, scope))
            return Verdict.Refuse(spec.Reach == Reach.Swap ? Errors.NoSwapInGroups : Errors.CrossSlot, spec.Role);
        if (scope.IsFenced)
            return retries.AwaitFence(ref context);
        if (Redirection.TryAnswer(ref context))
            return Verdict.Answered;

        if (spec.Reach == Reach.Session && !SessionGather.HasValidToken(in context))
            return Verdict.Refuse(Errors.InvalidToken);

        var client = targets.RoutesOf(session);
        var owner = scope.IsEmpty ? map.Groups[0].Name : scope.Owner;
        client.Gather = GatherFor(client, scope, owner, in context);
        if (client.Gather is not null)
            return scatterer.Continue(client, ref context);
        return Send(batch, owner!, targets.Of(owner!, spec, context.Arguments, session), ref context);
    }

    // Null for a command that one group can run whole.
    private static Gather? GatherFor(
        ClientRoutes client, SlotScope scope, string? owner, ref readonly CommandContext context)
    {
        var spec = context.Spec;
        return spec.Reach switch
        {
            Reach.Database when spec.Has(CommandFlags.Query) && context.Search is { } search =>
                (search.Value as IPagedQueries)?.GatherOf(in context)
                    ?? new QueryGather(spec, search.Value, context.Arguments),
            Reach.Database when scope.Slot != SlotScope.Pinned => new DatabaseGather(spec),
            Reach.Wait => new WaitGather(client),
            Reach.Session => new SessionGather(client),
            _ when owner is null => new KeyGather(spec, context.Count),
            _ => null,
        };
    }

    // The whole command belongs to one group.
    private Verdict Send(CommandBatch batch, string group, Target target, ref CommandContext context)
    {
        var (spec, session, client) = (context.Spec, context.Session, targets.RoutesOf(context.Session));
        var isTransaction = spec.Role == TransactionRole.Executes;

        if (isTransaction && session.Watch is { } watch && MustAbort(watch))
        {
            context.Connections.Discard(session);
            if (watch.IsBroken || !context.Connections.ReportsLostWatches)
                context.Reply.NullArray();
            else
                context.Reply.Error(Errors.WatchLost);
            return Verdict.Answered;
        }

        if (isTransaction || PipelinePlan.IsSimple(spec))
        {
            var claim = batch.Output.Claim as ReplyClaim;
            if (claim?.Reserve(spec) is { } room)
                return context.Await(room);
            if (pipelines.Send(batch, group, target, ref context) is { } verdict)
                return verdict;
            claim?.OnRelayed(client.StoredBytes);
            return retries.AwaitNode(group, target, ref context);
        }

        var cursor = target == Target.Round ? 0 : placement.CursorOf(spec, context.Arguments, session);
        var handle = targets.SessionFor(cursor, group, client) ?? targets.SessionAt(group, target, client);
        if (handle is null)
            return retries.AwaitNode(group, target, ref context);

        client.Ask(handle);
        handle.Items.Add(batch.Next - 1);
        writer.Begin(handle, in context);
        writer.Add(spec, context.Arguments);
        writer.End();
        context.Suspend(spec.Has(CommandFlags.Blocking) ? Block(handle, in context) : client);
        return Verdict.Wait;
    }

    // Without marks, only a remote session that has observed all the keys can tell.
    private bool MustAbort(Watch watch) => watch.IsBroken || watch.IsLost
        || (!writer.CanCarry(watch) && (watch.Keys.Count > 0 || watch.HasGap));

    private BlockedClient Block(SessionHandle handle, ref readonly CommandContext context)
    {
        // Monitors and statistics see it when it arrives, since it may never be served.
        if (context.Session.Continuation is not BlockedClient && !handle.IsInOwnRound)
        {
            context.Executor.NoteRelayed(context.Spec, context.Arguments, context.Session, context.Reply);
            context.Statistics.ForwardedOf(context.Spec).AddCall(microseconds: 0);
        }

        return blocked.WaitElsewhere(context.Session, () => handle.Client.Cancel(Cancellation.Withdrawn));
    }
}
