using KvStore.Commands.Execution;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Backups;
using KvStore.Serving.Pipeline;

namespace KvStore.Serving.Families.Administration;

/// <summary>
/// The forms of KVDATA EXPORT for exact backups. They share its name so that they need no other permission.
/// <code>
/// EXPORT ticket EXACT format = array: ticket, entries, array of changes, state, cut or ""    see CopyPage
/// EXPORT ticket END          = OK
/// </code>
/// Ticket 0 begins a copy. A page is sent once, so after any failure the caller begins another copy.
/// </summary>
internal static class KvCopyCommand
{
    /// <summary>The walk's share of the longest reply. The changes may take 16 times as much.</summary>
    private const int WalksPerReply = 64;

    public static void Read(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var ticket) || !context.TryInteger(4, out var format)
            || !KvExportCommand.HasSoundClock(ref context))
            return;
        if (format < BackupFormat.Version)
        {
            context.Reply.Error($"ERR an exact backup needs format {BackupFormat.Version}; use the node's own kv");
            return;
        }
        var bytes = Math.Clamp(context.Limits.MaxReplyBytes / WalksPerReply, 1, KvExportCommand.PageBytes);
        if (context.Replica.Copies.Read(ticket, bytes, out var refusal) is { } page)
            Write(ref context, page);
        else
            context.Reply.Error(refusal!);
    }

    public static void End(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var ticket))
            return;
        context.Replica.Copies.Close(ticket);
        context.Reply.Ok();
    }

    private static void Write(ref CommandContext context, CopyPage page)
    {
        var reply = context.Reply;
        reply.Array(5);
        reply.Integer(page.Ticket);
        reply.Bulk(page.Entries.Span);
        reply.Array(page.Changes.Count);
        foreach (var block in page.Changes)
            reply.Bulk(block.Span);
        reply.Integer((int)page.State);
        var partBytes = KvExportCommand.PartBytes(in context);
        // A command that removes in slices is only half done.
        if (page.Cut is { } cut && context.Removals.Count == 0 && !context.Replica.Leadership.HasPartOfWrite)
            reply.Bulk((cut with { LongestBytes = Math.Min(cut.LongestBytes, partBytes) }).Encode());
        else
            reply.Bulk("");
    }
}
