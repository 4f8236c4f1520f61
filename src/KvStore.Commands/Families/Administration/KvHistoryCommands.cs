using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;

namespace KvStore.Commands.Families.Administration;

/// <summary>
/// KVHISTORY, which is about one node's files.
/// <code>
/// FILES                  = map: node, group, folder (its id), complete-until (Unix ms), files (array of name, length)
/// READ file offset count = bytes, which may be fewer, and none at the end; or the error NOFILE
/// PURGE                  = OK
/// </code>
/// </summary>
internal static class KvHistoryCommands
{
    public static void Files(ref CommandContext context)
    {
        var task = Resumed(ref context) ?? Open(ref context)?.ListAsync(syncsFirst: true);
        if (!HasSucceeded(ref context, task))
            return;
        var (reply, listing) = (context.Reply, ResultOf<HistoryListing>(task));
        reply.Map(5);
        reply.Field("node", context.Replica.Administration.Settings.Name);
        reply.Field("group", context.Replica.Groups.Name);
        reply.Field("folder", $"{context.Replica.Persistence.Folder:x16}");
        reply.Bulk("complete-until");
        reply.Integer(listing.CompleteUntilMs);
        reply.Bulk("files");
        reply.Array(listing.Files.Count);
        foreach (var file in listing.Files)
        {
            reply.Array(2);
            reply.Bulk(file.Name);
            reply.Integer(file.Length);
        }
    }

    public static void Read(ref CommandContext context)
    {
        if (!context.TryInteger(3, out var offset) || !context.TryInteger(4, out var count))
            return;
        if (offset < 0 || count < 1)
        {
            context.Reply.Error("ERR the offset must be at least 0, and the count at least 1");
            return;
        }
        var task = Resumed(ref context) ?? Open(ref context)?.ReadAsync(
            Encoding.UTF8.GetString(context.Arguments[2]),
            offset,
            (int)Math.Min(count, context.Limits.MaxReplyBytes / 2));
        if (HasSucceeded(ref context, task))
            context.Reply.Bulk(ResultOf<byte[]>(task).AsSpan());
    }

    public static void Purge(ref CommandContext context)
    {
        if (HasSucceeded(ref context, Resumed(ref context) ?? Open(ref context, needsMarkers: false)?.PurgeAsync()))
            context.Reply.Ok();
    }

    private static Task? Resumed(ref CommandContext context) => (context.Session.Waiting as DiskWait)?.Work;

#pragma warning disable VSTHRD002, RS0030 // The task has completed.
    private static T ResultOf<T>(Task? task) => ((Task<T>)task!).Result;
#pragma warning restore VSTHRD002, RS0030

    private static IHistoryFiles? Open(ref CommandContext context, bool needsMarkers = true)
    {
        if (!context.Users.MayReadAnyKey(context.Spec, context.Arguments, context.Session.User))
            context.Reply.Error("NOPERM KVHISTORY needs permission to read all keys");
        else if (context.Snapshots.History is not { } history)
            context.Reply.Error("ERR this node keeps no history: kv.durability is off");
        else if (needsMarkers && history.Refusal is { } refusal)
            context.Reply.Error("ERR this node keeps no history: " + refusal);
        else
            return history;
        return null;
    }

    private static bool HasSucceeded(ref CommandContext context, Task? task)
    {
        if (task is { IsCompleted: false })
            context.Suspend(new DiskWait(task));
        else if (task?.Exception?.InnerException is { } error)
            context.Reply.Error((error is FileNotFoundException ? "NOFILE " : "ERR ") + error.Message);
        return task is { IsCompletedSuccessfully: true };
    }

    private sealed record DiskWait(Task Work) : ISuspension
    {
        public bool IsOver => Work.IsCompleted;
    }
}
