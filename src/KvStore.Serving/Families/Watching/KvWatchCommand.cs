using KvStore.Commands.Execution;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Pipeline;
using static KvStore.Commands.Execution.CommandFlags;

namespace KvStore.Serving.Families.Watching;

/// <summary>KVWATCH: the keys under a prefix that have changed after a cursor. Watches.cs explains how.</summary>
internal static class KvWatchCommand
{
    public static CommandSpec Spec { get; } =
        new(CommandGroup.Generic, "kvwatch", -3, ReadOnly | OwnReplica | NoScript | NoMulti | Extension,
            KeyPositions.NoKey, Watch)
        {
            Syntax = "prefix cursor [BLOCK milliseconds]",
            Summary = "Return the keys with a prefix that were changed or deleted after a cursor",
            Since = "0.5.0",
            Complexity = "O(N) where N is the number of writes after the cursor",
        };

    private static void Watch(ref CommandContext context)
    {
        var (watch, groups) = (context.Session.Continuation as GroupWatch, context.Replica.Groups);
        if ((watch?.Request ?? WatchRequest.Parse(ref context)) is not { } request)
            return;
        if (!request.IsPart && (groups.IsRouting || request.Cursors.Keys.Any(group => group != groups.Name)))
        {
            context.Suspend(new GatherStart(new WatchGather(request)));
            return;
        }
        if (context.WatchLog is not { } log)
        {
            context.Reply.Error("ERR KVWATCH reads the log, and kv.durability is off"u8);
            return;
        }
        if ((watch ?? new(request, context.Replica, log, context.Server)).Continue(ref context) is not { } page)
            return;
        if (request.IsPart)
        {
            context.Reply.Bulk(page.ToArray().AsSpan());
            return;
        }
        request.Cursors[groups.Name] = page.Cursor;
        request.Events.AddRange(page.Events);
        request.Answer(ref context, page.IsAtEnd);
    }
}
