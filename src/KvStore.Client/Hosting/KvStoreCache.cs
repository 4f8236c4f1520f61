using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client;

/// <summary>A distributed cache whose entries are strings of the store.</summary>
/// <remarks>
/// A read renews a sliding entry with PEXPIRE, which writes no value. If the user lacks a permission, the cache falls
/// back to SET.
/// </remarks>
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
        var found = await value.ConfigureAwait(false);
        if (!CacheEntry.TryRead(found, out var entry))
            return null;
        var now = client.Options.Time.GetUtcNow();
        // A renewal of the entry that this one replaced may have extended its time to live.
        if (entry.AbsoluteMs != 0 && entry.AbsoluteMs <= now.ToUnixTimeMilliseconds())
            return null;
        try
        {
            if (entry.IsToBeRenewed(await left.ConfigureAwait(false), now) && entry.TimeToLive(now) is { } time)
                await RenewAsync(prefix + key, found, time, cancellation).ConfigureAwait(false);
        }
        catch (KvException)
        {
            // The caller has asked for the entry, and it is there.
        }
        return entry;
    }

    // Safest first. With GT, an entry that has replaced this one since the read never expires earlier than it should.
    private async Task RenewAsync(string key, KvValue value, TimeSpan time, CancellationToken cancellation)
    {
        try
        {
            await client.ExecuteAsync(["PEXPIRE", key, (long)time.TotalMilliseconds, "GT"], cancellation)
                .ConfigureAwait(false);
        }
        catch (KvErrorException refusal) when (refusal.Code == "NOPERM")
        {
            try
            {
                await RenewByVersionAsync(key, cancellation).ConfigureAwait(false);
            }
            catch (KvErrorException second) when (
                second.Code == "NOPERM" && client.Options.Consistency is KvConsistency.Quorum or KvConsistency.All)
            {
                // At these levels a released cache renews with no permission but SET.
                await client.SetAsync(key, value, time, cancellation: cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task RenewByVersionAsync(string key, CancellationToken cancellation)
    {
        if (await client.GetVersionedAsync(key, cancellation).ConfigureAwait(false) is not { } current
            || !CacheEntry.TryRead(current.Value, out var entry)
            || entry.SlidingMs == 0)
            return;
        var timeMs = (long)entry.TimeToLive(client.Options.Time.GetUtcNow())!.Value.TotalMilliseconds;
        KvValue[] renewal = ["SET", key, current.Value, "PX", timeMs, "IFVERSION", current.Version];
        await client.ExecuteAsync(renewal, cancellation).ConfigureAwait(false);
    }
}
