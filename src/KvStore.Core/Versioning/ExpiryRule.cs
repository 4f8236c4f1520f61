using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace KvStore.Core.Versioning;

/// <summary>
/// The contents of a key's expiry entry, which EXPIRE and PERSIST write. It overrides the deadlines that the key's
/// string or members were written with. The result depends on the entries alone, so all replicas agree on it.
/// <code>
///   value of the entry   empty for a string; for a collection from-clock:8 since-ms:8, little-endian
/// </code>
/// </summary>
/// <param name="Version">The version of the expiry entry.</param>
/// <param name="DeadlineMs">Unix milliseconds; 0 for never.</param>
/// <param name="FromClock">Entries below this clock belong to an earlier collection, which has expired.</param>
/// <param name="SinceMs">
/// When the collection got its first expiry entry; members whose own deadline had passed by then stay expired. 0 for a
/// string.
/// </param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct ExpiryRule(VersionStamp Version, long DeadlineMs, ulong FromClock, long SinceMs)
{
    /// <summary>The size of the entry's value for a collection.</summary>
    public const int MaxValueBytes = 16;

    private const long LongAgoMs = 1;

    /// <summary>False for the default value, which changes no deadline.</summary>
    public bool Exists => Version != VersionStamp.None;

    /// <summary>Whether it was written for a collection.</summary>
    public bool IsOfCollection => SinceMs != 0;

    /// <summary>Decodes an expiry entry.</summary>
    public static ExpiryRule Read(VersionStamp version, long deadlineMs, ReadOnlySpan<byte> value) =>
        value.Length < MaxValueBytes
            ? new(version, deadlineMs, 0, 0)
            : new(
                version,
                deadlineMs,
                BinaryPrimitives.ReadUInt64LittleEndian(value),
                BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(ulong)..]));

    /// <summary>Encodes the entry's value into a buffer of <see cref="MaxValueBytes"/>, and returns it.</summary>
    public ReadOnlySpan<byte> Write(Span<byte> buffer)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(buffer, FromClock);
        BinaryPrimitives.WriteInt64LittleEndian(buffer[sizeof(ulong)..], SinceMs);
        return IsOfCollection ? buffer[..MaxValueBytes] : [];
    }

    /// <summary>Whether there is a deadline, and it has been reached.</summary>
    public bool HasPassed(long nowMs) => DeadlineMs != 0 && DeadlineMs <= nowMs;

    /// <summary>
    /// Whether an entry of this version shares the deadline: it is older, or it joined the collection before the
    /// deadline. A member written after the deadline starts a new collection.
    /// </summary>
    public bool Governs(VersionStamp version) => version < Version || (IsOfCollection && version.UnixMs < DeadlineMs);

    /// <summary>When a string or member expires, in Unix milliseconds; 0 for never.</summary>
    /// <param name="version">Its version.</param>
    /// <param name="ownMs">The deadline that it was written with.</param>
    public long DeadlineOf(VersionStamp version, long ownMs)
    {
        if (version.Clock < FromClock)
            return LongAgoMs;
        if (ownMs != 0 && ownMs <= SinceMs)
            return ownMs;
        return Governs(version) ? DeadlineMs : ownMs;
    }
}
