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

    /// <summary>Returns a page of numbers with their timestamps, and the number at which to continue.</summary>
    private static readonly KvScript List = new($$"""
        {{Scan}}
        local found, size = {}, 0
        local rest = scan(function(number, time)
          size = size + redis.call('HSTRLEN', KEYS[1], number)
          found[#found + 1] = number
          found[#found + 1] = time
          return size >= {{Page.MaxBytes}} and tonumber(number) - 1
        end)
        return {found, rest}
        """);

    private static readonly KvScript Delete = new("""
        #!lua flags=allow-oom
        for i = 1, #ARGV, 2 do
          if redis.call('HGET', KEYS[1], ARGV[i] .. ':time') == ARGV[i + 1] then
            redis.call('ZREM', KEYS[2], ARGV[i])
            redis.call('HDEL', KEYS[1], ARGV[i], ARGV[i] .. ':time')
          end
        end
        return 0
        """);

    /// <summary>
    /// Returns the timestamp of a later snapshot instead of replacing it, unless <c>ARGV[4]</c> names it. So a save
    /// that arrives after it has timed out spares the next one.
    /// </summary>
    private static readonly KvScript Save = new("""
        local time = redis.call('HGET', KEYS[1], ARGV[1] .. ':time')
        if time and time > ARGV[2] and time ~= ARGV[4] then return time end
        redis.call('HSET', KEYS[1], ARGV[1], ARGV[3], ARGV[1] .. ':time', ARGV[2])
        return redis.call('ZADD', KEYS[2], ARGV[1], ARGV[1])
        """);

    public async Task SaveAsync(SnapshotMetadata metadata, byte[] record, CancellationToken cancellation)
    {
        await new IdIndex(store).AddAsync(metadata.PersistenceId, cancellation).ConfigureAwait(false);
        KvValue later = "";
        while (true)
        {
            KvValue[] arguments = [metadata.SequenceNr, Ticks(metadata.Timestamp), record, later];
            var reply = await store.WriteAsync(Save, KeysOf(metadata.PersistenceId), arguments, cancellation)
                .ConfigureAwait(false);
            if (reply.Kind == ReplyKind.Integer)
                return;
            // This save is not delayed, so its clock is behind. Only another writer makes it repeat again.
            later = reply.Value;
        }
    }

    public async Task<(SnapshotMetadata Metadata, byte[] Record)?> LoadAsync(
        string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation)
    {
        var reply = await ScanAsync(Load, id, criteria, criteria.MaxSequenceNr, cancellation).ConfigureAwait(false);
        while (reply.Kind == ReplyKind.Integer)
            reply = await ScanAsync(Load, id, criteria, reply.Integer, cancellation).ConfigureAwait(false);
        if (reply.Items is not [var number, var time, var record])
            return null;
        var timestamp = new DateTime(long.Parse(time.Bytes.Span, CultureInfo.InvariantCulture), DateTimeKind.Utc);
        return (new SnapshotMetadata(id, (long)number.Value, timestamp), record.Bytes.ToArray());
    }

    /// <summary>Deletes only snapshots that it has read, so that a delayed command spares later ones.</summary>
    public async Task DeleteAsync(string id, SnapshotSelectionCriteria criteria, CancellationToken cancellation)
    {
        for (long? next = criteria.MaxSequenceNr; next is not null;)
        {
            var page = await ScanAsync(List, id, criteria, next.Value, cancellation).ConfigureAwait(false);
            KvValue[] found = [.. page.Items[0].Items.Select(static item => item.Value)];
            if (found.Length > 0)
                await store.WriteAsync(Delete, KeysOf(id), found, cancellation).ConfigureAwait(false);
            next = page.Items is [_, { Kind: ReplyKind.Integer } rest] ? rest.Integer : null;
        }
    }

    // Padded and compared as text, because Lua's numbers would round them.
    private static string Ticks(DateTime? time) => (time?.Ticks ?? 0).ToString("D19", CultureInfo.InvariantCulture);

    private KvValue[] KeysOf(string id) => [store.Keys.Snapshots(id), store.Keys.SnapshotNumbers(id)];

    private Task<Reply> ScanAsync(
        KvScript script, string id, SnapshotSelectionCriteria criteria, long next, CancellationToken cancellation)
    {
        KvValue[] range = [next, criteria.MinSequenceNr, Ticks(criteria.MaxTimeStamp), Ticks(criteria.MinTimestamp)];
        return store.ReadAsync(script, KeysOf(id), range, cancellation);
    }
}
