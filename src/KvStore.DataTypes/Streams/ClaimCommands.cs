using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>
/// XCLAIM and XAUTOCLAIM: <c>COMMAND key group consumer min-idle-time ...</c>. Each begins with a dry run, which
/// throws if a limit is exceeded, so that nothing is claimed for a reply that is never sent.
/// </summary>
internal static class ClaimCommands
{
    private const int FirstId = 5;
    private const int DefaultCount = 100;

    // XAUTOCLAIM looks at no more than this many pending ids for each one that it may claim.
    private const int AttemptsPerClaim = 10;
    private const long MaxCount = long.MaxValue / StreamId.Size;

    public static void Claim(ref CommandContext context)
    {
        if (!PendingCommands.TryFindGroup(ref context, out var group)
            || !context.TryInteger(4, "ERR Invalid min-idle-time argument for XCLAIM"u8, out var minIdleMs))
            return;
        var end = FirstId;
        while (end < context.Count && StreamId.TryParse(context[end], 0, out _))
            end++;
        var claim = new ClaimRun(minIdleMs, context.Keyspace.NowMs);
        if (!TryReadOptions(ref context, end, claim, out var lastId) || !context.NamesFit(context[2], context[3]))
            return;
        ClaimIds(ref context, group, claim, end);
        claim.EndDryRun(context.Reply);
        if (lastId > group.Position.LastDelivered)
            group.MoveTo(new GroupPosition(lastId, group.Position.EntriesRead));
        ClaimIds(ref context, group, claim, end);
    }

    public static void AutoClaim(ref CommandContext context)
    {
        if (!context.TryInteger(4, "ERR Invalid min-idle-time argument for XAUTOCLAIM"u8, out var minIdleMs)
            || !context.TryStart(5, out var start))
            return;
        var claim = new ClaimRun(minIdleMs, context.Keyspace.NowMs);
        if (!TryReadAutoOptions(ref context, claim, out var count)
            || !PendingCommands.TryFindGroup(ref context, out var group)
            || !context.NamesFit(context[2], context[3]))
            return;
        AdoptLate(ref context, group, start, count);
        ClaimFrom(ref context, group, claim, start, count);
        claim.EndDryRun(context.Reply);
        ClaimFrom(ref context, group, claim, start, count);
    }

    // Late entries become pending as if they had been idle for ever, so that any minimum idle time claims them.
    private static void AdoptLate(ref CommandContext context, scoped ConsumerGroup group, StreamId start, long count)
    {
        var late = new LateEntries(in context, group, group.Position, count);
        if (late.Count == 0 || late[0].Id < start)
            return;
        WriteLimit.Check(context[1].Length + group.Name.Length + context[3].Length, 2L * late.Count);
        var marks = new DeliveryMarks(group, context.Facts);
        late.Deliver(ref marks, context[3], new Delivery(AtMs: 0, Count: 0));
        marks.Save();
    }

    private static void ClaimIds(ref CommandContext context, scoped ConsumerGroup group, ClaimRun claim, int end)
    {
        var stream = new StoredStream(ref context, 1);
        for (var i = FirstId; i < end; i++)
            claim.Try(stream, group, context[3], context.Id(i));
        claim.Finish(ref context, stream, group);
    }

    private static void ClaimFrom(
        ref CommandContext context, scoped ConsumerGroup group, ClaimRun claim, StreamId start, long count)
    {
        var stream = new StoredStream(ref context, 1);
        var next = FirstPending(group, start);
        for (var left = count * AttemptsPerClaim; next is { } id && left > 0 && claim.Count < count; left--)
        {
            claim.Try(stream, group, context[3], id);
            next = id == StreamId.Max ? null : FirstPending(group, id.Next);
        }
        context.Reply.Array(3);
        (next ?? StreamId.Zero).WriteTo(context.Reply);
        claim.Finish(ref context, stream, group);
        WriteIds(context.Reply, claim.Deleted);
    }

    private static StreamId? FirstPending(ConsumerGroup group, StreamId start) =>
        group.Pending(start, StreamId.Max) is { Count: > 0 } pending && pending[0].Id >= start ? pending[0].Id : null;

    private static void WriteIds(ReplyWriter reply, List<StreamId> ids)
    {
        reply.Array(ids.Count);
        foreach (var id in ids)
            id.WriteTo(reply);
    }

