using KvStore.Commands.Execution;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>XDELEX and XACKDEL: <c>key [group] [KEEPREF | DELREF | ACKED] IDS count id [id …]</c>.</summary>
internal static class DeleteCommands
{
    private const int NotFound = -1;
    private const int Deleted = 1;
    private const int StillNeeded = 2;

    public static void Delete(ref CommandContext context) => Run(ref context, acknowledges: false);

    public static void AcknowledgeAndDelete(ref CommandContext context) => Run(ref context, acknowledges: true);

    private static void Run(ref CommandContext context, bool acknowledges)
    {
        var stream = new StoredStream(ref context, 1);
        var group = default(ConsumerGroup);
        var exists = acknowledges ? ConsumerGroup.TryFind(stream, context[2], out group) : stream.Exists;
        if (!TryRead(ref context, acknowledges ? 3 : 2, out var rule, out var ids))
            return;
        if (exists && !context.AreIds(ids.First, ids.End))
            return;

        var deleter = new EntryDeleter(ref context, rule ?? ReferenceRule.Keep);
        deleter.CheckWork(ids.End - ids.First);
        var (results, total) = (new List<long>(ids.End - ids.First), 0);
        for (var i = ids.First; i < ids.End; i++)
        {
            var isFound = exists && (!acknowledges || group.Acknowledge(context.Id(i)));
            var count = isFound ? deleter.Delete(context.Id(i)) : 0;
            total += count ?? 0;
            results.Add(count is null ? StillNeeded : count > 0 || (acknowledges && isFound) ? Deleted : NotFound);
        }

        if (total > 0)
            context.Notify(StreamType.Deleted, context[1]);
        context.Reply.Array(results.Count);
        results.ForEach(context.Reply.Integer);
    }

    private static bool TryRead(
        ref CommandContext context, int at, out ReferenceRule? rule, out (int First, int End) ids)
    {
        (rule, ids) = (null, default);
        while (at < context.Count)
        {
            if (rule is null && (rule = EntryDeleter.RuleAt(in context, at)) is not null)
                at++;
            else if (!context.IsOption(at, "IDS"u8))
                return context.Refuse(Errors.Syntax);
            else if (!AsciiInteger.TryParse(context[at + 1], out var count) || count < 1)
                return context.Refuse("ERR Number of IDs must be a positive integer"u8);
            else if (count > context.Count - at - 2)
                return context.Refuse("ERR The `numids` parameter must match the number of arguments"u8);
            else
                ids = (at + 2, at += 2 + (int)count);
        }

        return true;
    }
}
