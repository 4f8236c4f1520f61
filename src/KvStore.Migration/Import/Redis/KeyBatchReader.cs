using KvStore.Client;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>
/// Reads keys of one database of a server. Small values come from pipelined DUMPs, each of which is atomic. A large
/// one would block the server and fill this process, so a <see cref="PagedKeyReader"/> reads it.
/// </summary>
internal sealed class KeyBatchReader(
    SourceNode node, int database, IRecordSink sink, Func<long, long>? mapDeadline = null)
{
    /// <summary>Redis dumps a value of this size in a few milliseconds.</summary>
    private const long MaxDumpBytes = 1024 * 1024;

    /// <summary>The estimated size of all DUMP replies that are requested at once.</summary>
    private const long MaxBytesInFlight = 8 * MaxDumpBytes;

    /// <summary>The size assumed for a member if the server does not answer MEMORY USAGE.</summary>
    private const long AssumedMemberBytes = 1024;

    // The replies of PTTL and PEXPIRETIME.
    private const long NoExpiry = -1;
    private const long NoKey = -2;

    private readonly RdbValueReader _values = new(sink, mapDeadline);

    public async Task ReadAsync(byte[][] keys)
    {
        var sizes = await EstimateBytesAsync(keys);
        for (var (start, end) = (0, 0); start < keys.Length; start = end)
        {
            // A large key ends a window, and is read in pages after the rest.
            for (var bytes = 0L; end < keys.Length && bytes < MaxBytesInFlight; end++)
                bytes += sizes[end] > MaxDumpBytes ? MaxBytesInFlight : sizes[end];
            var dumps = await node.TryEachAsync("DUMP", keys[start..(sizes[end - 1] > MaxDumpBytes ? end - 1 : end)]);
            var expiries = await ExpiriesAsync(keys[start..end]);
            for (var i = 0; i < expiries.Length; i++)
            {
                var (name, expiresAtMs) = (keys[start + i], expiries[i] > NoExpiry ? expiries[i] : null);
                if (mapDeadline is not null && expiresAtMs is { } deadlineMs)
                    expiresAtMs = mapDeadline(deadlineMs);
                var dump = i < dumps.Length ? dumps[i] : null;
                if (expiries[i] is null)
                    sink.Skip(new RecordKey(database, name), RedisSkipReason.Forbidden);
                else if (expiries[i] == NoKey || dump is { Kind: ReplyKind.Null })
                    sink.Skip(new RecordKey(database, name), SkipReason.Deleted);
                else if (dump is null || !await TryReadDumpAsync(name, expiresAtMs, dump))
                    await ReadPagesAsync(name, expiresAtMs, sizes[start + i]);
            }
        }
    }

    private async Task<bool> TryReadDumpAsync(byte[] name, long? expiresAtMs, Reply dump)
    {
        var payload = await ModuleValues.CompleteAsync(node, name, dump.Bytes, sink.MaxValueBytes);
        return _values.TryReadPayload(new(database, name, expiresAtMs), payload.Span);
    }

    private Task ReadPagesAsync(byte[] name, long? expiresAtMs, long estimatedBytes) =>
        new PagedKeyReader(node, sink, database, name, expiresAtMs, mapDeadline).ReadAsync(estimatedBytes);

    private async Task<long[]> EstimateBytesAsync(byte[][] keys)
    {
        var usages = await node.TryEachAsync("MEMORY USAGE", keys);
        if (Array.TrueForAll(usages, static usage => usage is not null))
            return Array.ConvertAll(usages, static usage => usage!.Integer);
        var types = Array.ConvertAll(await node.TryEachAsync("TYPE", keys), static type => $"{type}");
        var lengths = await node.SendAllAsync(
            keys.Select((key, i) => (KvValue[])[PagedKeyReader.LengthCommandOf(types[i]) ?? "EXISTS", key]));
        return [.. types.Select((type, i) => usages[i]?.Integer ?? Estimate(type, lengths[i]))];

        static long Estimate(string type, Reply length) =>
            length.IsError || PagedKeyReader.LengthCommandOf(type) is null
                ? MaxDumpBytes + 1
                : length.Integer * (type == "string" ? 1 : AssumedMemberBytes);
    }

    // Null for a key that the user may not read. PEXPIRETIME is exact, but Redis 6 lacks it.
    private async Task<long?[]> ExpiriesAsync(byte[][] keys)
    {
        var times = await node.TryEachAsync("PEXPIRETIME", keys);
        if (Array.TrueForAll(times, static time => time is not null))
            return Array.ConvertAll(times, static time => (long?)time!.Integer);
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var replies = await node.SendAllAsync(keys.Select(static key => (KvValue[])["PTTL", key]));
        return [.. replies.Select((reply, i) => times[i]?.Integer ?? FromTimeLeft(reply))];

        long? FromTimeLeft(Reply reply)
        {
            if (SourceNode.IsAboutKey(reply))
                return null;
            var leftMs = node.Check(reply, "PTTL").Integer;
            return leftMs < 0 ? leftMs : nowMs + Math.Min(leftMs, long.MaxValue - nowMs);
        }
    }
}
