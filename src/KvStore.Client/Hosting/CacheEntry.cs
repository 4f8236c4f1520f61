using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace KvStore.Client;

/// <summary>
/// An entry of the cache. A time of 0 is none. It is stored as the hash of Microsoft's Redis cache, whose times are
/// .NET ticks, or -1 for none:
/// <code>
/// hash   = absexp sldexp data [ absutc ]
/// string = sliding-ms:8 absolute-unix-ms:8 content       little-endian; written by 0.8.0, and only read
/// </code>
/// </summary>
/// <remarks>
/// Microsoft's cache writes <c>absexp</c> in the time zone of the application's option, and does not say which. So
/// <c>absutc</c> repeats an <c>absexp</c> that is known to be in UTC, until that cache overwrites the entry.
/// </remarks>
internal readonly record struct CacheEntry(long SlidingMs, long AbsoluteMs, ReadOnlyMemory<byte> Content)
{
    /// <summary>The fields of the hash, in the order that <see cref="OfHash"/> takes.</summary>
    public static readonly KvValue[] Fields = ["absexp", "sldexp", "data", "absutc"];

    private const int HeaderBytes = 16;
    private const long NoTicks = -1;

    /// <summary>A renewal is a write on all nodes: it comes when this part of the sliding time has passed.</summary>
    private const int SlackPart = 10;

    /// <summary>A longer sliding time, such as <see cref="TimeSpan.MaxValue"/>, may overflow and means never.</summary>
    private const int MaxSlidingDays = 365_000;

    /// <summary>False if the absolute time may be in another time zone.</summary>
    private bool IsUtc { get; init; } = true;

    /// <summary>Reads the values of <see cref="Fields"/>; null if they are no entry.</summary>
    public static CacheEntry? OfHash(KvValue[] values)
    {
        if (values is not [var absolute, var sliding, { IsNull: false } content, var utc])
            return null;
        var slidingMs = TicksOf(sliding) is { } time ? SlidingMsOf(TimeSpan.FromTicks(time)) : 0;
        var absoluteMs = TicksOf(absolute) is { } end && end <= DateTimeOffset.MaxValue.Ticks
            ? new DateTimeOffset(end, TimeSpan.Zero).ToUnixTimeMilliseconds()
            : 0;
        return new(slidingMs, absoluteMs, content.AsMemory()) { IsUtc = utc == absolute };
    }

    /// <summary>Reads a string; null if it is no entry.</summary>
    public static CacheEntry? OfString(KvValue value)
    {
        if (value.Length < HeaderBytes)
            return null;
        var bytes = value.AsMemory();
        return new(
            BinaryPrimitives.ReadInt64LittleEndian(bytes.Span),
            BinaryPrimitives.ReadInt64LittleEndian(bytes.Span[8..]),
            bytes[HeaderBytes..]);
    }

    /// <summary>Makes an entry of what the application asks for.</summary>
    public static CacheEntry Create(
        ReadOnlySequence<byte> content, DistributedCacheEntryOptions options, DateTimeOffset now)
    {
        var absolute = options.AbsoluteExpirationRelativeToNow is { } time ? now + time : options.AbsoluteExpiration;
        if (absolute <= now)
            throw new ArgumentOutOfRangeException(nameof(options), absolute, "the expiration must be in the future");
        return new(SlidingMsOf(options.SlidingExpiration), absolute?.ToUnixTimeMilliseconds() ?? 0, content.ToArray());
    }

    /// <summary>The names and values of its hash.</summary>
    public KvValue[] ToHash()
    {
        var absolute = AbsoluteMs == 0 ? NoTicks : DateTimeOffset.FromUnixTimeMilliseconds(AbsoluteMs).Ticks;
        var sliding = SlidingMs == 0 ? NoTicks : SlidingMs * TimeSpan.TicksPerMillisecond;
        KvValue[] shared = [Fields[0], absolute, Fields[1], sliding, Fields[2], Content];
        return AbsoluteMs == 0 ? shared : [.. shared, Fields[3], absolute];
    }

    /// <summary>A renewal of the entry that this one replaced may have kept it in the store beyond its end.</summary>
    public bool HasEnded(DateTimeOffset now) => IsUtc && AbsoluteMs != 0 && AbsoluteMs <= now.ToUnixTimeMilliseconds();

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

    private static long? TicksOf(KvValue value) => value.TryGetInteger(out var ticks) && ticks > 0 ? ticks : null;

    private static long SlidingMsOf(TimeSpan? time) =>
        time is { Days: < MaxSlidingDays } sliding ? (long)Math.Ceiling(sliding.TotalMilliseconds) : 0;
}
