using System.Diagnostics.CodeAnalysis;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Administration;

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
        var result = Resumed<HistoryListing>(ref context) ?? Open(ref context)?.List(syncsFirst: true);
        if (!HasSucceeded(ref context, result))
            return;
        var (reply, listing) = (context.Reply, result.Value!);
        reply.Map(5);
        reply.Field("node", context.Replica.Administration.Settings.Name);
        reply.Field("group", context.Replica.Groups.Name);
        reply.Field("folder", $"{listing.Folder:x16}");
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
        var result = Resumed<byte[]>(ref context) ?? Open(ref context)?.Read(
            Encoding.UTF8.GetString(context.Arguments[2]),
            offset,
            (int)Math.Min(count, context.Limits.MaxReplyBytes / 2));
        if (HasSucceeded(ref context, result))
            context.Reply.Bulk(result.Value.AsSpan());
    }

    public static void Purge(ref CommandContext context)
    {
        if (HasSucceeded(ref context, Resumed<bool>(ref context) ?? Open(ref context, needsMarkers: false)?.Purge()))
            context.Reply.Ok();
    }

    private static DiskResult<T>? Resumed<T>(ref CommandContext context) =>
        context.Session.Continuation as DiskResult<T>;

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

    private static bool HasSucceeded<T>(ref CommandContext context, [NotNullWhen(true)] DiskResult<T>? result)
    {
        if (result is { IsOver: false })
            context.Suspend(result);
        else if (result?.Error is { } error)
            context.Reply.Error((error is FileNotFoundException ? "NOFILE " : "ERR ") + error.Message);
        return result is { IsOver: true, Error: null };
    }
}
