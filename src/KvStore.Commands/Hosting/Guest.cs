using KvStore.Commands.Execution;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Routing;
using KvStore.Commands.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Hosting;

/// <summary>
/// Stands in for a connection of another gateway. The store runs its batch like that of any client, so consistency
/// levels, the leader, blocking and the wait for the log all apply. Used on the store's turn.
/// </summary>
public sealed class Guest
{
    /// <summary>A request larger than this does not keep its memory for the next one.</summary>
    private const int RetainedBytes = 64 * 1024;

    private readonly GuestLink _link;
    private readonly CommandExecutor _executor;
    private readonly ArgumentList _arguments = new();
    private readonly List<byte[]> _replies = [];
    private long _replyBytes;
    private int _requestBytes;
    private long _number;
    private long _watchNumber;
    private RunOutcome _outcome;

    internal Guest(GuestLink link, long id, CommandExecutor executor)
    {
        (_link, Id, _executor) = (link, id, executor);
        Commands = new(executor.Limits);
        Session = new(id: 0, address: "", localAddress: "", connectedAtMs: 0)
        {
            Guest = new(link.IsLocal, keys => link.Invalidate(this, keys)),
        };
    }

    /// <summary>The commands of its request, and their replies.</summary>
    public CommandBatch Commands { get; }

    /// <summary>Its session.</summary>
    public ClientSession Session { get; }

    /// <summary>For the store, to keep its own state with the guest.</summary>
    public object? Owner { get; set; }

    internal long Id { get; }

    /// <summary>True from a request until its reply is written.</summary>
    internal bool IsBusy { get; private set; }

    /// <summary>The position that this node must reach before the request runs; null for none.</summary>
    internal VersionVector? Awaited { get; private set; }

    /// <summary>Takes the batch back from the store, once its replies may leave.</summary>
    public void OnExecuted(BatchStatus status)
    {
        // No gateway sends a command that needs a connection's own thread, and a guest would never get past it.
        if (Session.Waiting is IOutsideWork)
        {
            Commands.Abandon("ERR this command cannot be forwarded");
            status = BatchStatus.Close;
        }
        if (status != BatchStatus.OutputFull || Session.Closing)
        {
            var server = _executor.Views.Server;
            Finish(status == BatchStatus.Close ? RunOutcome.Failed
                : Session.Guest!.HasStopped && (server.Loading || server.Stopping) ? RunOutcome.Closed
                : RunOutcome.Ran);
            return;
        }
        _replies.Add(Commands.Output.Written.ToArray());
        _replyBytes += Commands.Output.Length;
        Commands.Output.Clear();
        Session.Guest!.IsFull = _replyBytes >= _executor.Limits.MaxOutputBytes;
        _link.Guests.Continue(this);
    }

    /// <summary>Ends the request. Its reply leaves with the next flush.</summary>
    internal void Finish(RunOutcome outcome)
    {
        _outcome = outcome;
        _link.OnFinished(this);
    }

    /// <summary>Reads a request into the session and the batch.</summary>
    /// <exception cref="FormatException">It is malformed.</exception>
    internal void Read(ref ByteReader from, ForwardedUsers users)
    {
        if (IsBusy)
            throw from.Malformed("a second request for one guest");
        var position = from.Block();
        Awaited = position.IsEmpty ? null : ReadPosition(position);
        var isTransaction = ForwardFormat.ReadHeader(ref from, Session, users);
        (var watch, _number) = RouteFormat.ReadOptions(ref from, Session);
        ReadCommands(ref from, isTransaction);
        (IsBusy, _requestBytes, Session.IsGone) = (true, from.Position, false);
        // A watch that began on another guest, or has ended here, has missed changes.
        if (watch == 0)
            _executor.Unwatch(Session);
        else if (watch != _watchNumber || Session.Watch is null)
            (Session.Watch ??= new Watch()).IsBroken = true;
    }

