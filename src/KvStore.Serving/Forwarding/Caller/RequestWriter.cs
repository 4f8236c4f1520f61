using System.Buffers.Binary;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>Writes requests in <see cref="RequestFormat"/>, one at a time.</summary>
internal sealed partial class RequestWriter(
    Replica replica, LinkTransport transport, LocalTracking reads, RouteFinder routes, TimeProvider time)
{
    private readonly List<(CommandSpec Spec, RequestArguments Arguments)> _tracked = [];
    private SessionHandle _handle = null!;
    private int _commands;
    private int _start;

    /// <summary>The size of the request so far.</summary>
    public int Length => transport.Frame.Length - _start;

    private static RequestArguments Exec { get; } = OneArgument("exec"u8);

    /// <summary>Begins a request for which <see cref="ClientRoutes.Ask"/> was called.</summary>
    /// <param name="handle">The session.</param>
    /// <param name="context">The connection's current command.</param>
    /// <param name="gather">The command, if this is a part of it.</param>
    /// <param name="writes">For WAIT: the connection's writes in that group.</param>
    public void Begin(
        SessionHandle handle, ref readonly CommandContext context, Gather? gather = null, VersionVector? writes = null)
    {
        var (session, region) = (context.Session, gather is { ExpectsRegion: true } ? handle.Region : default);
        (_handle, _commands, handle.SentAt) = (handle, 0, time.GetTimestamp());
        if (session.Tracking is not null && handle is { Link.IsPeer: true, IsForLeader: true })
            reads.Hold(handle, in context);
        WriteClient(handle);
        WriteTracking(handle, isLate: true);
        handle.UsesWatch = context.Spec.Has(CommandFlags.Watches) || context.Spec.Role == TransactionRole.Executes;
        WriteWatch(handle);
        NumbersFrame.Write(handle, gather, transport, in context);

        var doubt = (session.Continuation as BlockedClient)?.Doubt;
        var flags = FlagsOf(handle, in context)
            | When(!region.IsEmpty, RequestFlags.Region)
            | When(doubt is not null, RequestFlags.Doubt)
            | When(writes is not null, RequestFlags.Writes);
        var to = transport.BeginFrame(FrameKind.Run, handle.Id);
        _start = to.Length;
        to.Byte((byte)flags);
        if (handle.NeedsReceipt)
            WriteReceipt(to, handle);
        WriteDatabase(to, handle, in context);
        WriteLevels(to, LevelsFor(handle), isScanning: handle.Target == Target.Cursor);
        to.Int64(++handle.Client.Requests);
        to.Int64(session.Watch?.RemoteNumber ?? 0);
        if (!region.IsEmpty)
            to.Region(region);
        if (doubt is not null)
        {
            to.ShortText(doubt.Group);
            to.Incarnation(doubt.Leader);
            to.Int64(doubt.Number);
        }

        if (writes is not null)
            to.Vector(writes);
    }

    public void Add(CommandSpec spec, RequestArguments arguments)
    {
        Write(spec, arguments);
        _commands++;
        if (_handle.Target == Target.Round)
            RaiseLevel(_handle.Client.Session.Levels.Of(spec.KindOf(arguments)));
        if (spec.MayWrite)
            _handle.Unrepeatable = _commands;
        NoteRepeatable(spec, arguments);
    }

    /// <summary>Adds a later transaction from MULTI to EXEC. The callee queues it, and answers each command.</summary>
    public void Add(CommandBatch batch, PipelinedTransaction transaction)
    {
        NoteRepeatable(transaction);
        for (var at = transaction.Multi; at <= transaction.Exec; at++, _commands++)
            Write(batch.SpecAt(at)!, batch.ArgumentsOf(in batch[at]));

        RaiseLevel(_handle.Client.Session.Levels.Strongest);
        if (transaction.MayWrite)
            _handle.Unrepeatable = _commands;
    }

    /// <summary>Adds the transaction that this node has queued, as the first command. It has one reply.</summary>
    public void Add(CommandSpec exec, Transaction transaction, bool isFollowed)
    {
        _commands++;
        RequestFormat.WriteCommand(transport.Frame, Exec);
        RaiseLevel(_handle.Client.Session.Levels.Strongest);
        foreach (ref readonly var command in transaction.Commands)
        {
            if (command.Command is not CommandSpec spec || !RequestFormat.RunsRemotely(spec))
                continue;
            Write(spec, transaction.ArgumentsOf(command));

            // A message must not be published twice either.
            if (!spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandTraits.Selects))
                _handle.Unrepeatable = 1;
        }

        if (isFollowed)
            RequestFormat.WriteCommand(transport.Frame, Exec);
        NoteRepeatableTransaction(exec);
    }

    /// <summary>Writes a request without a connection or commands, for which the handle was asked.</summary>
    public void WriteBarrier(SessionHandle handle)
    {
        handle.SentAt = time.GetTimestamp();
        if (handle.SentRules is null)
            WriteClient(handle, address: "", name: [], rules: handle.SentRules = []);
        var to = transport.BeginFrame(FrameKind.Run, handle.Id);
        to.Byte((byte)RequestFlags.ForLeader);
        to.Byte(0);
        WriteLevels(to, default, isScanning: false);
        to.Int64(++handle.Client.Requests);
        to.Int64(0);
        transport.EndFrame(handle.Link.Link);
        transport.AppendPosition(handle.Link.Link);
    }

    public void End()
    {
        if (_handle.NeedsReceipt)
        {
            var request = transport.Frame.Bytes[_start..];
            var level = _handle.Target == Target.Round ? _handle.Level : ConsistencyLevel.Leader;
            request[RequestFormat.LevelAt] = (byte)level;
            var writes = _handle.Unrepeatable > 0;
            request[RequestFormat.MayWriteAt] = Convert.ToByte(writes);
            _handle.Request = writes && !_handle.IsNumbered ? request.ToArray() : null;
        }

        transport.EndFrame(_handle.Link.Link);
        transport.AppendPosition(_handle.Link.Link);

        // Only now, because a full table invalidates other keys, which may write a frame.
        foreach (var (spec, arguments) in _tracked)
            reads.Track(_handle, spec, arguments);
        _tracked.Clear();
    }

    /// <summary>Sends a request with a receipt again, to the session that its handle has now.</summary>
    public void Repeat(SessionHandle handle)
    {
        WriteClient(handle);
        WriteTracking(handle, isLate: true);
        WriteWatch(handle);
        var request = handle.Request.AsSpan();
        request[RequestFormat.IsRepeatAt] = 1;
        BinaryPrimitives.WriteInt64LittleEndian(request[RequestFormat.SinceAt..], handle.Since ??= 0);
        if (handle.Target == Target.Leader)
        {
            var formerLeader = handle.FormerLeader.Value;
            BinaryPrimitives.WriteUInt64LittleEndian(request[RequestFormat.FormerLeaderAt..], formerLeader);
            request[RequestFormat.WasBlockedAt] = Convert.ToByte(handle.WasBlocked);
        }
        transport.BeginFrame(FrameKind.Run, handle.Id).Rest(request);
        transport.EndFrame(handle.Link.Link);
        transport.AppendPosition(handle.Link.Link);
    }

    /// <summary>Sends the options of CLIENT TRACKING to a session that needs them, if they have changed.</summary>
    /// <param name="handle">The session.</param>
    /// <param name="isLate">True if the connection may already rely on them.</param>
    public void WriteTracking(SessionHandle handle, bool isLate)
    {
        var tracking = handle.Client.Session.Tracking;
        if (tracking is null || handle.Target == Target.Named)
            handle.TracksKeys = false;
        else if (!handle.TracksKeys)
            handle.TracksKeys = handle.IsTrackedThere;
        var version = tracking?.Version ?? 0;
        if (handle.TrackingVersion == version)
            return;
        if (handle.TrackingVersion == 0 && !NeedsOptions(handle, tracking))
            return;

        handle.TrackingVersion = version;
        handle.UnconfirmedOptions++;
        var to = transport.BeginFrame(FrameKind.Track, handle.Id);
        to.Flag(tracking is not null);
        to.Flag(tracking is { SkipsOwnWrites: true });
        to.Flag(tracking is { Mode: TrackingMode.Broadcast });

        // One session reports the changes of each group.
        if (handle.Target == Target.Replica && tracking is { Prefixes.Count: > 0 })
        {
            handle.HasMissedChanges |= isLate;
            foreach (var prefix in tracking.Prefixes)
                to.Block(prefix);
        }
        transport.EndFrame(handle.Link.Link);
    }

    /// <summary>Whether any node can check a watch by its marks.</summary>
    public bool CanCarry(Watch? watch) => replica.Leadership.UsesTerms && watch is not { LacksMarks: true };

    private void WriteWatch(SessionHandle handle)
    {
        var session = handle.Client.Session;
        if (!handle.UsesWatch || !CanCarry(session.Watch) || session is { Transaction: not null, Watch: null })
            return;
        var to = transport.BeginFrame(FrameKind.Watch, handle.Id);
        if (session.Transaction is not null)
            session.Watch!.Write(to);
        transport.EndFrame(handle.Link.Link);
    }

    private static bool NeedsOptions(SessionHandle handle, TrackingState? tracking)
    {
        if (handle.TracksKeys)
            return true;
        // For NOLOOP, the callee reports the versions that it writes.
        return handle.Held is not null && tracking is { SkipsOwnWrites: true };
    }

    private static void WriteDatabase(ByteWriter to, SessionHandle handle, ref readonly CommandContext context)
    {
        var (session, flags) = (context.Session, 0);
        if (session.IgnoresUses)
            flags += RequestFormat.IgnoresUses;
        if (IsMonitored(handle, in context))
            flags += RequestFormat.IsMonitored;
        if (context.Databases.Usable == StorageKey.FirstDatabases)
        {
            to.Byte((byte)(flags + session.Database));
            return;
        }
        to.Byte((byte)(flags + RequestFormat.HasFurtherDatabases));
        to.UInt16((ushort)session.Database);
        to.UInt16((ushort)context.Databases.Usable);
    }

    private static bool IsMonitored(SessionHandle handle, ref readonly CommandContext context) =>
        context.Executor.ShowCall is not null && !handle.IsInOwnRound;

    // A leader that has lost its role since then hands back even the commands that only prefer it.
    private ConsistencyLevels LevelsFor(SessionHandle handle) => handle.Target switch
    {
        Target.Leader => routes.LevelsIn(handle.Link.Group, handle.Client.Session),
        Target.Replica when handle.Link.Link.IsLocal => routes.LevelsIn(handle.Link.Group, handle.Client.Session),
        _ => handle.Client.Session.Levels,
    };

    private void WriteClient(SessionHandle handle)
    {
        var session = handle.Client.Session;
        var user = session.User.Forwarded;
        if (ReferenceEquals(handle.SentRules, user.Permissions))
            return;
        handle.SentRules = user.Permissions;
        WriteClient(handle, session.Address, user.Name, session.User.MayDoAll ? [] : user.Permissions);
    }

    private void WriteClient(SessionHandle handle, string address, ReadOnlySpan<byte> name, ReadOnlySpan<byte> rules)
    {
        var to = transport.BeginFrame(FrameKind.Client, handle.Id);
        to.ShortText(address);
        to.Block(name);
        to.Block(rules);
        transport.EndFrame(handle.Link.Link);
    }

    // End and Repeat fill in all but the client.
    private static void WriteReceipt(ByteWriter to, SessionHandle handle)
    {
        (handle.Level, handle.Since) = (ConsistencyLevel.Quorum, handle.Link.NumberBefore(handle.Target));
        to.Append(3 + sizeof(long)).Clear();
        to.Int64(handle.Client.Number);
        if (handle.Target == Target.Leader)
            to.Append(sizeof(ulong) + 1).Clear();
    }

    private void RaiseLevel(ConsistencyLevel level) => _handle.Level = ConsistencyLevels.Stronger(_handle.Level, level);

    private static RequestFlags When(bool condition, RequestFlags flag) => condition ? flag : RequestFlags.None;

    private void Write(CommandSpec spec, RequestArguments arguments)
    {
        RequestFormat.WriteCommand(transport.Frame, arguments);
        if (_handle.Client.Session.Tracking is not null && !_handle.IsTrackedThere)
            _tracked.Add((spec, arguments));
    }

    private static RequestFlags FlagsOf(SessionHandle handle, ref readonly CommandContext context)
    {
        var (session, format) = (context.Session, context.Reply.Format);
        var isTransaction = context.Spec.Role == TransactionRole.Executes;

        // After a HELLO in the transaction the protocol is not known yet, and every client can read RESP2.
        if (isTransaction && format != ReplyFormat.Text)
        {
            foreach (ref readonly var command in session.Transaction!.Commands)
            {
                if (((CommandSpec)command.Command).Has(CommandTraits.ChangesProtocol))
                    format = ReplyFormat.Resp2;
            }
        }

        var tracksReads = session.Tracking is { TracksReads: true } && handle.IsTrackedThere;
        return When(ReplyWriter.RelayFormatOf(format) == ReplyFormat.Resp3, RequestFlags.Resp3)
            | When(isTransaction, RequestFlags.Transaction)
            | When(handle.IsForLeader, RequestFlags.ForLeader)
            | When(handle.NeedsReceipt, RequestFlags.Receipt)
            | When(tracksReads, RequestFlags.TracksReads);
    }

    // A scan promises only the keys that were there when it began, so it may go on at a follower.
    private static void WriteLevels(ByteWriter to, ConsistencyLevels levels, bool isScanning)
    {
        to.Byte((byte)(isScanning ? ConsistencyLevel.One : levels.Read));
        to.Byte((byte)levels.Write);
        to.Byte((byte)levels.Conditional);
    }

    private static RequestArguments OneArgument(ReadOnlySpan<byte> name)
    {
        var arguments = new ArgumentList();
        arguments.Add(name);
        return arguments.Take(0, 1);
    }
}
