using System.Globalization;
using System.Text;

namespace KvStore.Client;

/// <summary>One contender's view of a lock's key. Call one method at a time.</summary>
/// <remarks>
/// The key has no expiry, because nodes expire keys by wall clocks, which can jump. Instead each renewal writes a new
/// value, and a contender deletes a value that it has seen for a whole duration on its own monotonic clock. Every write
/// is conditional on the value, so a repeated or late request cannot affect a later holder.
/// </remarks>
/// <param name="send">Runs a command at level linearizable.</param>
/// <param name="time">The contender's clock.</param>
/// <param name="key">The lock's key.</param>
/// <param name="duration">How long others must wait after a write of this contender.</param>
/// <param name="owner">A name for operators who read the key.</param>
internal sealed class LockRecord(
    Func<KvValue[], CancellationToken, Task<KvValue>> send,
    TimeProvider time,
    KvValue key,
    TimeSpan duration,
    string? owner)
{
    /// <summary>Enough to pass a failed node and an election.</summary>
    private const int MaxAttempts = 5;

    private const string SetWhenFull = "#!lua flags=allow-oom\nreturn redis.call('SET', KEYS[1], unpack(ARGV))";

    // value = "lock" SP duration-ms SP contender-id SP write-number SP owner
    private readonly string _prefix = string.Create(
        CultureInfo.InvariantCulture, $"lock {Math.Ceiling(duration.TotalMilliseconds)} {Guid.NewGuid():N} ");

    private long _writes;
    private long _seenAt;

    public LockSightings? Sightings { get; init; }

    public TimeProvider Time => time;

    public TimeSpan Duration => duration;

    /// <summary>The last known value; null for no key.</summary>
    public string? Value { get; private set; }

    /// <summary>The duration in <see cref="Value"/>; null for other values, such as that of <c>LOCK</c>.</summary>
    public TimeSpan? HolderDuration =>
        Value?.Split(' ', 5) is ["lock", var ms, { Length: 32 }, _, _]
        && uint.TryParse(ms, CultureInfo.InvariantCulture, out var parsed)
            ? TimeSpan.FromMilliseconds(parsed)
            : null;

    private bool IsOwn => Value?.StartsWith(_prefix, StringComparison.Ordinal) == true;

    private bool IsTaken => Value is not null && !IsOwn;

    /// <summary>Whether the command may succeed at another node.</summary>
    public static bool IsTransient(KvException error) => error is KvReplyLostException
        or KvErrorException { Code: "TIMEOUT" or "NOQUORUM" or "CLUSTERDOWN" or "TRYAGAIN" or "UNAVAILABLE" };

    /// <summary>Whether the node's policy may evict the key; false if the user may not ask.</summary>
    public async Task<bool> MayBeEvictedAsync(CancellationToken cancellation)
    {
        try
        {
            var info = await SendAsync(["INFO", "memory"], cancellation).ConfigureAwait(false);
            return info.ToString().Contains("maxmemory_policy:allkeys", StringComparison.Ordinal);
        }
        catch (KvErrorException error) when (error.Code == "NOPERM")
        {
            return false;
        }
    }

    /// <summary>Takes the key if it is free, abandoned or this contender's; otherwise returns null.</summary>
    public async Task<(long Token, long SentAt)?> TryAcquireAsync(CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // After a slow reply it writes again, so that the holder has time for its first renewal.
            if (!IsTaken
                && await TryWriteAsync(cancellation).ConfigureAwait(false) is { } write
                && time.GetElapsedTime(write.SentAt) < duration / 2)
                return write;
            await WatchAsync(cancellation).ConfigureAwait(false);
            if (IsTaken)
                break;
        }
        return null;
    }

    /// <summary>Returns when the successful write was sent; null if the key is no longer this contender's.</summary>
    public async Task<long?> RenewAsync(CancellationToken cancellation)
    {
        // This repeats only after a write whose reply was lost.
        while (IsOwn)
        {
            if (await TryWriteAsync(cancellation).ConfigureAwait(false) is { } write)
                return write.SentAt;
            await ReadAsync(cancellation).ConfigureAwait(false);
        }
        return null;
    }

    /// <summary>Deletes the key if it is this contender's, even by a write whose reply was lost.</summary>
    public async Task ReleaseAsync(CancellationToken cancellation)
    {
        do
        {
            if (IsOwn && await TryDeleteAsync(cancellation).ConfigureAwait(false))
                return;
            await ReadAsync(cancellation).ConfigureAwait(false);
        }
        while (IsOwn);
    }

    /// <summary>Releases the key if the store answers within the duration, after which others can take it.</summary>
    public async Task TryReleaseAsync()
    {
        using var timeout = new CancellationTokenSource(duration, time);
        try
        {
            await ReleaseAsync(timeout.Token).ConfigureAwait(false);
        }
        catch (Exception error) when (error is KvException or OperationCanceledException or ObjectDisposedException)
        {
            // The next contender deletes the key.
        }
    }

    /// <summary>Reads the key, and deletes it if its holder has stopped renewing it.</summary>
    public async Task WatchAsync(CancellationToken cancellation)
    {
        await ReadAsync(cancellation).ConfigureAwait(false);
        if (time.GetElapsedTime(_seenAt) >= HolderDuration && !await TryDeleteAsync(cancellation).ConfigureAwait(false))
            await ReadAsync(cancellation).ConfigureAwait(false);
    }

    private async Task ReadAsync(CancellationToken cancellation) =>
        See((string?)await SendAsync(["GET", key], cancellation).ConfigureAwait(false));

    // The token is the write's version, as that of LOCK is.
    private async Task<(long Token, long SentAt)?> TryWriteAsync(CancellationToken cancellation)
    {
        var next = string.Create(CultureInfo.InvariantCulture, $"{_prefix}{++_writes} {owner}");
        KvValue[] condition = Value is null ? ["NX"] : ["IFEQ", Value];
        var sentAt = time.GetTimestamp();
        var version = await SetAsync([next, .. condition, "VERSION"], cancellation).ConfigureAwait(false);
        if (version.IsNull)
            return null;
        See(next);
        return ((long)version, sentAt);
    }

    // The holder may be the only one who can free a full store. The script comes second, since users may lack EVAL.
    private async Task<KvValue> SetAsync(KvValue[] arguments, CancellationToken cancellation)
    {
        try
        {
            return await SendAsync(["SET", key, .. arguments], cancellation).ConfigureAwait(false);
        }
        catch (KvErrorException full) when (full.Code == "OOM")
        {
            try
            {
                return await SendAsync(["EVAL", SetWhenFull, 1, key, .. arguments], cancellation).ConfigureAwait(false);
            }
            catch (KvErrorException error) when (error.Code == "NOPERM")
            {
                var text = $"{full.Message} In a full store, a lock needs permission for EVAL.";
                throw new KvErrorException(new Reply(ReplyKind.Error, Encoding.UTF8.GetBytes(text)));
            }
        }
    }

    private async Task<bool> TryDeleteAsync(CancellationToken cancellation)
    {
        var isDeleted = (long)await SendAsync(["DELEX", key, "IFEQ", Value], cancellation).ConfigureAwait(false) == 1;
        if (isDeleted)
            See(value: null);
        return isDeleted;
    }

    // The wait starts after the reply, so after the holder has sent the value.
    private void See(string? value)
    {
        if (value == Value)
            return;
        (Value, _seenAt) = (value, time.GetTimestamp());
        if (!IsOwn && HolderDuration is not null && Sightings is not null)
            _seenAt = Sightings.Note(key, value!, _seenAt);
    }

    private async Task<KvValue> SendAsync(KvValue[] command, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await send(command, cancellation).ConfigureAwait(false);
            }
            catch (KvException error) when (attempt < MaxAttempts && IsTransient(error))
            {
                // If a write was applied, its repeat fails the condition, and the caller reads the key.
            }
        }
    }
}
