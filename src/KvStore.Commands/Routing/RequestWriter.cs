using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Blocking;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Links;
using KvStore.Commands.Sessions;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Routing;

/// <summary>Writes the requests of a gateway to its guests, one at a time.</summary>
internal sealed class RequestWriter(LinkPost post)
{
    private Seat _seat = null!;
    private ReplyFormat _format;
    private int _commands;

    /// <summary>Begins a request for which <see cref="RoutedClient.Ask"/> was called.</summary>
    /// <param name="seat">The guest.</param>
    /// <param name="context">The connection's current command.</param>
    /// <param name="expected">For a command on all keys: the ranges that the guest's group must serve.</param>
    public void Begin(Seat seat, ref readonly CommandContext context, RangeSet expected = default)
    {
        var (session, to) = (context.Session, post.Frame);
        (_seat, _format, _commands) = (seat, context.Reply.Format, 0);
        WriteTracking(seat, isLate: true);
        RouteFormat.Begin(to, FrameKind.Run, seat.Id);
        to.Block(seat.Awaited.Span);
        ForwardFormat.WriteHeader(to, session, context.Spec.Role == TransactionRole.Executes, expected);
        var waitedMs = session.Waiting is BlockedClient blocked ? context.Replica.ElapsedMs - blocked.StartedMs : 0;
        RouteFormat.WriteOptions(to, session, waitedMs, ++seat.Client.Requests);
    }

    public void Add(CommandSpec spec, RequestArguments arguments)
    {
        ForwardFormat.WriteCommand(post.Frame, arguments, _format);
        _commands++;
        if (spec.MayWrite)
            (_seat.Unrepeatable, _seat.HasWritten) = (_commands, true);
    }

    /// <summary>Adds the commands of a transaction, which has one reply.</summary>
    public void Add(Transaction transaction)
    {
        // The new protocol is not known yet, and every client can read RESP2.
        foreach (ref readonly var command in transaction.Commands)
        {
            if (command.Command is CommandSpec { Name: "hello" } && _format != ReplyFormat.Text)
                _format = ReplyFormat.Resp2;
        }
        ForwardFormat.WriteCommand(post.Frame, Exec, _format);
        foreach (ref readonly var command in transaction.Commands)
        {
            if (RouteFormat.RunsOnGuest((CommandSpec)command.Command))
                ForwardFormat.WriteCommand(post.Frame, transaction.ArgumentsOf(command), _format);
        }
        if (transaction.MayWrite)
            (_seat.Unrepeatable, _seat.HasWritten) = (1, true);
    }

    public void End() => post.WriteFrame(_seat.Host.Link);

    /// <summary>Sends a guest the connection's options of CLIENT TRACKING, if they have changed.</summary>
    /// <param name="seat">The guest.</param>
    /// <param name="isLate">True if the connection may already rely on them.</param>
    public void WriteTracking(Seat seat, bool isLate)
    {
        var (tracking, to) = (seat.Client.Session.Tracking, post.Frame);
        if (seat.TrackingVersion == (tracking?.Version ?? 0) || seat.IsForOneCall)
            return;
        seat.TrackingVersion = tracking?.Version ?? 0;
        seat.UnconfirmedOptions++;
        RouteFormat.Begin(to, FrameKind.Track, seat.Id);
        to.Flag(tracking is not null);
        to.Flag(tracking is { SkipsOwnWrites: true });
        to.Flag(tracking is { Mode: TrackingMode.Broadcast });
        // One guest reports the changes of each other group, and the gateway those of its own.
        var prefixes = seat.Host.IsLocal || seat.IsForCursor ? [] : tracking?.Prefixes ?? [];
        seat.HasMissedChanges |= isLate && prefixes.Count > 0;
        foreach (var prefix in prefixes)
            to.Block(prefix);
        post.WriteFrame(seat.Host.Link);
    }

    private static RequestArguments Exec { get; } = OneArgument("exec"u8);

    private static RequestArguments OneArgument(ReadOnlySpan<byte> name)
    {
        var arguments = new ArgumentList();
        arguments.Add(name);
        return arguments.Take(0, 1);
    }
}
