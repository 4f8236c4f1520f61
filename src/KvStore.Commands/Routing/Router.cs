using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Links;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Facets;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Routing;

/// <summary>
/// A gateway's side of the commands that its own group does not serve. Used on the store's turn.
/// <list type="number">
/// <item><see cref="Start"/> suspends the command, and sends it to the connection's guest in the owning group.</item>
/// <item>The guest runs it like a command of a local client, or hands it back.</item>
/// <item><see cref="Resume"/> relays the reply, or has the command admitted again.</item>
/// </list>
/// A write is sent again only after a guest has said that it did not run.
/// </summary>
internal sealed class Router
{
    /// <summary>The reply to a command that may have run on a node whose link was lost.</summary>
    public static readonly ReadOnlyMemory<byte> HostLost = Encoding.ASCII.GetBytes($"-{Errors.HostLost}\r\n");

    private static readonly byte[] SlotMoving = Encoding.ASCII.GetBytes($"-{Errors.SlotMoving}\r\n");

    private readonly CommandExecutor _executor;
    private readonly Groups _groups;
    private readonly Placement _placement;
    private readonly MapWaits _waits;
    private readonly RequestWriter _writer;
    private readonly PipelineSender _pipelines;
    private readonly Scatterer _scatterer;
    private readonly TransactionRelay _transactions;
    private readonly RemoteTracking _tracking;
    private readonly NodeCalls _nodeCalls;

    public Router(CommandExecutor executor, MapWaits waits)
    {
        (_executor, _groups, _placement, _waits) = (executor, executor.Views.Replica.Groups, executor.Placement, waits);
        Post = new(executor.Views.Replica);
        Hosts = new(executor.Views.Replica, Post);
        _writer = new(Post);
        _pipelines = new(executor, Hosts, _writer);
        _scatterer = new(executor, Hosts, _writer, waits);
        _transactions = new(executor);
        _tracking = new(executor, Hosts, _writer);
        _nodeCalls = new(executor, Hosts, _writer);
        executor.Tracking.Started = _tracking.OnStarted;
    }

    public LinkPost Post { get; }

    public Hosts Hosts { get; }

    /// <summary>Has a command wait for a live node of its group, unless the group counts as down.</summary>
    public static Verdict AwaitGroup(string group, Hosts hosts, MapWaits waits, ref CommandContext context) =>
        hosts.IsDown(group) ? Verdict.Refuse(Errors.GroupDown(group), context.Spec.Role) : waits.Wait(ref context);

    /// <summary>Whether a guest has refused a command because its slot is moving.</summary>
    public static bool IsSlotMoving(ReadOnlyMemory<byte> reply) => reply.Span.SequenceEqual(SlotMoving);

    /// <summary>Ends a guest's run before its current command. Its gateway routes the rest again.</summary>
    public static Verdict HandBack(ref CommandContext context)
    {
        if (LeaveRun(context.Session) is { } refusal)
            return refusal;
        context.Session.Guest!.HasStopped = context.IsSuspended = true;
        return Verdict.Wait;
    }

    public void Tick(long passedMs)
    {
        _nodeCalls.Tick();
        Hosts.Tick(passedMs);
        _scatterer.Tick();
        _tracking.Tick();
    }

    /// <summary>Routes the batch's current command, which may not run here.</summary>
    public Verdict Start(CommandBatch batch, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        if (session.Guest is not null)
            return HandBack(ref context);
        if (LeaveRun(session) is { } refusal)
            return refusal;
        if (spec.Has(CommandFlags.NamesNode))
            return _nodeCalls.Start(ref context);
        // The other group must have a script that this pipeline has loaded before it gets the EVALSHA.
        if (session.Announcement is { IsOver: false } announcement)
        {
            context.Suspend(announcement);
            return Verdict.Wait;
        }
        var scope = _placement.Of(spec, context.Arguments, session);
        if (_placement.IsCrossSlot(spec, scope))
            return Verdict.Refuse(spec.Name == "swapdb" ? Errors.NoSwapInGroups : Errors.CrossSlot, spec.Role);
        if (!scope.Ranges.Within(_groups.Map.Fenced).IsEmpty)
            return _waits.AwaitFence(ref context);
        if (Redirection.TryAnswer(ref context))
            return Verdict.Answered;
        var (client, reach) = (RoutedClient.Of(session, _executor), _placement.ReachOf(spec));
        if (reach == Reach.Session && context.Count > 1 && !SessionGather.IsValid(context[1], _groups.Map))
            return Verdict.Refuse(Errors.InvalidToken);
        var owner = _groups.Map.OwnerOf(scope.Ranges);
        client.Gather = reach switch
        {
            Reach.Database => new DatabaseGather(spec),
            Reach.Wait => new WaitGather(client),
            Reach.Session => new SessionGather(client),
            _ => owner is null ? new KeyGather(spec, context.Count) : null,
        };
        return client.Gather is null
            ? SendTo(owner!, client, batch, ref context)
            : _scatterer.Continue(client, ref context);
    }

