using System.Globalization;
using Akka.Persistence;
using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>The snapshots of each persistence id, one for a sequence number.</summary>
internal sealed class SnapshotTable(Store store)
{
    /// <summary>
    /// Visits a page of the selected snapshots, newest first, until the visitor returns a reply. Otherwise the reply
    /// is the number at which to continue, or nil at the end.
    /// </summary>
    private static readonly string Scan = $$"""
        local function scan(visit)
          local numbers = redis.call('ZREVRANGEBYSCORE', KEYS[2], ARGV[1], ARGV[2], 'LIMIT', 0, {{Page.MaxItems}})
          for _, number in ipairs(numbers) do
            local time = redis.call('HGET', KEYS[1], number .. ':time')
            local reply = time <= ARGV[3] and time >= ARGV[4] and visit(number, time)
            if reply then return reply end
          end
          return #numbers == {{Page.MaxItems}} and tonumber(numbers[#numbers]) - 1
        end
        """;

    private static readonly KvScript Load = new($$"""
        {{Scan}}
        return scan(function(number, time) return {number, time, redis.call('HGET', KEYS[1], number)} end)
        """);

    private static readonly KvScript Delete = new($$"""
        #!lua flags=allow-oom
        {{Scan}}
        local size = 0
        return scan(function(number)
          size = size + redis.call('HSTRLEN', KEYS[1], number)
          redis.call('HDEL', KEYS[1], number, number .. ':time')
          redis.call('ZREM', KEYS[2], number)
          return size >= {{Page.MaxBytes}} and tonumber(number) - 1
        end)
        """);

    private static readonly KvScript Save = new("""
        redis.call('HSET', KEYS[1], ARGV[1], ARGV[3], ARGV[1] .. ':time', ARGV[2])
        return redis.call('ZADD', KEYS[2], ARGV[1], ARGV[1])
        """);

    private delegate Task<Reply> Run(
        KvScript script, KvValue[] keys, KvValue[] arguments, CancellationToken cancellation);

    public async Task SaveAsync(SnapshotMetadata metadata, byte[] record, CancellationToken cancellation)
    {
        await new IdIndex(store).AddAsync(metadata.PersistenceId, cancellation).ConfigureAwait(false);
        KvValue[] arguments = [metadata.SequenceNr, Ticks(metadata.Timestamp), record];
        await store.WriteAsync(Save, KeysOf(metadata.PersistenceId), arguments, cancellation).ConfigureAwait(false);
    }

    public async Task<(SnapshotMetadata Metadata, byte[] Record)?> LoadAsync(
        string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation)
    {
        var reply = await ScanAsync(store.ReadAsync, Load, id, criteria, cancellation).ConfigureAwait(false);
        if (reply.Items is not [var number, var time, var record])
            return null;
        var timestamp = new DateTime(long.Parse(time.Bytes.Span, CultureInfo.InvariantCulture), DateTimeKind.Utc);
        return (new SnapshotMetadata(id, (long)number.Value, timestamp), record.Bytes.ToArray());
    }

    public Task DeleteAsync(string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation) =>
        ScanAsync(store.WriteAsync, Delete, id, criteria, cancellation);

    // Padded and compared as text, because Lua's numbers would round them.
    private static string Ticks(DateTime? time) => (time?.Ticks ?? 0).ToString("D19", CultureInfo.InvariantCulture);

    private KvValue[] KeysOf(string id) => [store.Keys.Snapshots(id), store.Keys.SnapshotNumbers(id)];

    private async Task<Reply> ScanAsync(
        Run run, KvScript script, string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation)
    {
        var next = criteria.MaxSequenceNr;
        while (true)
        {
            KvValue[] range =
                [next, criteria.MinSequenceNr, Ticks(criteria.MaxTimeStamp), Ticks(criteria.MinTimestamp)];
            var reply = await run(script, KeysOf(id), range, cancellation).ConfigureAwait(false);
            if (reply.Kind != ReplyKind.Integer)
                return reply;
            next = reply.Integer;
        }
    }
}
