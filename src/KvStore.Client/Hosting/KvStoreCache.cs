using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client;

/// <summary>A distributed cache whose entries are strings of the store.</summary>
/// <remarks>A read renews a sliding entry with PEXPIRE, which writes no value.</remarks>
[SuppressMessage("Usage", "VSTHRD002", Justification = "The interface blocks. Replies need no thread of the caller.")]
internal sealed class KvStoreCache(KvClient client, string prefix) : IBufferDistributedCache
{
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
        var time = CacheEntry.Create(value, options, now, out var bytes).TimeToLive(now);
        await client.SetAsync(prefix + key, bytes, time, cancellation: token).ConfigureAwait(false);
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

    // Both questions leave together. Most entries are read many times before they are renewed.
    private async Task<CacheEntry?> ReadAsync(string key, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        var value = client.GetAsync(prefix + key, cancellation);
        var left = client.GetTimeToLiveAsync(prefix + key, cancellation);
        await Task.WhenAll(value, left).ConfigureAwait(false);
        if (!CacheEntry.TryRead(await value.ConfigureAwait(false), out var entry))
            return null;
        var now = client.Options.Time.GetUtcNow();
        // A renewal of the entry that this one replaced may have extended its time to live.
        if (entry.AbsoluteMs != 0 && entry.AbsoluteMs <= now.ToUnixTimeMilliseconds())
            return null;
        try
        {
            if (entry.IsToBeRenewed(await left.ConfigureAwait(false), now) && entry.TimeToLive(now) is { } time)
                await RenewAsync(prefix + key, time, cancellation).ConfigureAwait(false);
        }
        catch (KvException error) when (error is not KvErrorException { Code: "NOPERM" })
        {
            // The entry is there, and a later read renews it. Without the permission, none would.
        }
        return entry;
    }

    // With GT, an entry that has replaced this one since the read never expires earlier than it should.
    private Task<Reply> RenewAsync(string key, TimeSpan time, CancellationToken cancellation) =>
        client.ExecuteAsync(["PEXPIRE", key, (long)time.TotalMilliseconds, "GT"], cancellation);
}
