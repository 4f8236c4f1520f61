using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Server;

/// <summary>The part of Redis's replication that <c>redis-cli --rdb</c> uses.</summary>
internal static class SyncCommands
{
    private const string NoReplicas = "ERR this server has no replicas; only redis-cli --rdb is supported";

    /// <summary><c>REPLCONF capa name | rdb-only 1</c>.</summary>
    public static void Configure(ref CommandContext context)
    {
        var isRdbOnly = context.Count == 3 && context.Is(1, "RDB-ONLY"u8) && context.Arguments[2] is [(byte)'1'];
        context.Session.WantsRdbOnly |= isRdbOnly;
        if (context.Count == 3 && context.Is(1, "LISTENING-PORT"u8))
            context.Snapshots.Rdb?.NoteReplica(context.Session.Address);
        if (isRdbOnly || (context.Count == 3 && context.Is(1, "CAPA"u8)))
            context.Reply.Ok();
        else
            context.Reply.Error(NoReplicas);
    }

    /// <summary>The connection sends the file instead of a reply, and closes.</summary>
    public static void Sync(ref CommandContext context)
    {
        var session = context.Session;
        // A replica would wait for writes after the file, and start again without end.
        if (!session.WantsRdbOnly || session.Remote is not null)
            context.Reply.Error(NoReplicas);
        else if (!context.Users.MayReadAnyKey(context.Spec, context.Arguments, session.User))
            context.Reply.Error("NOPERM SYNC needs permission to read all keys");
        else if (!context.Server.CanSendRdb)
            context.Reply.Error("ERR an embedded node sends no RDB file; use kv export --format rdb");
        else
            session.AwaitsRdb = session.Closing = true;
    }
}
