using KvStore.Commands.Execution;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Commands.Routing;

/// <summary>The first byte of a frame on a link. The number of a guest follows in 8 bytes; 0 for none.</summary>
internal enum FrameKind : byte
{
    /// <summary>To a guest: run these commands. It has one request at a time.</summary>
    Run,

    /// <summary>To a guest: stop waiting. A <see cref="Cancellation"/> follows.</summary>
    Cancel,

    /// <summary>To a guest: the connection has ended, or has gone on to another node.</summary>
    Close,

    /// <summary>To a guest: the connection's options of CLIENT TRACKING. From it: they apply.</summary>
    Track,

    /// <summary>
    /// To the gateway: a <see cref="RunOutcome"/>, the host's epoch in 8 bytes, a flag with the command to send
    /// instead, and the replies in RESP.
    /// </summary>
    Reply,

    /// <summary>To the gateway: the host's position, which covers the replies that follow.</summary>
    Position,

    /// <summary>To the gateway: a count and as many keys to invalidate; 0 for all.</summary>
    Invalidate,

    /// <summary>To the gateway: the host is stopping, and waits until the link is ended.</summary>
    Leaving,
}

/// <summary>How a request to a guest ended.</summary>
internal enum RunOutcome : byte
{
    /// <summary>The commands without a reply, if there are any, have not run.</summary>
    Ran,

    /// <summary>The same, and the host is loading or stopping.</summary>
    Closed,

    /// <summary>The last reply is an error that stands for all remaining commands. The guest has ended.</summary>
    Failed,

    /// <summary>The link was lost, so any of the commands may have run. Never sent.</summary>
    Lost,
}

/// <summary>Why a guest must stop waiting.</summary>
internal enum Cancellation : byte
{
    /// <summary>A blocking command is withdrawn, or the client has gone.</summary>
    Withdrawn,

    /// <summary>CLIENT UNBLOCK, for WAIT and its like.</summary>
    Timeout,

    /// <summary>The same with ERROR.</summary>
    Error,
}

/// <summary>
/// The request of a gateway to a guest. The header and the commands are those of <see cref="ForwardFormat"/>.
/// <code>
/// request  position block, header, levels 3, tracks-reads 1, waited-ms 8, watch 8, number 8, commands
/// </code>
/// The position is empty unless the guest must first have what the connection saw on another node. The watch is the
/// number of the connection's last WATCH on any guest, or 0 if it watches nothing.
/// </summary>
internal static class RouteFormat
{
    /// <summary>Whether a command in a transaction runs on the guest. The rest concern the gateway.</summary>
    public static bool RunsOnGuest(CommandSpec spec) => ForwardFormat.RunsOnLeader(spec) || spec.Name == "scan";

    public static void Begin(ByteWriter to, FrameKind kind, long guest)
    {
        to.Byte((byte)kind);
        to.Int64(guest);
    }

    public static void WriteOptions(ByteWriter to, ClientSession session, long waitedMs, long number)
    {
        to.Byte((byte)session.Levels.Read);
        to.Byte((byte)session.Levels.Write);
        to.Byte((byte)session.Levels.Conditional);
        to.Flag(session.Tracking is { TracksReads: true });
        to.Int64(waitedMs);
        to.Int64(session.Watch?.RemoteNumber ?? 0);
        to.Int64(number);
    }

    /// <summary>Reads the options into a guest's session. Returns the numbers of the watch and request.</summary>
    public static (long Watch, long Number) ReadOptions(ref ByteReader from, ClientSession session)
    {
        session.Chosen = new ChosenLevels(Level(ref from), Level(ref from), Level(ref from));
        var tracksReads = from.Flag();
        if (session.Tracking is { Mode: not TrackingMode.Broadcast } tracking)
            tracking.Mode = tracksReads ? TrackingMode.Default : TrackingMode.OptIn;
        session.Guest!.WaitedMs = from.Number();
        return (from.Number(), from.Number());
    }

    private static ConsistencyLevel Level(ref ByteReader from) =>
        (ConsistencyLevel)from.Byte() is <= ConsistencyLevel.Linearizable and var level
            ? level
            : throw from.Malformed("an unknown consistency level");
}
