using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client;

/// <summary>A distributed cache whose entries are strings of the store.</summary>
/// <remarks>
/// A read renews a sliding entry with PEXPIRE, which writes no value. Levels quorum and all have no conditional writes,
/// and a condition at linearizable holds only against writes at that level. So at those two levels every write of the
/// cache goes through a second client, at linearizable. If the user lacks a permission, the cache falls back to SET.
/// </remarks>
[SuppressMessage("Usage", "VSTHRD002", Justification = "The interface blocks. Replies need no thread of the caller.")]
internal sealed class KvStoreCache(KvClient client, string prefix) : IBufferDistributedCache, IDisposable
{
    private readonly Lock _gate = new();
    private KvClient? _linearizable;
    private bool _isDisposed;

    private bool IsQuorumOrAll => client.Options.Consistency is KvConsistency.Quorum or KvConsistency.All;

    private KvClient Writer => IsQuorumOrAll ? Linearizable : client;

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
        await WriteAsync(prefix + key, to => to.SetAsync(prefix + key, bytes, time, cancellation: token), token)
            .ConfigureAwait(false);
    }

    public Task RefreshAsync(string key, CancellationToken token = default) => ReadAsync(key, token);

    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        await WriteAsync(prefix + key, to => to.DeleteAsync(prefix + key, token), token).ConfigureAwait(false);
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

    private async Task WriteAsync(string key, Func<KvClient, Task> write, CancellationToken cancellation)
    {
        await write(Writer).ConfigureAwait(false);
        if (client.Options.Consistency != KvConsistency.All)
            return;
        try
        {
            // A write at linearizable is on a majority. A read at all returns once every voter stores what it found.
            await client.ExistsAsync(key, cancellation).ConfigureAwait(false);
        }
        catch (KvErrorException refusal) when (refusal.Code == "NOPERM")
        {
            await write(client).ConfigureAwait(false);
        }
    }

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
            await WriteConditionallyAsync(["PEXPIRE", key, (long)time.TotalMilliseconds, "GT"], cancellation)
                .ConfigureAwait(false);
        }
        catch (KvErrorException refusal) when (refusal.Code == "NOPERM")
        {
            try
            {
                await RenewByVersionAsync(key, cancellation).ConfigureAwait(false);
            }
            catch (KvErrorException second) when (second.Code == "NOPERM" && IsQuorumOrAll)
            {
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
        await WriteConditionallyAsync(renewal, cancellation).ConfigureAwait(false);
    }

    private async Task WriteConditionallyAsync(KvValue[] command, CancellationToken cancellation)
    {
        try
        {
            await Writer.ExecuteAsync(command, cancellation).ConfigureAwait(false);
        }
        catch (KvErrorException refusal) when (refusal.Code == "ERR" && client.Options.Consistency is null)
        {
            // The default level of the node or the user is quorum or all.
            await CheckLevelPermissionAsync(cancellation).ConfigureAwait(false);
            await Linearizable.ExecuteAsync(command, cancellation).ConfigureAwait(false);
        }
    }

    // A client whose level is refused keeps trying, and would hold the read for its whole fail-over time.
    private async Task CheckLevelPermissionAsync(CancellationToken cancellation)
    {
        if (Volatile.Read(ref _linearizable) is not null)
            return;
        var connection = await client.OpenConnectionAsync(cancellation: cancellation).ConfigureAwait(false);
        await using (connection.ConfigureAwait(false))
            await connection.ExecuteAsync(["CONSISTENCY", "linearizable"], cancellation).ConfigureAwait(false);
    }
}
