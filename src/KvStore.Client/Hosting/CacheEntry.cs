using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client;

/// <summary>
/// An entry of the cache as a value of the store: <c>sliding-ms:8 absolute-unix-ms:8 content</c>, little-endian. A time
/// of 0 is none.
/// </summary>
internal readonly record struct CacheEntry(long SlidingMs, long AbsoluteMs, ReadOnlyMemory<byte> Content)
{
    private const int HeaderBytes = 16;

    /// <summary>A renewal is a write on all nodes: it comes when this part of the sliding time has passed.</summary>
    private const int SlackPart = 10;

    /// <summary>A longer sliding time, such as <see cref="TimeSpan.MaxValue"/>, may overflow and means never.</summary>
    private const int MaxSlidingDays = 365_000;

    /// <summary>Reads a value; false for one that is no entry.</summary>
    public static bool TryRead(KvValue value, out CacheEntry entry)
    {
        entry = default;
        if (value.Length < HeaderBytes)
            return false;
        var bytes = value.AsMemory();
        entry = new CacheEntry(
            BinaryPrimitives.ReadInt64LittleEndian(bytes.Span),
            BinaryPrimitives.ReadInt64LittleEndian(bytes.Span[8..]),
            bytes[HeaderBytes..]);
        return true;
    }

    /// <summary>Makes an entry of what the application asks for.</summary>
    public static CacheEntry Create(
        ReadOnlySequence<byte> content, DistributedCacheEntryOptions options, DateTimeOffset now, out byte[] value)
    {
        var absolute = options.AbsoluteExpirationRelativeToNow is { } time ? now + time : options.AbsoluteExpiration;
        if (absolute <= now)
            throw new ArgumentOutOfRangeException(nameof(options), absolute, "the expiration must be in the future");
        value = new byte[HeaderBytes + content.Length];
        content.CopyTo(value.AsSpan(HeaderBytes));
        var entry = new CacheEntry(
            options.SlidingExpiration is { Days: < MaxSlidingDays } sliding
                ? (long)Math.Ceiling(sliding.TotalMilliseconds)
                : 0,
            absolute?.ToUnixTimeMilliseconds() ?? 0,
            value.AsMemory(HeaderBytes));
        BinaryPrimitives.WriteInt64LittleEndian(value, entry.SlidingMs);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(8), entry.AbsoluteMs);
        return entry;
    }

    /// <summary>How long the entry lives from now on; null for without end.</summary>
    public TimeSpan? TimeToLive(DateTimeOffset now)
    {
        var sliding = SlidingMs == 0 ? long.MaxValue : SlidingMs + (SlidingMs / SlackPart);
        var absolute = AbsoluteMs == 0 ? long.MaxValue : Math.Max(1, AbsoluteMs - now.ToUnixTimeMilliseconds());
        var least = Math.Min(sliding, absolute);
        return least == long.MaxValue ? null : TimeSpan.FromMilliseconds(least);
    }

    /// <summary>Whether an entry that is used, and has so long to live, is to live longer.</summary>
    public bool IsToBeRenewed(TimeSpan? left, DateTimeOffset now) =>
        SlidingMs != 0
        && left is { } time
        && time.TotalMilliseconds < SlidingMs
        && (AbsoluteMs == 0 || now + time < DateTimeOffset.FromUnixTimeMilliseconds(AbsoluteMs - 1));
}
