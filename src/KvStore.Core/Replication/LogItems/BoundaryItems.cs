using KvStore.Core.Binary;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.LogItems;

/// <summary>
/// The boundaries that a replica knows. They merge with those of earlier items.
/// <code>
///   item      count:4 boundary*
///   boundary  origin:8 round:8 phase:1 number:8 clock:8 time:8 witnesses
/// </code>
/// </summary>
public sealed record BoundariesItem(IReadOnlyList<Boundary> Boundaries) : LogItem
{
    /// <summary>The size of a boundary without witnesses.</summary>
    public const int BoundaryBytes = 45;

    /// <summary>Writes the fields, which statuses have too.</summary>
    public static void WriteFields(ByteWriter to, IReadOnlyList<Boundary> boundaries)
    {
        to.Int32(boundaries.Count);
        foreach (var boundary in boundaries)
        {
            to.Incarnation(boundary.Origin);
            to.Int64(boundary.Round);
            to.Byte((byte)boundary.Phase);
            to.Int64(boundary.End.Number);
            to.UInt64(boundary.End.Clock);
            to.Int64(boundary.AtMs);
            to.Incarnations(boundary.Witnesses);
        }
    }

    /// <summary>Reads them.</summary>
    /// <exception cref="FormatException">They are malformed.</exception>
    public static Boundary[] ReadFields(ref ByteReader from)
    {
        var boundaries = new Boundary[from.Count(BoundaryBytes)];
        foreach (ref var boundary in boundaries.AsSpan())
        {
            var (origin, round, phase) = (from.Incarnation(), from.Number(), (BoundaryPhase)from.Byte());
            if (phase > BoundaryPhase.Lifted)
                throw from.Malformed("a boundary in an unknown phase");
            boundary = new(origin, round, phase, new(from.Number(), from.UInt64()), from.Number())
            {
                Witnesses = from.Incarnations(),
            };
        }
        return boundaries;
    }
}

/// <summary>
/// A step in dropping an origin's writes beyond its boundary. The entries that replace them follow as an
/// <see cref="EntriesItem"/>.
/// <code>item  origin:8 number:8 clock:8 flags:1 count:4 name-block*</code>
/// </summary>
/// <param name="Origin">The origin.</param>
/// <param name="End">Its last mutation that stays. Any step undoes a later flush.</param>
/// <param name="IsLast">True once a peer has replaced all that was dropped.</param>
/// <param name="Names">The storage keys that lose their entries, if those are beyond the boundary.</param>
public sealed record TruncationItem(IncarnationId Origin, OriginMark End, bool IsLast, IReadOnlyList<byte[]> Names)
    : LogItem
{
    private const byte LastFlag = 1;
    private const byte KeepsLocalWritesFlag = 2;

    /// <summary>True for the boundary of a term, which spares the <see cref="LocalWrites"/>.</summary>
    public bool KeepsLocalWrites { get; init; }

    /// <summary>Whether a write is beyond the boundary, and does not stay.</summary>
    public bool Drops(IncarnationId writer, ulong writtenClock) =>
        writer == Origin && writtenClock > End.Clock && !(KeepsLocalWrites && LocalWrites.Include(writtenClock));

    internal static void WriteFields(ByteWriter to, TruncationItem item)
    {
        to.Incarnation(item.Origin);
        to.Int64(item.End.Number);
        to.UInt64(item.End.Clock);
        to.Byte((byte)((item.IsLast ? LastFlag : 0) | (item.KeepsLocalWrites ? KeepsLocalWritesFlag : 0)));
        to.Int32(item.Names.Count);
        foreach (var name in item.Names)
            to.Block(name);
    }

    internal static TruncationItem ReadFields(ref ByteReader from)
    {
        var (origin, end, flags) = (from.Incarnation(), new OriginMark(from.Number(), from.UInt64()), from.Byte());
        if (flags > (LastFlag | KeepsLocalWritesFlag))
            throw from.Malformed("a truncation with an unknown flag");
        var names = new byte[from.Count(sizeof(int))][];
        foreach (ref var name in names.AsSpan())
            name = from.Block().ToArray();
        return new(origin, end, (flags & LastFlag) != 0, names) { KeepsLocalWrites = flags >= KeepsLocalWritesFlag };
    }
}
