using KvStore.Commands.Execution;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>XACK and XPENDING.</summary>
internal static class PendingCommands
{
    public static void Acknowledge(ref CommandContext context)
    {
        var exists = ConsumerGroup.TryFind(new StoredStream(ref context, 1), context[2], out var group);
        if (exists && !context.AreIds(3, context.Count))
            return;
        var count = 0;
        for (var i = 3; i < context.Count && exists; i++)
            count += group.Acknowledge(context.Id(i)) ? 1 : 0;
        context.Reply.Integer(count);
    }

    /// <summary><c>XPENDING key group [[IDLE min-idle-time] start end count [consumer]]</c>.</summary>
    public static void Pending(ref CommandContext context)
    {
        if (context.Count == 3)
        {
            if (TryFindGroup(ref context, out var summarized))
                WriteSummary(context.Reply, summarized);
            return;
        }
        if (!TryReadIdle(ref context, out var at, out var minIdleMs)
            || !context.TryInteger(at + 2, out var count)
            || !context.TryStart(at, out var start)
            || !context.TryEnd(at + 1, out var end)
            || !TryFindGroup(ref context, out var group))
            return;
        var pending = at + 3 < context.Count ? group.PendingOf(context[at + 3], start, end) : group.Pending(start, end);
        WriteRange(context.Reply, pending, count, minIdleMs, context.Keyspace.NowMs);
    }

    /// <summary>Finds the group of <c>COMMAND key group ...</c>, or replies with the error.</summary>
    public static bool TryFindGroup(scoped ref CommandContext context, out ConsumerGroup group)
    {
        if (ConsumerGroup.TryFind(new StoredStream(ref context, 1), context[2], out group))
            return true;
        context.Reply.Error($"NOGROUP No such key '{context.Text(1)}' or consumer group '{context.Text(2)}'");
        return false;
    }

    private static bool TryReadIdle(ref CommandContext context, out int startAt, out long minIdleMs)
    {
        (startAt, minIdleMs) = (3, 0);
        if (context.Count is < 6 or > 9)
            return context.Refuse(Errors.Syntax);
        if (!context.Is(3, "IDLE"u8))
            return true;
        startAt = 5;
        return context.TryInteger(4, out minIdleMs) && (context.Count >= 8 || context.Refuse(Errors.Syntax));
    }

    private static void WriteSummary(ReplyWriter reply, ConsumerGroup group)
    {
        var pending = group.Pending();
        reply.Array(4);
        reply.Integer(pending.Count);
        if (pending.Count == 0)
        {
            reply.Null();
            reply.Null();
            reply.NullArray();
            return;
        }
        pending[0].Id.WriteTo(reply);
        pending[pending.Count - 1].Id.WriteTo(reply);
        var owners = new List<(byte[] Name, int Count)>();
        foreach (var (name, _) in group.Consumers())
        {
            if (group.PendingOf(name).Count is > 0 and var count)
                owners.Add((name, count));
        }
        reply.Array(owners.Count);
        foreach (var (name, count) in owners)
        {
            reply.Array(2);
            reply.Bulk(name);
            reply.Bulk($"{count}");
        }
    }

    private static void WriteRange(ReplyWriter reply, PendingList pending, long count, long minIdleMs, long nowMs)
    {
        var mark = reply.BeginDeferred();
        var (written, last) = (0, (StreamId?)null);
        // A page does not end between two owners of one id, because the next page starts after that id.
        for (var i = 0; i < pending.Count && (written < count || pending[i].Id == last); i++)
        {
            var entry = pending[i];
            if (!entry.IsIdleFor(minIdleMs, nowMs))
                continue;
            (written, last) = (written + 1, entry.Id);
            reply.Array(4);
            entry.Id.WriteTo(reply);
            reply.Bulk(entry.Consumer);
            reply.Integer(entry.IsReleased ? -1 : entry.Delivery.IdleMs(nowMs));
            reply.Integer(entry.Delivery.Count);
        }
        reply.EndDeferredArray(mark, written);
    }
}
