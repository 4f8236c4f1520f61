using System.Text;
using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.DataTypes.Streams.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams;

/// <summary>XREAD and XREADGROUP.</summary>
internal static class ReadCommands
{
    public static void Read(ref CommandContext context)
    {
        var request = default(ReadRequest);
        if (!request.TryRead(ref context, isGroup: false) || !CheckStreams(ref context, request))
            return;
        var served = 0;
        for (var key = request.Keys.First; key <= request.Keys.Last; key++)
            served += Unread(ref context, request, key).Count > 0 ? 1 : 0;
        if (served == 0)
        {
            Wait(ref context, request);
            return;
        }
        if (context.Reply.Format == ReplyFormat.Resp3)
            context.Reply.Map(served);
        else
            context.Reply.Array(served);
        for (var key = request.Keys.First; key <= request.Keys.Last; key++)
        {
            var entries = Unread(ref context, request, key);
            if (entries.Count == 0)
                continue;
            BeginStream(ref context, key);
            entries.Take(request.Count).WriteTo(context.Reply);
        }
    }

    public static void ReadGroup(ref CommandContext context)
    {
        var request = default(ReadRequest);
        if (!request.TryRead(ref context, isGroup: true)
            || !context.NamesFit(context[request.GroupAt], context[request.GroupAt + 1])
            || !CheckStreams(ref context, request))
            return;
        // The dry run throws if a limit is exceeded, so that no stream is consumed for a reply that is never sent.
        if (!TryDeliver(ref context, request, isDryRun: true))
        {
            for (var key = request.Keys.First; key <= request.Keys.Last; key++)
            {
                ConsumerGroup.TryFind(new StoredStream(ref context, key), context[request.GroupAt], out var group);
                Touch(ref context, request, group, isActive: false);
            }
            Wait(ref context, request);
            return;
        }
        context.Reply.Rollback();
        TryDeliver(ref context, request, isDryRun: false);
    }

    // Returns false, without a reply, if there is nothing to deliver.
    private static bool TryDeliver(ref CommandContext context, ReadRequest request, bool isDryRun)
    {
        // A key may be named twice, so the number of streams is known only once each has been served.
        var (mark, served, cost) = (0, 0, 0L);
        var consumer = context[request.GroupAt + 1];
        // The dry run moves no group, so it notes how far each stream would have been delivered.
        Dictionary<byte[], StreamId>? planned = null;
        for (var key = request.Keys.First; key <= request.Keys.Last; key++)
        {
            var stream = new StoredStream(ref context, key);
            ConsumerGroup.TryFind(stream, context[request.GroupAt], out var group);
            var after = context[key + request.StreamCount] is [(byte)'>']
                ? StreamId.Max
                : context.Id(key + request.StreamCount);
            var position = group.Position;
            var delivered = planned?.GetValueOrDefault(context[key].ToArray(), position.LastDelivered)
                ?? position.LastDelivered;
            var isNew = after == StreamId.Max;
            var entries = stream.Entries;
            var late = isNew ? new LateEntries(in context, group, position, request.Count) : default;
            if (isNew && entries.LastId <= delivered && late.Count == 0)
            {
                if (!isDryRun)
                    Touch(ref context, request, group, isActive: false);
                continue;
            }
            if (served++ == 0)
                mark = context.Reply.BeginDeferred();
            BeginStream(ref context, key);
            var isFull = request.Count > 0 && late.Count >= request.Count;
            var page = isNew && !isFull ? entries.After(delivered).Take(request.Count - late.Count) : default;
            var count = isNew
                ? WriteNew(context.Reply, late, page)
                : WritePending(
                    context.Reply, group.PendingOf(consumer, after.Next, StreamId.Max).Take(request.Count), entries);
            if (isDryRun && page.Count > 0 && key < request.Keys.Last)
                (planned ??= new(BytesComparer.Instance))[context[key].ToArray()] = page.LastId;
            // The history may also include the entries that this command makes pending.
            if (!isNew && !request.NeedsNoAck && delivered != position.LastDelivered)
                count += WriteNew(context.Reply, default, entries.After(position.LastDelivered).UpTo(delivered));
            cost += WriteLimit.CostOf(context[key].Length + group.Name.Length + consumer.Length, 2L * count);
            WriteLimit.Check(cost);
            if (isDryRun)
                continue;
            if (isNew)
                DeliverNew(ref context, request, group, position, late, (entries.IndexOf(page), page.Count));
            else
                DeliverAgain(ref context, request, stream, group, after.Next, count);
            Touch(ref context, request, group, isActive: isNew && !request.NeedsNoAck);
        }
        if (served == 0)
            return false;
        if (context.Reply.Format == ReplyFormat.Resp3)
            context.Reply.EndDeferredMap(mark, served);
        else
            context.Reply.EndDeferredArray(mark, served);
        return true;
    }

    private static void Touch(
        ref CommandContext context, ReadRequest request, scoped ConsumerGroup group, bool isActive)
    {
        if (group.Touch(context[request.GroupAt + 1], context.Keyspace.NowMs, isActive, context.Facts))
            context.Notify(StreamType.ConsumerCreated, group.Stream.Key);
    }

