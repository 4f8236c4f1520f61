using KvStore.Cli.Errors;
using KvStore.Cli.Import.Records;
using KvStore.Client;
using KvStore.Commands.Rdb;

namespace KvStore.Cli.Import.Redis;

/// <summary>
/// Reads keys of one database of a server. Small values come from pipelined DUMPs, each of which is atomic. A large
/// one would block the server and fill this process, so a <see cref="PagedKeyReader"/> reads it.
/// </summary>
internal sealed class KeyBatchReader(SourceNode node, int database, IRecordSink sink) : IByteSource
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

    private readonly RdbValueReader _values = new(sink);

    public async Task ReadAsync(byte[][] keys)
    {
        var sizes = await Task.WhenAll(keys.Select(EstimateBytesAsync));
        for (var next = 0; next < keys.Length;)
        {
            List<Task<Fetched>> requests = [];
            for (var bytes = 0L; next < keys.Length && bytes < MaxBytesInFlight; bytes += sizes[next++])
                requests.Add(FetchAsync(keys[next], sizes[next]));
            foreach (var key in await Task.WhenAll(requests))
            {
                if (!TryPass(key))
                    await new PagedKeyReader(node, sink, database, key.Name, key.ExpiresAtMs).ReadAsync(key.Bytes);
            }
        }
    }

    ReadOnlySpan<byte> IByteSource.Refill(int unread, ulong length) => throw Malformed();

    ReadOnlySpan<byte> IByteSource.Skip(int unread, ulong length) => throw Malformed();

    void IByteSource.OnMalformed(int unread) => throw Malformed();

    private FailedException Malformed() => new($"the source {node.Endpoint} sent an invalid reply to DUMP");

    private async Task<long> EstimateBytesAsync(byte[] key)
    {
        if (await node.TryAsync("MEMORY", "USAGE", key) is { } usage)
            return usage.Integer;
        var type = (await node.SendAsync("TYPE", key)).ToString();
        if (PagedKeyReader.LengthCommandOf(type) is not { } command)
            return MaxDumpBytes + 1;
        return (await node.SendAsync(command, key)).Integer * (type == "string" ? 1 : AssumedMemberBytes);
    }

    private async Task<Fetched> FetchAsync(byte[] key, long bytes)
    {
        var dump = bytes <= MaxDumpBytes ? node.TryAsync("DUMP", key) : Task.FromResult<Reply?>(null);
        var expiry = await ExpiryAsync(key);
        return new(key, bytes, await dump, expiry);
    }

    // Null if the user may not read the key. PEXPIRETIME is exact, but Redis 6 lacks it.
    private async Task<long?> ExpiryAsync(byte[] key)
    {
        if (await node.TryAsync("PEXPIRETIME", key) is { } time)
            return time.Integer;
        var reply = await node.SendAsync("PTTL", key);
        if (SourceNode.IsAboutKey(reply))
            return null;
        var left = node.Check(reply, "PTTL").Integer;
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        return left < 0 ? left : nowMs + Math.Min(left, long.MaxValue - nowMs);
    }

    // False if there is no payload, or one in an encoding that is unknown here.
    private bool TryPass(Fetched fetched)
    {
        var key = new RecordKey(database, fetched.Name, fetched.ExpiresAtMs);
        if (fetched.Expiry is null or NoKey || fetched.Dump is { Kind: ReplyKind.Null })
        {
            sink.Skip(key, fetched.Expiry is null ? RedisSkipReason.Forbidden : SkipReason.Deleted);
            return true;
        }
        var payload = fetched.Dump is null ? [] : fetched.Dump.Bytes.Span;
        if (!DumpPayload.IsSound(payload))
            return false;
        var format = new DumpFormat(payload[0], DumpPayload.VersionOf(payload));
        if (!RdbValueReader.CanRead(format) || payload.Length == DumpPayload.FooterBytes)
            return false;
        var input = new ByteCursor(payload[1..^DumpPayload.FooterBytes], this);
        _values.Read(key, format, ref input);
        return true;
    }

    private sealed record Fetched(byte[] Name, long Bytes, Reply? Dump, long? Expiry)
    {
        public long? ExpiresAtMs => Expiry > NoExpiry ? Expiry : null;
    }
}
