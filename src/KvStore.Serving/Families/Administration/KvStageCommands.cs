using System.Text;
using KvStore.Commands.Execution;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// The commands that prepare <see cref="KvPublishCommand"/>.
/// <code>
/// MARK                               = for each group: [mark, stage-bytes, piece-bytes, protocol, latest]
/// STAGE name id length offset bytes  = OK
/// </code>
/// A mark is <c>GROUP=CLOCK</c>, and may advance without a write. Latest, the clock of the last write, does not.
/// Offset 0 replaces the connection's stage. The name only selects the group.
/// </summary>
internal static class KvStageCommands
{
    /// <summary>The stage was on another leader, or its connection to this one has ended.</summary>
    public const string StageLost = "TRYAGAIN this node does not have the stage; send it again";

    /// <summary>A longer piece would delay the other requests of its link.</summary>
    private const int MaxPieceBytes = 256 * 1024;

    /// <summary>Clients publish a key of this size whole, however small the heap is.</summary>
    private const int LeastAdvisedBytes = 8 * 1024 * 1024;

    public static void Mark(ref CommandContext context)
    {
        // A client that gets a mark relies on the other two, perhaps after it has flushed the database.
        foreach (var step in (ReadOnlySpan<string>)["kvdata|stage", "kvdata|publish"])
        {
            var spec = context.Table.FindFull(Encoding.ASCII.GetBytes(step))!;
            if (context.Users.FindRefusal(spec, context.Arguments, context.Session.User, database: 0) is null)
                continue;
            context.Reply.Error($"NOPERM this user has no permissions to run the '{step}' command");
            return;
        }
        context.Reply.Array(1);
        context.Reply.Array(5);
        context.Reply.Bulk(MarkOf(in context));
        // The limit leaves room for the longest value, which a small heap may not have for every large key.
        var advisedBytes = Math.Max(context.Memory.AdvisedStageBytes, LeastAdvisedBytes);
        context.Reply.Integer(Math.Min(RoomOf(in context).UserBytes, advisedBytes));
        context.Reply.Integer(
            Math.Min(MaxPieceBytes, Math.Min(context.Limits.MaxValueBytes, context.Limits.MaxRequestBytes / 4)));
        context.Reply.Integer(context.Replica.Upgrades.Active);
        context.Reply.Bulk($"{context.Replica.Data.NewestClock}");
        PublishCondition.KeepDeletions(in context);
    }

    public static void Stage(ref CommandContext context)
    {
        if (!context.TryInteger(4, out var length) || !context.TryInteger(5, out var offset))
            return;
        var (room, nowMs) = (RoomOf(in context), context.Replica.Data.NowMs);
        var piece = context[6];
        if (length < 0 || offset < 0 || offset > length - piece.Length)
        {
            context.Reply.Error("ERR the piece lies outside the stage"u8);
        }
        else if (length > room.UserBytes)
        {
            context.Reply.Error(
                $"ERR a stage of {length} bytes exceeds this node's limit of {room.UserBytes}"
                + (room.IsForOperator ? "" : " for a user without KVDATA IMPORT"));
        }
        else if (offset == 0
            && !context.Connections.Stages.TryBegin(context.Session, context[3], (int)length, room, nowMs))
        {
            context.Reply.Error("TRYAGAIN other connections' stages leave no room for this one"u8);
        }
        // A round that was not committed runs its pieces again.
        else if (Find(in context, 3) is not { } stage || stage.Bytes.Length != length || offset > stage.Filled)
        {
            context.Reply.Error(StageLost);
        }
        else
        {
            piece.CopyTo(stage.Bytes.AsSpan((int)offset));
            (stage.Filled, stage.UsedAtMs) = ((int)offset + piece.Length, nowMs);
            context.Reply.Ok();
        }
    }

    /// <summary>The mark of this node's group now.</summary>
    public static string MarkOf(ref readonly CommandContext context) =>
        $"{context.Replica.Groups.Name}={context.Replica.Data.MarkClock}";

    /// <summary>The connection's stage, if an argument names it.</summary>
    public static Stage? Find(ref readonly CommandContext context, int idAt) =>
        context.Session.Stage is { } stage && context[idAt].SequenceEqual(stage.Id) ? stage : null;

    // The writes of a stage must fit in one log item, and a deletion with any one entry in a stage.
    private static StageRoom RoomOf(ref readonly CommandContext context)
    {
        var (limits, import) = (context.Limits, context.Table.FindFull("kvdata|import"u8)!);
        var least = (long)limits.MaxValueBytes + (4L * limits.MaxKeyBytes) + RequestLimits.LargeRequestBytes;
        var all = Math.Min(context.Replica.Data.LongestAtomicBytes / 4L * 3, context.Memory.StageBytes);
        all = Math.Min(all, context.Keyspace.Account.PeerWriteBytes);
        var isOperator = context.Users.FindRefusal(import, context.Arguments, context.Session.User, 0) is null;
        return new(Math.Max(least, all), Math.Max(least, isOperator ? all : all / 2), isOperator);
    }
}