    private static bool TryReadOptions(ref CommandContext context, int first, ClaimRun claim, out StreamId lastId)
    {
        lastId = StreamId.Zero;
        var nowMs = context.Keyspace.NowMs;
        var (timeMs, retries, isValid) = (nowMs, -1L, true);
        for (var i = first; i < context.Count && isValid; i++)
        {
            if (context.Is(i, "FORCE"u8))
            {
                claim.IsForced = true;
            }
            else if (context.Is(i, "JUSTID"u8))
            {
                claim.WantsOnlyIds = true;
            }
            else if (context.IsOption(i, "IDLE"u8))
            {
                isValid = context.TryInteger(++i, "ERR Invalid IDLE option argument for XCLAIM"u8, out var idleMs);
                timeMs = unchecked(nowMs - idleMs);
            }
            else if (context.IsOption(i, "TIME"u8))
            {
                isValid = context.TryInteger(++i, "ERR Invalid TIME option argument for XCLAIM"u8, out timeMs);
            }
            else if (context.IsOption(i, "RETRYCOUNT"u8))
            {
                isValid = context.TryInteger(++i, "ERR Invalid RETRYCOUNT option argument for XCLAIM"u8, out retries);
            }
            else if (context.IsOption(i, "LASTID"u8))
            {
                isValid = context.TryId(++i, out lastId);
            }
            else
            {
                context.Reply.Error($"ERR Unrecognized XCLAIM option '{context.Text(i)}'");
                return false;
            }
        }
        claim.DeliveredAtMs = timeMs < 0 || timeMs > nowMs ? nowMs : timeMs;
        claim.DeliveryCount = retries < 0 ? null : retries;
        return isValid;
    }

    private static bool TryReadAutoOptions(ref CommandContext context, ClaimRun claim, out long count)
    {
        count = DefaultCount;
        for (var i = 6; i < context.Count; i++)
        {
            if (context.Is(i, "JUSTID"u8))
                claim.WantsOnlyIds = true;
            else if (!context.IsOption(i, "COUNT"u8))
                return context.Refuse(Errors.Syntax);
            else if (!AsciiInteger.TryParse(context[++i], out count) || count is < 1 or > MaxCount)
                return context.Refuse("ERR COUNT must be > 0"u8);
        }
        return true;
    }

    /// <summary>The options and results of one command.</summary>
    private sealed class ClaimRun(long minIdleMs, long nowMs)
    {
        private readonly List<StreamId> _claimed = [];
        private readonly long _nowMs = nowMs;
        private bool _isDryRun = true;

        /// <summary>Whether to claim an entry that is not pending.</summary>
        public bool IsForced { get; set; }

        public bool WantsOnlyIds { get; set; }

        public long DeliveredAtMs { get; set; } = nowMs;

        public long? DeliveryCount { get; set; }

        /// <summary>The ids that were pending although their entries are gone.</summary>
        public List<StreamId> Deleted { get; } = [];

        public int Count => _claimed.Count + Deleted.Count;

        public void EndDryRun(ReplyWriter reply)
        {
            reply.Rollback();
            _claimed.Clear();
            Deleted.Clear();
            _isDryRun = false;
        }

        public void Try(StoredStream stream, ConsumerGroup group, ReadOnlySpan<byte> consumer, StreamId id)
        {
            if (stream.EntriesWith(id).Count == 0)
            {
                if (_isDryRun ? group.Pending(id).Count > 0 : group.Acknowledge(id))
                    Deleted.Add(id);
                return;
            }
            var owners = group.Pending(id);
            var count = owners.Count == 0 ? 1 : long.MinValue;
            for (var i = 0; i < owners.Count; i++)
            {
                var owner = owners[i];
                if (!owner.IsIdleFor(minIdleMs, _nowMs))
                    return;
                count = Math.Max(count, owner.Delivery.Count);
            }
            if (owners.Count == 0 && !IsForced)
                return;
            var deliveries = DeliveryCount ?? (WantsOnlyIds ? count : Delivery.CountAfter(count));
            if (!_isDryRun)
                group.Assign(id, consumer, new(DeliveredAtMs, deliveries));
            _claimed.Add(id);
        }

        /// <summary>Records that the consumer was seen, and writes the array of what it has claimed.</summary>
        public void Finish(ref CommandContext context, scoped StoredStream stream, scoped ConsumerGroup group)
        {
            if (_isDryRun)
                WriteLimit.Check(context[1].Length + group.Name.Length + context[3].Length, 2L * _claimed.Count);
            else if (group.Touch(context[3], _nowMs, isActive: _claimed.Count > 0, context.Facts))
                context.Notify(StreamType.ConsumerCreated, context[1]);
            if (WantsOnlyIds)
            {
                WriteIds(context.Reply, _claimed);
                return;
            }
            var entries = stream.Entries;
            var (count, bytes) = (0, 0L);
            foreach (var id in _claimed)
            {
                var found = entries.WithId(id);
                (count, bytes) = (count + found.Count, bytes + found.Measure());
            }
            context.Reply.ThrowIfTooLong(bytes);
            context.Reply.Array(count);
            foreach (var id in _claimed)
                entries.WithId(id).WriteEach(context.Reply);
        }
    }
}
