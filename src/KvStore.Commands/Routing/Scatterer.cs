using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Forwarding;
using KvStore.Core.Replication.Facets;

namespace KvStore.Commands.Routing;

/// <summary>Sends the parts of a <see cref="Gather"/> to their groups, until all have run or one has failed.</summary>
internal sealed class Scatterer(CommandExecutor executor, Hosts hosts, RequestWriter writer, MapWaits waits)
{
    private readonly Groups _groups = executor.Views.Replica.Groups;
    private readonly HashSet<RoutedClient> _blocked = [];

    /// <summary>Tells the guests that wait for a client which has gone.</summary>
    public void Tick()
    {
        foreach (var client in _blocked)
        {
            if (client.Session.Closing || client.Session.IsGone)
                client.Cancel(client.Session.Closing ? Cancellation.Timeout : Cancellation.Withdrawn);
        }
        _blocked.RemoveWhere(static client => client.IsOver || !client.IsBlocked);
    }

    /// <summary>Takes in the replies that have come, and answers the command or sends the parts that remain.</summary>
    public Verdict Continue(RoutedClient client, ref CommandContext context)
    {
        var gather = client.Gather!;
        // Until it is suspended again, so that an exception ends it too.
        client.Gather = null;
        var bounced = Collect(client, gather, in context);
        var verdict = !gather.Error.IsEmpty ? Fail(gather, ref context)
            : bounced is null ? Send(client, gather, ref context)
            : waits.AfterBounce(bounced.Host.Node, bounced.Epoch, ref context) ?? Send(client, gather, ref context);
        if (verdict.Kind == VerdictKind.Wait)
            client.Gather = gather;
        return verdict.Kind == VerdictKind.Refuse && gather.HasRun && context.Spec.Writes
            ? Verdict.Refuse(Errors.AppliedInPart(verdict.Error!))
            : verdict;
    }

    // Returns a guest that has not run its part, if there is one.
    private static Seat? Collect(RoutedClient client, Gather gather, ref readonly CommandContext context)
    {
        Seat? bounced = null;
        try
        {
            foreach (var seat in client.Asked)
            {
                var reply = seat.Replies.Count > 0 ? seat.Replies[0]
                    : seat.Outcome == RunOutcome.Lost && context.Spec.Writes ? Router.HostLost
                    : default;
                if (reply.IsEmpty)
                {
                    bounced = seat;
                }
                else if (!RespValues.IsError(reply))
                {
                    gather.Take(seat, reply);
                    gather.HasRun = true;
                }
                // An unknown outcome must not hide behind an error which says that nothing was applied.
                else if (gather.Error.IsEmpty || seat.Outcome != RunOutcome.Ran || reply.Span.StartsWith("-TIMEOUT"u8))
                {
                    gather.Error = reply;
                }
            }
        }
        finally
        {
            client.ClearAsked();
        }
        return bounced;
    }

    private static Verdict Fail(Gather gather, ref CommandContext context)
    {
        if ((gather.HasRun && context.Spec.Writes) || Router.IsSlotMoving(gather.Error))
            return Verdict.Refuse(Encoding.Latin1.GetString(gather.Error.Span[1..^2]));
        context.Reply.Relay(gather.Error.Span);
        context.Executor.CountError(context.Reply);
        return Verdict.Answered;
    }

    private Verdict Send(RoutedClient client, Gather gather, ref CommandContext context)
    {
        var parts = gather.Split(_groups.Map, in context);
        if (parts.Count == 0)
        {
            gather.Join(ref context);
            context.Session.Bounces = default;
            executor.NoteRelayed(context.Spec, context.Arguments, context.Session, context.Reply);
            return Verdict.Answered;
        }
        // Nothing is sent unless all parts can be.
        if (context.Server.Stopping && parts.Exists(part => part.Group == _groups.Name))
            return Verdict.Refuse(Errors.Stopping);
        if (parts.Exists(part => !part.Ranges.Within(_groups.Map.Fenced).IsEmpty))
            return waits.AwaitFence(ref context);
        var seats = parts.ConvertAll(part => client.SeatIn(part.Group, hosts));
        if (seats.IndexOf(null) is >= 0 and var down)
            return Router.AwaitGroup(parts[down].Group, hosts, waits, ref context);
        foreach (var (part, seat) in parts.Zip(seats))
        {
            client.Ask(seat!);
            seat!.Items.AddRange(part.Keys);
            seat.Ranges = part.Ranges;
            gather.Prepare(seat, in context);
            writer.Begin(seat, in context, gather.ExpectsRanges ? part.Ranges : default);
            writer.Add(context.Spec, part.Arguments);
            writer.End();
        }
        if (gather.MayBlock)
            _blocked.Add(client);
        context.Suspend(client);
        return Verdict.Wait;
    }
}