    private static bool CheckStreams(ref CommandContext context, ReadRequest request)
    {
        var isGroup = request.GroupAt > 0;
        for (var key = request.Keys.First; key <= request.Keys.Last; key++)
        {
            var stream = new StoredStream(ref context, key);
            if (stream.Exists)
                context.Lookups.Hits++;
            else
                context.Lookups.Misses++;
            if (isGroup && !ConsumerGroup.TryFind(stream, context[request.GroupAt], out _))
            {
                context.Reply.Error($"NOGROUP No such key '{context.Text(key)}' or consumer group "
                    + $"'{context.Text(request.GroupAt)}' in XREADGROUP with GROUP option");
                return false;
            }
            var isValid = context[key + request.StreamCount] switch
            {
                [((byte)'$' or (byte)'+') and var id] => !isGroup || context.Refuse(
                    $"ERR The {(char)id} ID is meaningless in the context of XREADGROUP: you want to read the history "
                    + "of this consumer by specifying a proper ID, or use the > ID to get new messages. "
                    + $"The {(char)id} ID would just return an empty result set."),
                [(byte)'>'] => isGroup || context.Refuse(
                    "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> "u8
                    + "option."u8),
                _ => context.TryId(key + request.StreamCount, out _),
            };
            if (!isValid)
                return false;
        }
        return true;
    }

    private static EntryList Unread(scoped ref CommandContext context, ReadRequest request, int key)
    {
        var id = key + request.StreamCount;
        var after = context[id] is [(byte)'$'] ? StreamId.Max : context.Id(id);
        var entries = new StoredStream(ref context, key).Entries;
        return context[id] is [(byte)'+'] ? entries.TakeLast(1) : entries.After(after);
    }

    private static void BeginStream(ref CommandContext context, int key)
    {
        if (context.Reply.Format != ReplyFormat.Resp3)
            context.Reply.Array(2);
        context.Reply.Bulk(context[key]);
    }

    private static void DeliverNew(
        ref CommandContext context, ReadRequest request, scoped ConsumerGroup group, GroupPosition position,
        scoped LateEntries late, (int First, int Count) page)
    {
        var stream = group.Stream;
        var consumer = context[request.GroupAt + 1];
        var delivery = new Delivery(context.Keyspace.NowMs, 1);
        var marks = new DeliveryMarks(group, context.Facts);
        late.Deliver(ref marks, consumer, request.NeedsNoAck ? null : delivery);
        var progress = new ReadProgress(stream);
        (ulong Writer, long Number) previous = default;
        for (var i = page.First; i < page.First + page.Count; i++)
        {
            var entries = EntryList.Of(stream.Members, progress.Length);
            if (i == page.First && i > 0 && entries[i - 1] is var before)
                previous = (before.Writer, before.Number);
            var entry = entries[i];
            // Each side of a partition counts only its own entries, so the count restarts from the writer's.
            position = i > 0 && previous.Writer != entry.Writer && previous.Number + 1 != entry.Number
                ? position with { LastDelivered = entry.Id, EntriesRead = entry.Number }
                : progress.Advance(position, entry.Id, following: entries.Count - i - 1);
            previous = (entry.Writer, entry.Number);
            marks.Add(entry);
            if (!request.NeedsNoAck)
                group.Assign(position.LastDelivered, consumer, delivery);
        }
        marks.Save();
        if (page.Count == 0)
            return;
        // Last, so that a replica with only some of these writes delivers again rather than never.
        group.MoveTo(position);
        late.NoteNoneUpTo(position.LastDelivered);
    }

    private static void DeliverAgain(
        ref CommandContext context, ReadRequest request, scoped StoredStream stream, scoped ConsumerGroup group,
        StreamId start, int count)
    {
        var consumer = context[request.GroupAt + 1];
        var nowMs = context.Keyspace.NowMs;
        for (var i = 0; i < count; i++)
        {
            var entry = group.PendingOf(consumer, start, StreamId.Max)[i];
            if (stream.EntriesWith(entry.Id).Count > 0)
                group.Assign(entry.Id, consumer, new Delivery(nowMs, Delivery.CountAfter(entry.Delivery.Count)));
        }
    }

    private static int WriteNew(ReplyWriter reply, LateEntries late, EntryList page)
    {
        reply.ThrowIfTooLong(page.Measure());
        reply.Array(late.Count + page.Count);
        for (var i = 0; i < late.Count; i++)
            late[i].WriteTo(reply);
        page.WriteEach(reply);
        return late.Count + page.Count;
    }

    // An entry that was deleted since its delivery has no fields.
    private static int WritePending(ReplyWriter reply, PendingList pending, EntryList entries)
    {
        var (count, bytes) = (0, 0L);
        for (var i = 0; i < pending.Count; i++)
        {
            var found = entries.WithId(pending[i].Id);
            count += Math.Max(1, found.Count);
            bytes += found.Measure();
        }
        reply.ThrowIfTooLong(bytes);
        reply.Array(count);
        for (var i = 0; i < pending.Count; i++)
        {
            var found = entries.WithId(pending[i].Id);
            found.WriteEach(reply);
            if (found.Count > 0)
                continue;
            reply.Array(2);
            pending[i].Id.WriteTo(reply);
            reply.NullArray();
        }
        return pending.Count;
    }

    private static void Wait(ref CommandContext context, ReadRequest request)
    {
        if (request.TimeoutMs is not { } timeoutMs
            || !BlockingCommand.TryWait(
                ref context, KeyType.Stream, request.Keys, timeoutMs, Resolve(ref context, request)))
            context.Reply.NullArray();
    }

    // The arguments with each $ or + replaced by the stream's last id; null if there is none.
    private static byte[][]? Resolve(ref CommandContext context, ReadRequest request)
    {
        byte[][]? arguments = null;
        for (var key = request.Keys.First; key <= request.Keys.Last; key++)
        {
            if (context[key + request.StreamCount] is not [(byte)'$' or (byte)'+'])
                continue;
            if (arguments is null)
            {
                arguments = new byte[context.Count][];
                for (var i = 0; i < context.Count; i++)
                    arguments[i] = context[i].ToArray();
            }
            var last = new StoredStream(ref context, key).State.LastId;
            arguments[key + request.StreamCount] = Encoding.ASCII.GetBytes($"{last.Ms}-{last.Sequence}");
        }
        return arguments;
    }
}
