using KvStore.Client;
using KvStore.Core.Memory;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

internal sealed partial class PagedKeyReader
{
    // The groups are read first and the entries up to the last ID of that moment. So no group is ahead of the entries,
    // and a stream that keeps growing has an end.
    private async Task ReadStreamAsync()
    {
        var groups = await AskAsync("XINFO", "GROUPS", name);
        var info = await AskAsync("XINFO", "STREAM", name);
        var lastId = IdOf(info.Field("last-generated-id"));
        Begin(CollectionKind.Stream);
        var entries = 0L;
        await ReadRangeAsync(lastId, from => ["XRANGE", name, from, $"{lastId}", "COUNT", _pageMembers], entry =>
        {
            sink.Entry(IdOf(entry[0]), [.. entry[1].Items.Select(static part => part.Bytes.ToArray())]);
            entries++;
        });
        // Redis 6 has neither of these, nor a group's number of entries read.
        var maxDeletedId = info.Find("max-deleted-entry-id") is { } id ? IdOf(id) : default;
        sink.Counters(lastId, info.Find("entries-added")?.Integer ?? entries, maxDeletedId);
        foreach (var group in groups.Items)
            await ReadGroupAsync(group, lastId);
    }

    private async Task ReadGroupAsync(Reply info, EntryId lastId)
    {
        var group = info.Field("name").Bytes;
        var listed = await AskAsync("XINFO", "CONSUMERS", name, group);
        if (listed.IsError)
            return;
        var entriesRead = info.Find("entries-read") is { Kind: ReplyKind.Integer } read ? read.Integer : -1;
        sink.Group(group.Span, IdOf(info.Field("last-delivered-id")), entriesRead);
        var consumers = new HashSet<byte[]>(BytesComparer.Instance);
        foreach (var consumer in listed.Items)
        {
            var idleMs = consumer.Number("idle");
            var inactiveMs = consumer.Find("inactive")?.Integer ?? idleMs;
            var activeAtMs = inactiveMs < 0 ? -1 : TimeBefore(inactiveMs);
            AddConsumer(consumer.Field("name").Bytes.ToArray(), TimeBefore(idleMs), activeAtMs);
        }
        // pending = ID, consumer, idle time, deliveries
        await ReadRangeAsync(lastId, from => ["XPENDING", name, group, from, $"{lastId}", MaxPageMembers], pending =>
        {
            var (consumer, deliveredAtMs) = (pending[1].Bytes.ToArray(), TimeBefore(pending[2].Integer));
            // The consumer may have appeared since they were listed.
            AddConsumer(consumer, deliveredAtMs, deliveredAtMs);
            sink.Pending(IdOf(pending[0]), consumer, deliveredAtMs, pending[3].Integer);
        });

        void AddConsumer(byte[] consumer, long seenAtMs, long activeAtMs)
        {
            if (consumers.Add(consumer))
                sink.Consumer(consumer, seenAtMs, activeAtMs);
        }
    }

    // Pages through items that start with an ID. Exclusive ranges would need Redis 6.2. A KvStore node never ends
    // a page between items that share an ID.
    private async Task ReadRangeAsync(EntryId last, Func<string, KvValue[]> pageFrom, Action<IReadOnlyList<Reply>> pass)
    {
        var from = default(EntryId);
        while ((await AskAsync(pageFrom($"{from}"))).Items is [.., var final] page)
        {
            foreach (var item in page)
                pass(item.Items);
            var reached = IdOf(final.Items[0]).Order;
            if (reached >= last.Order)
                return;
            from = new EntryId((ulong)((reached + 1) >> 64), (ulong)(reached + 1));
        }
    }

    // An entry that XNACK released has an idle time of -1, and counts as delivered at time 0.
    private static long TimeBefore(long idleMs) =>
        idleMs < 0 ? 0 : Math.Max(0, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() - idleMs);

    private EntryId IdOf(Reply text) => EntryId.TryParse(text.Bytes.Span, out var id)
        ? id
        : throw new FailedException($"the source {node.Endpoint} sent an invalid stream ID");
}
