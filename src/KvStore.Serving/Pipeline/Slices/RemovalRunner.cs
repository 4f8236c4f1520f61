using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>
/// Writes the slices of large removals. To observers, each slice is a call of the command, and all but the last are
/// suspended. Call it on the store's turn, and never within a command.
/// </summary>
public sealed class RemovalRunner
{
    private const string Interrupted = "ERR the command was interrupted, and may have been applied in part: ";

    private readonly CommandExecutor _executor;
    private readonly RemovalQueue _removals;
    private readonly Replica _replica;
    private readonly IServerInfo _server;
    private readonly CommandMethod _slice;
    private readonly ReplyWriter _unusedReply;
    private Removal _current = null!;

    internal RemovalRunner(
        CommandExecutor executor, RemovalQueue removals, Replica replica, IServerInfo server, RequestLimits limits)
    {
        (_executor, _removals, _replica, _server) = (executor, removals, replica, server);
        (_slice, _unusedReply) = (AtomicWrites.Around(RemoveSlice), new(new ReplyBuffer(limits.MaxReplyBytes)));
    }

    /// <summary>True while a removal is in progress.</summary>
    public bool HasWork => _removals.Count > 0;

    /// <summary>True if there is work, and the peers have applied enough of the earlier slices.</summary>
    public bool IsDue => HasWork && !_replica.Window.HoldsSlices;

    /// <summary>Writes one slice of one removal, unless it must wait for the peers or a clock reservation.</summary>
    public void RunSlice()
    {
        if (!HasWork)
            return;
        if ((_server.Loading ? Errors.Loading : _server.WriteRefusal) is { } refusal)
            _removals.Take().End(Interrupted + refusal);
        else if (!_removals.Next.Command.RegionIn(_replica.Groups).Without(_replica.Groups.Owned).IsEmpty)
            _removals.Take().End(Interrupted + "its slot has moved to another group");
        else if (_removals.Next is DatabaseFlush { HasLostLock: true })
            _removals.Take().End(Interrupted + "the leader has changed");
        else if (IsDue && _replica.Writes.MayStamp)
            Run(_removals.Take());
    }

    /// <summary>Lets the followers read again after a removal that was interrupted.</summary>
    internal void Tick()
    {
        var writes = _replica.Writes;
        if (!writes.HasMarkedUnfinished || HasWork)
            return;
        if (_server is { Loading: false, WriteRefusal: null } && writes.MayStamp)
            writes.MarkSlices(areUnfinished: false);
    }

    /// <summary>Answers the command that began a removal, or suspends it again.</summary>
    internal static Verdict Resume(Removal removal, ref CommandContext context)
    {
        if (context.Session.IsListener)
            context.Session.MovePushesTo(context.Reply);
        if (!removal.IsOver)
        {
            context.Suspend(removal);
            return Verdict.Wait;
        }
        // A WAIT in the same pipeline must cover the slices.
        context.Session.KnownNumber = context.Replica.Status.LastNumber;
        removal.WriteReply(context.Reply);
        if (context.Reply.HasError)
            context.Statistics.CountError(context.Reply);
        return Verdict.Answered;
    }

    private void Run(Removal removal)
    {
        var (shape, arguments, client, _, _, _, _) = removal.Command;
        var context = _executor.ContextFor((ClientSession)client, _unusedReply) with { Spec = (CommandSpec)shape };
        context.Point(arguments.Take(0, arguments.Count));
        _current = removal;
        _executor.CallSlice(_slice, ref context);
        _current = null!;
        _replica.Window.EndSlice();
        if (context.IsSuspended)
            _removals.Add(removal);
        else
            removal.End(error: null);
    }

    private void RemoveSlice(ref CommandContext context)
    {
        try
        {
            context.IsSuspended = !_current.RemoveSlice(ref context);
        }
        catch (WrongTypeException)
        {
            // The last member has gone, and uncovered a value that had lost a conflict with the collection.
        }
        _replica.Writes.MarkSlices(areUnfinished: context.IsSuspended || HasWork);
        foreach (var keyEvent in context.IsSuspended ? [] : _current.Events)
            context.Notify(keyEvent, _current.Command.Key);
    }
}
