using KvStore.Core.Binary;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Fields that the log and the messages between replicas have in common:
/// <code>
///   incarnation  8
///   version      clock 8, incarnation 8
///   vector       count 4, then for each origin in order: incarnation 8, number 8, clock 8
/// </code>
/// </summary>
public static class ReplicationFields
{
    /// <summary>What a version takes.</summary>
    public const int VersionBytes = 16;

    /// <summary>What an origin of a vector takes.</summary>
    public const int VectorEntryBytes = 24;

    /// <summary>Writes an incarnation id.</summary>
    public static void Incarnation(this ByteWriter to, IncarnationId id) => to.UInt64(id.Value);

    /// <summary>A count of 4 bytes, and 8 for each.</summary>
    public static void Incarnations(this ByteWriter to, IReadOnlyCollection<IncarnationId> ids)
    {
        to.Int32(ids.Count);
        foreach (var id in ids)
            to.Incarnation(id);
    }

    /// <summary>What <see cref="Incarnations(ByteWriter, IReadOnlyCollection{IncarnationId})"/> wrote.</summary>
    public static IncarnationId[] Incarnations(this ref ByteReader from)
    {
        var ids = new IncarnationId[from.Count(sizeof(ulong))];
        foreach (ref var id in ids.AsSpan())
            id = from.Incarnation();
        return ids;
    }

    /// <summary>Writes a version.</summary>
    public static void Version(this ByteWriter to, VersionStamp version)
    {
        to.UInt64(version.Clock);
        to.Incarnation(version.Incarnation);
    }

    /// <summary>Writes a bound on expiries.</summary>
    public static void Bound(this ByteWriter to, ExpiryBound bound)
    {
        to.Int64(bound.TimeMs);
        to.UInt64(bound.Clock);
    }

    /// <summary>Writes a vector.</summary>
    public static void Vector(this ByteWriter to, VersionVector vector)
    {
        to.Int32(vector.Count);
        foreach (var (origin, mark) in vector)
        {
            to.Incarnation(origin);
            to.Int64(mark.Number);
            to.UInt64(mark.Clock);
        }
    }

    /// <summary>Reads an incarnation id.</summary>
    public static IncarnationId Incarnation(this ref ByteReader from) => new(from.UInt64());

    /// <summary>Reads a version, of any clock.</summary>
    public static VersionStamp Version(this ref ByteReader from) => new(from.UInt64(), from.Incarnation());

    /// <summary>Reads a bound on expiries.</summary>
    public static ExpiryBound Bound(this ref ByteReader from) => new(from.Int64(), from.UInt64());

    /// <summary>Reads a vector.</summary>
    /// <exception cref="FormatException">The bytes are none.</exception>
    public static VersionVector Vector(this ref ByteReader from)
    {
        if (from.Count(VectorEntryBytes) is not (> 0 and var count))
            return VersionVector.Empty;
        var entries = new KeyValuePair<IncarnationId, OriginMark>[count];
        for (var i = 0; i < entries.Length; i++)
        {
            entries[i] = new(from.Incarnation(), new OriginMark(from.Number(), from.UInt64()));
            // That of an origin that is closed is the greatest number there is.
            if (entries[i].Value.Clock >= from.ClockLimit && entries[i].Value.Clock != ulong.MaxValue)
                throw from.Malformed("a mark at a time more than a century ahead of this node's clock");
            if (i > 0 && entries[i].Key <= entries[i - 1].Key)
                throw from.Malformed("a vector out of order");
        }
        return new VersionVector(entries);
    }
}