    /// <summary>Answers the batch's current command from another group; null if it must be admitted.</summary>
    public Verdict? Resume(CommandBatch batch, ref CommandContext context)
    {
        var (session, client) = (context.Session, (RoutedClient)context.Session.Routes!);
        if (!client.HasReplies)
            return null;
        if (!client.IsOver)
        {
            context.Suspend(session.Waiting!);
            return Verdict.Wait;
        }
        if (session.Waiting == client)
            session.Waiting = null;
        if (client.Gather is not null)
            return _scatterer.Continue(client, ref context);
        if (client.Asked is [{ IsForOneCall: true } called])
            return _nodeCalls.Finish(called, ref context);
        var first = client.Asked.Count > 0 ? client.Asked[0] : null;
        client.Asked.ForEach(StoreReplies);
        client.ClearAsked();
        if (client.TryTake(batch.Next - 1, out var reply))
            return Relay(reply, client, ref context);
        if (first?.Rewritten is { } arguments)
            context.Point(batch.Rewrite(batch.Next - 1, arguments.Take(0, arguments.Count)));
        return first is null ? null : _waits.AfterBounce(first.Host.Node, first.Epoch, ref context);
    }

    // A command of a run that the leader has failed. If the run may have been applied, no part of it may be repeated.
    private static Verdict? LeaveRun(ClientSession session)
    {
        if (session.Forwarded is { Call.Outcome: ForwardOutcome.Unknown })
            return Verdict.Refuse(Errors.LeaderLost);
        session.Forwarded = null;
        return null;
    }

    // The whole command belongs to one other group.
    private Verdict SendTo(GroupSlots owner, RoutedClient client, CommandBatch batch, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        var isTransaction = spec.Role == TransactionRole.Executes;
        // Keys that were watched here have moved away.
        if (isTransaction && session.Watch is { Keys.Count: > 0 })
        {
            _executor.Discard(session);
            context.Reply.NullArray();
            return Verdict.Answered;
        }
        var cursor = _placement.CursorOf(spec, context.Arguments);
        var seat = CursorTag.IsTagged(cursor) && Hosts.ChooseFor(cursor, owner.Name) is { } maker
            ? client.SeatAt(maker)
            : client.SeatIn(owner.Name, Hosts);
        if (seat is null)
            return AwaitGroup(owner.Name, Hosts, _waits, ref context);
        if (isTransaction)
        {
            client.Ask(seat);
            seat.Items.Add(batch.Next - 1);
            _writer.Begin(seat, in context);
            _writer.Add(session.Transaction!);
            _writer.End();
        }
        else
        {
            _pipelines.Send(batch, seat, in context);
        }
        context.Suspend(spec.Has(CommandFlags.Blocking) ? Block(client, in context) : client);
        return Verdict.Wait;
    }

    private ISuspension Block(RoutedClient client, ref readonly CommandContext context)
    {
        // Monitors see it when it arrives, since it may never be served.
        if (context.Session.Waiting is null)
            _executor.NoteRelayed(context.Spec, context.Arguments, context.Session, context.Reply);
        return _executor.Blocked.WaitElsewhere(context.Session, () => client.Cancel(Cancellation.Withdrawn));
    }

    // After a lost link, a read before a write fails too: if it were sent again, it could see that write.
    private static void StoreReplies(Seat seat)
    {
        var (items, replies) = (seat.Items, seat.Replies);
        for (var i = 0; i < items.Count; i++)
        {
            if (i < replies.Count || seat.Outcome == RunOutcome.Failed)
                seat.Client.Store(items[i], replies[Math.Min(i, replies.Count - 1)]);
            else if (seat.Outcome == RunOutcome.Lost && i < seat.Unrepeatable)
                seat.Client.Store(items[i], HostLost);
        }
    }

    private Verdict Relay(ReadOnlyMemory<byte> reply, RoutedClient client, ref CommandContext context)
    {
        var (spec, session) = (context.Spec, context.Session);
        session.Bounces = default;
        // Only the gateway knows whether the command is part of a pipeline.
        if (IsSlotMoving(reply))
            return Verdict.Refuse(Errors.SlotMoving, spec.Role);
        if (spec.Role == TransactionRole.Executes)
            RelayTransaction(reply, ref context);
        else
            context.Reply.Relay(reply.Span);
        if (spec.Has(CommandFlags.Watches) && !RespValues.IsError(reply))
        {
            var watch = session.Watch ??= new Watch();
            watch.RemoteSlots = watch.RemoteSlots.With(_placement.Of(spec, context.Arguments, session));
            watch.RemoteNumber = client.Requests;
        }
        if (!spec.Has(CommandFlags.Blocking))
            _executor.NoteRelayed(spec, context.Arguments, session, context.Reply);
        if (context.Reply.HasError)
            _executor.CountError(context.Reply);
        return Verdict.Answered;
    }

    private void RelayTransaction(ReadOnlyMemory<byte> reply, ref CommandContext context)
    {
        if (RespValues.IsError(reply) || RespValues.IsNull(reply))
        {
            _executor.Discard(context.Session);
            context.Reply.Relay(reply.Span);
            return;
        }
        var replies = RespValues.ElementsOf(reply);
        _transactions.Relay(RouteFormat.RunsOnGuest, () => RespValues.Take(ref replies).Span, ref context);
    }
}
