using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Flow;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Server;

/// <summary>
/// SAVE, BGSAVE and LASTSAVE. A snapshot is written slice by slice between batches: SAVE makes only its own client
/// wait. A node in a Redis's place also writes an RDB file, and LASTSAVE then tells of that.
/// </summary>
internal static class SnapshotCommands
{
    private static ReadOnlySpan<byte> InProgress => "ERR Background save already in progress"u8;

    /// <summary>
    /// Answers when the snapshot that it began is published, or with why it is not; within a transaction at once.
    /// </summary>
    public static void Save(ref CommandContext context)
    {
        var snapshots = context.Snapshots;
        if (context.Session.Continuation is not SnapshotWait wait)
        {
            if (StartSave(ref context) is not { } started)
                return;
            wait = started;
        }
        if (!wait.IsOver && !context.IsNested)
            context.Suspend(wait);
        else if (wait.IsOver && (snapshots.Rdb?.State.Failure ?? snapshots.Failure) is { } failure)
            context.Reply.Error("ERR " + failure);
        else
            context.Reply.Ok();
    }

    /// <summary><c>BGSAVE [SCHEDULE]</c>. There is nothing to schedule behind, so the word changes nothing.</summary>
    public static void BackgroundSave(ref CommandContext context)
    {
        if (context.Count > 2 || (context.Count == 2 && !context.Is(1, "SCHEDULE"u8)))
            context.Reply.Error(Errors.Syntax);
        else if (StartSave(ref context) is not null)
            context.Reply.Simple("Background saving started"u8);
    }

    /// <summary>What Redis calls to rewrite its log; here a snapshot shortens the log.</summary>
    public static void RewriteLog(ref CommandContext context)
    {
        if (context.Snapshots.IsRunning)
            context.Reply.Error("ERR Background append only file rewriting already in progress"u8);
        else if (TryStart(ref context))
            context.Reply.Simple("Background append only file rewriting started"u8);
    }

    public static void LastSave(ref CommandContext context) =>
        context.Reply.Integer((context.Snapshots.Rdb?.State.SavedAtMs ?? context.Snapshots.LastSavedAtMs) / 1000);

    // Null if it has answered with an error.
    private static SnapshotWait? StartSave(ref CommandContext context)
    {
        var snapshots = context.Snapshots;
        var next = snapshots.Completed + 1;
        if (snapshots.Rdb is not { } rdb)
            return TryStart(ref context) ? new(snapshots, next) : null;
        if (rdb.State.IsRequested)
        {
            context.Reply.Error(InProgress);
            return null;
        }
        rdb.Changes = context.Replica.Status.Changes;
        rdb.Request();
        // The RDB file needs no snapshot, so a node without a log saves too.
        return new(snapshots, snapshots.IsRunning || snapshots.Start() is null ? next : 0, rdb.State);
    }

    private static bool TryStart(ref CommandContext context)
    {
        var snapshots = context.Snapshots;
        if (snapshots.IsRunning)
        {
            context.Reply.Error(InProgress);
            return false;
        }
        if (snapshots.Start() is not { } refusal)
            return true;
        context.Reply.Error("ERR " + refusal);
        return false;
    }

    /// <summary>SAVE waits until this many snapshots have ended, and so has the save of the RDB file.</summary>
    private sealed record SnapshotWait(ISnapshots Snapshots, long Completed, RdbState? Rdb = null) : IContinuation
    {
        public bool IsOver => Snapshots.Completed >= Completed
            && (Rdb is not { IsRequested: true } || Snapshots.Rdb!.State.Completed > Rdb.Completed);

        public Wait NextChange(Signals signals) => signals.Replica.Next;
    }
}