    internal void WriteReply(ByteWriter to)
    {
        RouteFormat.Begin(to, FrameKind.Reply, Id);
        to.Byte((byte)_outcome);
        to.Int64(_executor.Views.Replica.Groups.Map.Epoch);
        // XREAD has resolved its $, and must miss no entry on its way to the next node.
        var returnsCommand = Session.Guest!.HasStopped && Commands[0].Command is CommandSpec { Name: "xread" };
        to.Flag(returnsCommand);
        if (returnsCommand)
            ForwardFormat.WriteCommand(to, Commands.ArgumentsOf(in Commands[0]), Session.Format);
        _replies.ForEach(reply => to.Rest(reply));
        to.Rest(Commands.Output.Written);
        if (Commands[0].Command is CommandSpec { Name: "watch" } && Commands.Output.Written is [(byte)'+', ..])
            _watchNumber = _number;
        // The gateway has counted the command that this is a part of.
        if (_link.IsLocal)
            _executor.Counters.Processed -= Commands.Next;
        Clear();
    }

    /// <summary>Ends a wait early. Does nothing to a command that has run.</summary>
    internal void Cancel(Cancellation why)
    {
        if (!IsBusy)
            return;
        Session.IsGone |= why == Cancellation.Withdrawn;
        if (why == Cancellation.Withdrawn)
            _executor.Blocked.Check(Session);
        else
            Session.Waiting?.TryEnd(withError: why == Cancellation.Error);
    }

    /// <summary>Applies the connection's options of CLIENT TRACKING.</summary>
    internal void Track(ref ByteReader from)
    {
        var (isOn, skipsOwnWrites, isBroadcast) = (from.Flag(), from.Flag(), from.Flag());
        if (!isOn || isBroadcast || Session.Tracking is { Mode: TrackingMode.Broadcast })
            _executor.Tracking.Stop(Session);
        if (!isOn)
            return;
        var tracker = _executor.Tracking.Start(Session);
        tracker.State.SkipsOwnWrites = skipsOwnWrites;
        tracker.State.Mode = isBroadcast ? TrackingMode.Broadcast : TrackingMode.Default;
        while (!from.IsEmpty)
            _executor.Tracking.Broadcasts.Add(tracker, from.Block().ToArray());
    }

    /// <summary>Ends it. A request in flight runs no further command, and ends it when it is back.</summary>
    internal void Close()
    {
        (Session.Closing, Session.IsGone) = (true, true);
        _executor.Blocked.Check(Session);
        if (!IsBusy)
            _executor.End(Session);
    }

    /// <summary>Forgets the request.</summary>
    internal void Clear()
    {
        Commands.Output.Clear();
        Commands.Reset();
        _replies.Clear();
        if (_requestBytes > RetainedBytes)
            _arguments.Release();
        (IsBusy, _replyBytes, Session.Transaction) = (false, 0, null);
        (Session.Guest!.HasStopped, Session.Guest.IsFull) = (false, false);
    }

    // The writes of the position are those that a later WAIT must cover.
    private VersionVector ReadPosition(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "position of a guest");
        var position = from.Vector();
        var own = _executor.Views.Replica.Quorum.NoteAsWritten(position, Session.ForwardedWrites);
        Session.KnownNumber = Math.Max(Session.KnownNumber, own);
        return position;
    }

    // In a transaction, EXEC comes first, and is the only command of the batch.
    private void ReadCommands(ref ByteReader from, bool isTransaction)
    {
        _arguments.Clear();
        Session.Transaction = isTransaction ? new Transaction() : null;
        do
        {
            var first = _arguments.Count;
            Session.RespVersion = ForwardFormat.ReadCommand(ref from, _arguments) == ReplyFormat.Resp3 ? 3 : 2;
            var arguments = _arguments.Take(first, _arguments.Count - first);
            var spec = _executor.Table.Find(arguments[0]) ?? throw from.Malformed("an unknown command");
            if (!isTransaction || first == 0)
            {
                Commands.Add(spec, arguments);
                continue;
            }
            spec = spec.Subcommands.Count > 0 && arguments.Count > 1 ? spec.FindSubcommand(arguments[1]) : spec;
            if (spec is null || !spec.Accepts(arguments.Count) || !RouteFormat.RunsOnGuest(spec))
                throw from.Malformed("a command that this node does not run for others");
            Session.Transaction!.Add(spec, arguments, spec.MaxWrittenBytes(arguments));
        }
        while (!from.IsEmpty);
    }
}
