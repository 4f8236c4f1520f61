using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Facets;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Routing;

/// <summary>
/// Sends a command to its group together with the simple commands that follow it in the batch, one request for each
/// group. The commands on one key keep their order, because one map assigns them all and a guest stops at the first
/// that it does not run. Commands for this node's own group are left for the dispatcher.
/// </summary>
internal sealed class PipelineSender(CommandExecutor executor, Hosts hosts, RequestWriter writer)
{
    private readonly Groups _groups = executor.Views.Replica.Groups;
    private readonly Placement _placement = executor.Placement;

    /// <summary>Sends the batch's current command to a guest, and later ones to theirs.</summary>
    public void Send(CommandBatch batch, Seat first, ref readonly CommandContext context)
    {
        var (client, session) = (first.Client, context.Session);
        // Replies that wait for their turn are a sign of a bounce or of large values, and must stay bounded.
        // CLIENT PAUSE does not hold a connection whose command has already waited.
        var looksAhead = !client.HasReplies && session.Waiting is null && IsSimple(context.Spec)
            && session.Tracking is not { HasCachingFlag: true };
        client.Ask(first);
        first.Items.Add(batch.Next - 1);
        for (var at = batch.Next; looksAhead && at < batch.Count; at++)
            looksAhead = batch[at].IsText == batch[at - 1].IsText && TryAssign(batch, at, client);
        foreach (var seat in client.Asked)
        {
            writer.Begin(seat, in context);
            foreach (var at in seat.Items)
                writer.Add(SpecOf(batch, at)!, batch.ArgumentsOf(in batch[at]));
            writer.End();
        }
    }

    // False if this command, and so all after it, must wait for its turn.
    private bool TryAssign(CommandBatch batch, int at, RoutedClient client)
    {
        var arguments = batch.ArgumentsOf(in batch[at]);
        if (SpecOf(batch, at) is not { } spec || !MayJoin(spec, arguments, client.Session))
            return false;
        var scope = _placement.Of(spec, arguments, client.Session);
        if (scope.IsEmpty || !scope.Ranges.Within(_groups.Map.Fenced).IsEmpty
            || _placement.IsCrossSlot(spec, scope) || _groups.Map.OwnerOf(scope.Ranges) is not { } owner)
            return false;
        if (owner.Name == _groups.Name)
            return true;
        if (client.SeatIn(owner.Name, hosts) is not { } seat)
            return false;
        if (seat.Outcome is not null)
            client.Ask(seat);
        seat.Items.Add(at);
        return true;
    }

    private bool MayJoin(CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        IsSimple(spec)
        && spec.Accepts(arguments.Count)
        && !executor.Pause.Holds(spec, session)
        && (session.User.MayDoAll || executor.Views.Users.FindRefusal(spec, arguments, session.User) is null);

    // EVAL loads its script, which a later EVALSHA in another group may need.
    private bool IsSimple(CommandSpec spec) =>
        _placement.ReachOf(spec) is Reach.Keys or Reach.EachKey or Reach.Script or Reach.Import
        && !spec.Has(CommandFlags.Blocking | CommandFlags.Watches)
        && spec.Name is not ("eval" or "eval_ro");

    private static CommandSpec? SpecOf(CommandBatch batch, int at) =>
        batch[at].Command is CommandSpec { Subcommands.Count: > 0 } container && batch[at].ArgumentCount > 1
            ? container.FindSubcommand(batch.Argument(at, 1))
            : (CommandSpec?)batch[at].Command;
}
