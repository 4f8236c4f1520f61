using System.Buffers.Binary;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Forwarding;

/// <summary>
/// The payload of a forwarded request and of its reply. Lengths and counts have 4 bytes.
/// <code>
/// request   header, [watch], commands
/// header    kind 1, [expected ranges 8], database 1, RESP version 1, address, user block, rules block
/// watch     in a transaction: count, storage key blocks, and the gateway's version vector if there are any
/// command   reply format 1, count, argument blocks
/// reply     <see cref="RunStatus"/> 1, blocks to the end
/// </code>
/// The user's rules travel with the request, because a user in a node's configuration may differ between nodes. They
/// are empty for a user who may do everything.
/// </summary>
internal static class ForwardFormat
{
    // The kinds of requests, besides 0 for a pipeline.
    private const byte Transaction = 1;
    private const byte WithRanges = 2;

    /// <summary>
    /// Whether a command in a forwarded transaction runs on the leader. The rest concern the gateway, as does a SCAN
    /// cursor.
    /// </summary>
    public static bool RunsOnLeader(CommandSpec spec) =>
        (spec.Has(CommandFlags.Write | CommandFlags.ReadOnly) && spec.Name != "scan")
        || spec.Group == "scripting"
        || spec.Name is "publish" or "spublish" or "select";

    public static void WriteHeader(ByteWriter to, ClientSession session, bool isTransaction, RangeSet expected)
    {
        to.Byte(isTransaction ? Transaction : expected.IsEmpty ? default : WithRanges);
        if (!isTransaction && !expected.IsEmpty)
            to.UInt64(expected.Bits);
        to.Byte((byte)session.Database);
        to.Byte((byte)session.RespVersion);
        to.ShortText(session.Address);
        var user = session.User;
        to.Block(user.Forwarded.Name);
        to.Block(user.MayDoAll ? [] : user.Forwarded.Permissions);
    }

    /// <summary>Reads the header into a session, and returns whether the request is a transaction.</summary>
    public static bool ReadHeader(ref ByteReader from, ClientSession session, ForwardedUsers users)
    {
        var kind = from.Byte();
        session.ExpectedRanges = new(kind == WithRanges ? from.UInt64() : 0);
        (session.Database, session.RespVersion) = (from.Byte(), from.Byte());
        if (kind > WithRanges || session.Database >= StorageKey.Databases || session.RespVersion is not (2 or 3))
            throw from.Malformed("an unknown database or protocol");
        session.Address = from.ShortText();
        session.User = users.Find(from.Block().Span, from.Block().Span);
        return kind == Transaction;
    }

    /// <summary>The reply of a leader that does not serve the slots of a request.</summary>
    public static void WriteNotServed(ByteWriter to, long epoch)
    {
        to.Byte((byte)RunStatus.NotServed);
        to.Int64(epoch);
    }

    /// <summary>The leader's epoch if it did not serve the slots of a request; otherwise null.</summary>
    public static long? EpochIfNotServed(ReadOnlySpan<byte> reply) =>
        (RunStatus)reply[0] == RunStatus.NotServed ? BinaryPrimitives.ReadInt64LittleEndian(reply[1..]) : null;

    public static void WriteWatch(ByteWriter to, IReadOnlyCollection<byte[]> keys, Func<VersionVector> seen)
    {
        to.Int32(keys.Count);
        foreach (var key in keys)
            to.Block(key);
        if (keys.Count > 0)
            to.Vector(seen());
    }

    public static void WriteCommand(ByteWriter to, RequestArguments arguments, ReplyFormat format)
    {
        to.Flag(ReplyWriter.RelayFormatOf(format) == ReplyFormat.Resp3);
        to.Int32(arguments.Count);
        for (var i = 0; i < arguments.Count; i++)
            to.Block(arguments[i]);
    }

    /// <summary>Appends the next command's arguments to a list, and returns the format of its reply.</summary>
    public static ReplyFormat ReadCommand(ref ByteReader from, ArgumentList arguments)
    {
        var format = from.Flag() ? ReplyFormat.Resp3 : ReplyFormat.Resp2;
        var count = from.Count(sizeof(int));
        if (count == 0)
            throw from.Malformed("a command without a name");
        for (var i = 0; i < count; i++)
            arguments.Add(from.Take(from.Count(itemBytes: 1)));
        return format;
    }
}

/// <summary>The first byte of the leader's reply.</summary>
internal enum RunStatus : byte
{
    /// <summary>A block follows for each command that ran. A pipeline may stop early, after at least one.</summary>
    Ran,

    /// <summary>A watched key had changed, and nothing ran.</summary>
    WatchBroken,

    /// <summary>Nothing ran. One block follows with the error line.</summary>
    Refused,

    /// <summary>Nothing ran, because the slots are fenced or have moved. The leader's epoch follows.</summary>
    NotServed,
}
