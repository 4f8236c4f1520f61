using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client;

/// <summary>A distributed cache that shares its entries with Microsoft's Redis cache.</summary>
/// <remarks>A read renews a sliding entry with PEXPIRE, which writes no value.</remarks>
[SuppressMessage("Usage", "VSTHRD002", Justification = "The interface blocks. Replies need no thread of the caller.")]
internal sealed class KvStoreCache(KvClient client, string prefix) : IBufferDistributedCache
{
    private const string Permissions =
        "the cache needs +ping +hmget +get +pttl +multi +exec +del +hset +pexpire on its keys";

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        await ReadAsync(key, token).ConfigureAwait(false) is { } entry ? entry.Content.ToArray() : null;

    public async ValueTask<bool> TryGetAsync(
        string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        if (await ReadAsync(key, token).ConfigureAwait(false) is not { } entry)
            return false;
        destination.Write(entry.Content.Span);
        return true;
    }

    public Task SetAsync(
        string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();

    public async ValueTask SetAsync(
        string key,
        ReadOnlySequence<byte> value,
        DistributedCacheEntryOptions options,
        CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(options);
        var now = client.Options.Time.GetUtcNow();
        var entry = CacheEntry.Create(value, options, now);
        token.ThrowIfCancellationRequested();
        try
        {
            await WriteAsync(prefix + key, entry, entry.TimeToLive(now)).WaitAsync(token).ConfigureAwait(false);
        }
        catch (KvErrorException error) when (error.Code == "NOPERM")
        {
            throw new KvErrorException(error, Permissions);
        }
    }

    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, token);

    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        await client.DeleteAsync(prefix + key, token).ConfigureAwait(false);
    }

    public byte[]? Get(string key) => GetAsync(key).GetAwaiter().GetResult();

    public bool TryGet(string key, IBufferWriter<byte> destination) =>
        TryGetAsync(key, destination).AsTask().GetAwaiter().GetResult();

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).GetAwaiter().GetResult();

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        SetAsync(key, value, options).AsTask().GetAwaiter().GetResult();

    public void Refresh(string key) => RefreshAsync(key).GetAwaiter().GetResult();

    public void Remove(string key) => RemoveAsync(key).GetAwaiter().GetResult();

    // DEL removes the former entry's time to live, and an entry that is a string.
    private async Task WriteAsync(string key, CacheEntry entry, TimeSpan? time)
    {
        var transaction = client.CreateTransaction();
        await using (transaction.ConfigureAwait(false))
        {
            Task[] commands =
            [
                transaction.DeleteAsync(key),
                transaction.ExecuteAsync(["HSET", key, .. entry.ToHash()]),
                time is null ? Task.CompletedTask : transaction.ExpireAsync(key, time.Value),
            ];
            await transaction.CommitAsync().ConfigureAwait(false);
            await Task.WhenAll(commands).ConfigureAwait(false);
        }
    }

    private async Task<CacheEntry?> ReadAsync(string key, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        try
        {
            return await ReadAndRenewAsync(prefix + key, cancellation).ConfigureAwait(false);
        }
        catch (KvErrorException error) when (error.Code == "NOPERM")
        {
            throw new KvErrorException(error, Permissions);
        }
    }

    // Both questions leave together. Most entries are read many times before they are renewed.
    private async Task<CacheEntry?> ReadAndRenewAsync(string key, CancellationToken cancellation)
    {
        var stored = ReadHashOrStringAsync(key, cancellation);
        var left = client.GetTimeToLiveAsync(key, cancellation);
        await Task.WhenAll(stored, left).ConfigureAwait(false);
        if (await stored.ConfigureAwait(false) is not { } entry)
            return null;
        var now = client.Options.Time.GetUtcNow();
        if (entry.HasEnded(now))
            return null;
        try
        {
            if (entry.IsToBeRenewed(await left.ConfigureAwait(false), now) && entry.TimeToLive(now) is { } time)
                await RenewAsync(key, time, cancellation).ConfigureAwait(false);
        }
        catch (KvException error) when (error is not KvErrorException { Code: "NOPERM" })
        {
            // The entry is there, and a later read renews it. Without the permission, none would.
        }
        return entry;
    }

    private async Task<CacheEntry?> ReadHashOrStringAsync(string key, CancellationToken cancellation)
    {
        try
        {
            return await ReadHashAsync(key, cancellation).ConfigureAwait(false);
        }
        catch (KvErrorException error) when (error.Code == "WRONGTYPE")
        {
            return await ReadStringAsync(key, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<CacheEntry?> ReadStringAsync(string key, CancellationToken cancellation)
    {
        try
        {
            return CacheEntry.OfString(await client.GetAsync(key, cancellation).ConfigureAwait(false));
        }
        catch (KvErrorException error) when (error.Code == "WRONGTYPE")
        {
            // Another request has replaced the string since.
            return await ReadHashAsync(key, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<CacheEntry?> ReadHashAsync(string key, CancellationToken cancellation) =>
        CacheEntry.OfHash(await client.HashGetAsync(key, CacheEntry.Fields, cancellation).ConfigureAwait(false));

    // With GT, an entry that has replaced this one since the read never expires earlier than it should.
    private Task<Reply> RenewAsync(string key, TimeSpan time, CancellationToken cancellation) =>
        client.ExecuteAsync(["PEXPIRE", key, (long)time.TotalMilliseconds, "GT"], cancellation);
}
