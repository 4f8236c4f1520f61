using KvStore.Commands.Execution;
using KvStore.Core.Replication.Facets;

namespace KvStore.Commands.Routing;

/// <summary>
/// A gateway's side of KVCLUSTER ON for another node. Each call has a guest of its own, and is never sent again.
/// </summary>
internal sealed class NodeCalls(CommandExecutor executor, Hosts hosts, RequestWriter writer)
{
    /// <summary>A node can keep its link alive and still hold a reply, for example while its disk hangs.</summary>
    private const long MaxWaitMs = 5_000;

    private readonly Groups _groups = executor.Views.Replica.Groups;

    // At most one for each connection.
    private readonly List<(Seat Seat, long UntilMs)> _calls = [];

    public Verdict Start(ref CommandContext context)
    {
        // Its users may not be the cluster's yet.
        if (context.Server.Loading)
            return Verdict.Refuse(Errors.Loading);
        var arguments = context.Arguments;
        // A killed process may still be a member beside its successor.
        var named = _groups.Nodes.Where(card => Placement.Names(arguments, card.Name, card.Replica)).ToList();
        if (named.Find(card => _groups.IsAlive(card.Replica)) is not { } node)
        {
            return Verdict.Refuse(named.Count == 0
                ? $"ERR no node is named '{NameIn(in context)}'"
                : $"ERR node '{NameIn(in context)}' is unreachable");
        }
        var client = RoutedClient.Of(context.Session, executor);
        var seat = hosts.LinkTo(node.Replica, node.Group).Open(client, isForCursor: false);
        seat.IsForOneCall = true;
        client.Ask(seat);
        writer.Begin(seat, in context);
        writer.Add(context.Spec, context.Arguments);
        writer.End();
        _calls.Add((seat, _groups.RunningMs + MaxWaitMs));
        context.Suspend(client);
        return Verdict.Wait;
    }

    /// <summary>Answers a call that has ended.</summary>
    public Verdict Finish(Seat seat, ref CommandContext context)
    {
        var reply = seat.Replies.FirstOrDefault();
        seat.Client.ClearAsked();
        seat.Host.Close(seat);
        if (reply.IsEmpty)
        {
            return Verdict.Refuse(seat.Outcome == RunOutcome.Lost
                ? $"TIMEOUT node '{NameIn(in context)}' failed or did not answer in time; the command may have run"
                : $"ERR node '{NameIn(in context)}' is starting or stopping");
        }
        context.Reply.Relay(reply.Span);
        if (context.Reply.HasError)
            executor.CountError(context.Reply);
        return Verdict.Answered;
    }

    /// <summary>Ends the calls that are overdue, and the guests of connections that have gone.</summary>
    public void Tick()
    {
        foreach (var (seat, untilMs) in _calls)
        {
            if (seat.Outcome is null && _groups.RunningMs >= untilMs)
                seat.Client.OnEnded(seat, RunOutcome.Lost);
            if (seat.Outcome is not null)
                seat.Host.Close(seat);
        }
        _calls.RemoveAll(static call => call.Seat.Outcome is not null);
    }

    private static string NameIn(ref readonly CommandContext context)
    {
        const int MaxCharacters = 128;
        var name = context.Text(2);
        return name[..Math.Min(name.Length, MaxCharacters)];
    }
}
