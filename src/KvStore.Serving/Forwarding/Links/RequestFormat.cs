using KvStore.Commands.Execution;
using KvStore.Core.Binary;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Links;

/// <summary>The options of a request, and the optional fields that it has.</summary>
[Flags]
internal enum RequestFlags : byte
{
    /// <summary>A pipeline with replies in RESP2, for any replica.</summary>
    None = 0,

    /// <summary>The replies are in RESP3.</summary>
    Resp3 = 1,

    /// <summary>
    /// The first command is EXEC, and the others are its transaction. A second EXEC may end that, and a
    /// pipeline follow.
    /// </summary>
    Transaction = 2,

    /// <summary>It was sent to the callee as the leader.</summary>
    ForLeader = 4,

    /// <summary>The connection tracks the keys that it reads.</summary>
    TracksReads = 8,

    /// <summary>It has the fields for a receipt: in a round, or at level leader.</summary>
    Receipt = 16,

    /// <summary>It is a part of a command on all keys, and has the region that the group must serve.</summary>
    Region = 32,

    /// <summary>It is a blocking command that has waited at a leader which was lost.</summary>
    Doubt = 64,

    /// <summary>It is a part of WAIT, and has the connection's writes in that group.</summary>
    Writes = 128,
}

/// <summary>
/// A request to a remote session. Lengths and counts have 4 bytes.
/// <code>
/// request  flags 1, [receipt], database, levels 3, number 8, watch 8, [region], [doubt], [writes], commands
/// database number 1, or: 63, number 2, the caller's count of databases 2
/// receipt  level 1, may-write 1, is-repeat 1, since 8, client 8, and at level leader: former leader 8, was-blocked 1
/// client   address, user block, rules block; a frame of its own
/// doubt    group, leader 8, number 8
/// command  count, argument blocks
/// calls    { place in the request 4, step 4, database as in DatabaseFormat, command }; a frame of the callee
/// </code>
/// The watch is the number of the connection's last WATCH on any node, or 0 if it watches nothing. The user's rules
/// travel along, because a user in a node's configuration may differ between nodes; they are empty for a user who may
/// do everything. A request without commands is a read barrier. A repeated request has not run up to the number
/// <c>since</c>.
/// </summary>
internal static class RequestFormat
{
    /// <summary>The places of a receipt's fields in a request.</summary>
    public const int LevelAt = 1, MayWriteAt = 2, IsRepeatAt = 3, SinceAt = 4, FormerLeaderAt = 20, WasBlockedAt = 28;

    /// <summary>Added to the database under CLIENT NO-TOUCH.</summary>
    public const int IgnoresUses = 0x80;

    /// <summary>Added to the database while the caller has monitors.</summary>
    public const int IsMonitored = 0x40;

    /// <summary>Takes the place of the database unless the caller has the first 16 and no others.</summary>
    public const int HasFurtherDatabases = 0x3F;

    /// <summary>A longer command is measured first, since buffers that double for it would triple its memory.</summary>
    private const int ManyArguments = 64;

    /// <summary>Whether a command in a transaction runs on the callee. The rest concern the client's node.</summary>
    public static bool RunsRemotely(CommandSpec spec) =>
        spec.Has(CommandFlags.Write | CommandFlags.ReadOnly)
        || spec.Has(CommandTraits.RunsWithData | CommandTraits.Publishes | CommandTraits.Selects);

    public static void WriteCommand(ByteWriter to, RequestArguments arguments)
    {
        if (arguments.Count > ManyArguments)
            to.Reserve(SizeOf(arguments));
        to.Int32(arguments.Count);
        for (var i = 0; i < arguments.Count; i++)
            to.Block(arguments[i]);
    }

    public static void WriteCalls(ByteWriter to, List<TracedCall> calls)
    {
        foreach (var call in calls)
        {
            to.Int32(call.Command);
            to.Int32(call.Step);
            to.Database(call.Database);
            WriteCommand(to, call.Arguments);
        }
    }

    /// <summary>Reads the calls of scripts, by the place of their command in the request.</summary>
    public static ILookup<int, TracedCall> ReadCalls(ref ByteReader from)
    {
        var (calls, arguments) = (new List<TracedCall>(), new ArgumentList());
        while (!from.IsEmpty)
            calls.Add(new(from.Int32(), from.Int32(), from.Database(), ReadCommand(ref from, arguments)));
        return calls.ToLookup(static call => call.Command);
    }

    /// <summary>Appends the next command's arguments to a list, and returns them.</summary>
    public static RequestArguments ReadCommand(ref ByteReader from, ArgumentList arguments)
    {
        var (first, count) = (arguments.Count, from.Count(sizeof(int)));
        if (count == 0)
            throw from.Malformed("a command without a name");
        if (count > ManyArguments)
            arguments.Reserve(BytesOf(from, count), count);
        for (var i = 0; i < count; i++)
            arguments.Add(from.Take(from.Count(itemBytes: 1)));
        return arguments.Take(first, count);
    }

    private static int SizeOf(RequestArguments arguments)
    {
        var bytes = sizeof(int);
        for (var i = 0; i < arguments.Count; i++)
            bytes += sizeof(int) + arguments[i].Length;
        return bytes;
    }

    // It reads ahead in a copy of the reader.
    private static long BytesOf(ByteReader from, int count)
    {
        var bytes = 0L;
        for (var i = 0; i < count; i++)
            bytes += from.Take(from.Count(itemBytes: 1)).Length;
        return bytes;
    }
}
