using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client;

/// <summary>A distributed cache whose entries are strings of the store.</summary>
/// <remarks>
/// A read renews a sliding entry by compare-and-set, so that it never undoes a removal or a newer value. Levels quorum
/// and all have no conditional writes, and a condition at linearizable holds only against writes at that level. So at
/// those two levels every write of the cache goes through a second client, at linearizable.
/// </remarks>
[SuppressMessage("Usage", "VSTHRD002", Justification = "The interface blocks. Replies need no thread of the caller.")]
internal sealed class KvStoreCache(KvClient client, string prefix) : IBufferDistributedCache, IDisposable
{
    private readonly Lock _gate = new();
    private KvClient? _linearizable;
    private bool _isDisposed;

    private KvClient Writer =>
        client.Options.Consistency is KvConsistency.Quorum or KvConsistency.All ? Linearizable : client;

    private KvClient Linearizable
    {
        get
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                return _linearizable ??= new KvClient(client.Options.At(KvConsistency.Linearizable));
            }
        }
    }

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
        await Writer.SetAsync(prefix + key, bytes, time, cancellation: token).ConfigureAwait(false);
        await ReachAllVotersAsync(prefix + key, token).ConfigureAwait(false);
    }

    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, token);

    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        await Writer.DeleteAsync(prefix + key, token).ConfigureAwait(false);
        await ReachAllVotersAsync(prefix + key, token).ConfigureAwait(false);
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

    public void Dispose()
    {
        lock (_gate)
            _isDisposed = true;
        _linearizable?.Dispose();
    }

    // A write at linearizable is on a majority. A read at level all returns once every voter has stored what it found.
    private Task ReachAllVotersAsync(string key, CancellationToken cancellation) =>
        client.Options.Consistency == KvConsistency.All ? client.ExistsAsync(key, cancellation) : Task.CompletedTask;

    // Both questions leave together. Most entries are read many times before they are renewed.
    private async Task<CacheEntry?> ReadAsync(string key, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        var value = client.GetAsync(prefix + key, cancellation);
        var left = client.GetTimeToLiveAsync(prefix + key, cancellation);
        await Task.WhenAll(value, left).ConfigureAwait(false);
        if (!CacheEntry.TryRead(await value.ConfigureAwait(false), out var entry))
            return null;
        if (entry.IsToBeRenewed(await left.ConfigureAwait(false), client.Options.Time.GetUtcNow()))
            await RenewAsync(prefix + key, cancellation).ConfigureAwait(false);
        return entry;
    }

    // Not PEXPIRE: it would give the old entry's lifetime to one that has replaced it since the read.
    private async Task RenewAsync(string key, CancellationToken cancellation)
    {
        try
        {
            if (await client.GetVersionedAsync(key, cancellation).ConfigureAwait(false) is not { } current
                || !CacheEntry.TryRead(current.Value, out var entry)
                || entry.SlidingMs == 0)
                return;
            var timeMs = (long)entry.TimeToLive(client.Options.Time.GetUtcNow())!.Value.TotalMilliseconds;
            KvValue[] renewal = ["SET", key, current.Value, "PX", timeMs, "IFVERSION", current.Version];
            try
            {
                await Writer.ExecuteAsync(renewal, cancellation).ConfigureAwait(false);
            }
            catch (KvErrorException refusal) when (refusal.Code == "ERR" && client.Options.Consistency is null)
            {
                // The default level of the node or the user is quorum or all.
                await Linearizable.ExecuteAsync(renewal, cancellation).ConfigureAwait(false);
            }
        }
        catch (KvException)
        {
            // The caller has asked for the entry, and it is there.
        }
    }
}
