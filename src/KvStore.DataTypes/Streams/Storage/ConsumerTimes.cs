using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace KvStore.DataTypes.Streams.Storage;

// A consumer's member has the time at which it was seen, followed by its active time if that differs. So both are
// replicated, logged and backed up like any member. A poll that finds nothing writes the member only if the stored time
// is too old. WATCH, tracking and the conflict journal ignore these writes.
//
// A reader's writes can be newer than a concurrent deletion of the stream. So a stream without state, groups and
// entries is a remnant, which counts as no key and hides no other type (MemberSet.IsRemnant). Its members stay in
// memory until the key is set, deleted or flushed.

/// <summary>The value of a consumer's member. Times are Unix milliseconds.</summary>
/// <param name="SeenAtMs">When it last tried to read or claim.</param>
/// <param name="ActiveAtMs">When an entry last became pending for it, or <see cref="Never"/>.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ConsumerTimes(long SeenAtMs, long ActiveAtMs)
{
    public const int MaxSize = 2 * sizeof(long);
    public const long Never = -1;

    // Recording a poll is a replicated write, so the interval doubles between these bounds while nothing arrives.
    private const long MinPollIntervalMs = 100;
    private const long MaxPollIntervalMs = 1_000;

    /// <summary>For a source that has only one time. Redis loads its older files in the same way.</summary>
    public ConsumerTimes(long atMs)
        : this(atMs, atMs)
    {
    }

    public static ConsumerTimes Read(ReadOnlySpan<byte> value) =>
        new(value.Int64At(0), value.Int64At(value.Length >= MaxSize ? sizeof(long) : 0));

    /// <summary>Whether a poll must be recorded. A time from a clock that was ahead is stale too.</summary>
    public bool IsStaleAt(long nowMs) =>
        (ulong)(nowMs - SeenAtMs) >= (ulong)Math.Clamp(SeenAtMs - ActiveAtMs, MinPollIntervalMs, MaxPollIntervalMs);

    /// <summary>Encodes it into <see cref="MaxSize"/> bytes, and returns those to store.</summary>
    public Span<byte> Write(Span<byte> buffer)
    {
        BinaryPrimitives.WriteInt64BigEndian(buffer, SeenAtMs);
        BinaryPrimitives.WriteInt64BigEndian(buffer[sizeof(long)..], ActiveAtMs);
        return buffer[..(ActiveAtMs == SeenAtMs ? sizeof(long) : MaxSize)];
    }
}
