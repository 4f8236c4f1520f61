using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Sends a command to the node that it names, or to all. Each call has a remote session of its own, and is never sent
/// again.
/// </summary>
internal sealed class NodeCalls(Groups groups, Targets targets, OutgoingLinks links, RequestWriter writer)
{
    /// <summary>A node can keep its link alive and still hold a reply, for example while its disk hangs.</summary>
    private const long MaxWaitMs = 5_000;

    // At most one for each connection and node.
    private readonly List<(SessionHandle Handle, long UntilMs)> _calls = [];

    public Verdict Start(ref CommandContext context)
    {
        // Its users may not be the cluster's yet.
        if (context.Server.Loading)
            return Verdict.Refuse(Errors.Loading);
        var arguments = context.Arguments;
        // A killed process may still be a member beside its successor.
        var named = groups.Nodes.Where(node => Placement.Names(arguments, node.Name, node.Replica)).ToList();
        if (named.Find(node => groups.Health.IsPresent(node.Replica)) is not { } callee)
        {
            return Verdict.Refuse(named.Count == 0
                ? $"ERR no node is named '{NameIn(in context)}'"
                : $"ERR node '{NameIn(in context)}' is unreachable");
        }
        Call(callee, ref context);
        return Verdict.Wait;
    }

    /// <summary>Asks all other live nodes, before the command runs here.</summary>
    public Verdict StartOnAll(ref CommandContext context)
    {
        var self = context.Replica.Incarnation;
        List<NodeHeartbeat> others = context.Server.Loading
            ? []
            : [.. groups.Present.Where(node => node.Replica != self)];
        foreach (var node in others)
            Call(node, ref context);
        return others.Count > 0 ? Verdict.Wait : Verdict.Run;
    }

    /// <summary>Lets the command run with the other nodes' replies. A node that failed contributes none.</summary>
    public static Verdict FinishOnAll(ClientRoutes client)
    {
        client.Session.Command.Gathered = [.. client.Asked.SelectMany(static handle => handle.Replies)];
        client.Asked.ForEach(static handle => handle.Link.Close(handle));
        client.ClearAsked();
        return Verdict.Run;
    }

    /// <summary>Answers a call that has ended.</summary>
    public static Verdict Finish(SessionHandle handle, ref CommandContext context)
    {
        var reply = handle.Replies.FirstOrDefault();
        handle.Client.ClearAsked();
        handle.Link.Close(handle);
        if (reply.IsEmpty)
        {
            return Verdict.Refuse(handle.Outcome >= RunOutcome.Lost
                ? $"TIMEOUT node '{NameIn(in context)}' failed or did not answer in time; the command may have run"
                : $"ERR node '{NameIn(in context)}' is starting or stopping");
        }
        context.Reply.Relay(reply.Span);
        if (context.Reply.HasError)
            context.Statistics.CountError(context.Reply);
        return Verdict.Answered;
    }

    /// <summary>Ends the calls that are overdue, and the sessions of connections that have gone.</summary>
    public void Tick()
    {
        foreach (var (handle, untilMs) in _calls)
        {
            if (handle.Outcome is null && groups.RunningMs >= untilMs)
                handle.Client.OnEnded(handle, RunOutcome.Lost);
            if (handle.Outcome is not null)
                handle.Link.Close(handle);
        }
        _calls.RemoveAll(static call => call.Handle.Outcome is not null);
    }

    private void Call(NodeHeartbeat callee, ref CommandContext context)
    {
        var client = targets.RoutesOf(context.Session);
        var handle = new SessionHandle(client, Target.Named);
        links.To(callee.Replica, callee.Group).Attach(handle);
        client.Ask(handle);
        writer.Begin(handle, in context);
        writer.Add(context.Spec, context.Arguments);
        writer.End();
        _calls.Add((handle, groups.RunningMs + MaxWaitMs));
        context.Suspend(client);
    }

    private static string NameIn(ref readonly CommandContext context)
    {
        const int MaxCharacters = 128;
        var name = context.Text(2);
        return name[..Math.Min(name.Length, MaxCharacters)];
    }
}
