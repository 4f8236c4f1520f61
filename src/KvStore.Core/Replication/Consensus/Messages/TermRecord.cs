using KvStore.Core.Binary;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The first entry of a term. Once it is committed, its leader's mutation stream is the log of the group, and the
/// stream of the previous leader has ended. The head of Commits.cs has the protocol.
/// <code>
///   record    generation:8 number:8 term:16 epoch:8 voters:4 vote:8 start count:4 boundary*
///   start     number:8 clock:8
///   boundary  origin:8 record-number:8 number:8 clock:8 time:8 (its top bit: follows a power cut)
///   receipt   zero:8 ones:8 record
/// </code>
/// </summary>
/// <param name="Generation">The database.</param>
/// <param name="Number">The number of its entry of consensus, which orders the records.</param>
/// <param name="Term">The term, which names its leader.</param>
public sealed record TermRecord(ulong Generation, long Number, VersionStamp Term)
{
    /// <summary>A record keeps so many of the newest boundaries even if their origins are closed.</summary>
    internal const int NewestBoundaries = 16;

    private const int FixedBytes = 72;
    private const int BoundaryBytes = 40;
    private const ulong PowerCutBit = 1UL << 63;

    /// <summary>The origin of the term's stream.</summary>
    public IncarnationId Leader => Term.Incarnation;

    /// <summary>The epoch of the voters that confirm that stream.</summary>
    public ulong Epoch { get; init; }

    /// <summary>Their number.</summary>
    public Voters Voters { get; init; }

    /// <summary>The leader's identity as one of them; none if it has no vote.</summary>
    public ReplicaId LeaderVote { get; init; }

    /// <summary>The leader's last mutation before the term. It is committed with the record.</summary>
    public OriginMark Start { get; init; }

    /// <summary>Where the streams of lost leaders end, newest first. A round is the number of a record.</summary>
    public IReadOnlyList<Boundary> Boundaries { get; init; } = [];

    /// <summary>The size of its bytes.</summary>
    public int Size => FixedBytes + (Boundaries.Count * BoundaryBytes);

    /// <summary>The boundary that it adds; null if the previous leader has handed over.</summary>
    internal Boundary? NewBoundary => Boundaries is [var newest, ..] && newest.Round == Number ? newest : null;

    // No caller, and then what no registry begins with.
    private static ReadOnlySpan<byte> Head => [0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 255, 255, 255, 255, 255, 255];

    /// <summary>Whether the value of a receipt is a record.</summary>
    public static bool Begins(ReadOnlySpan<byte> receipt) => receipt.StartsWith(Head);

    /// <summary>The record in a committed or proposed entry; null for any other entry.</summary>
    public static TermRecord? Of(Mutations entry)
    {
        ArgumentNullException.ThrowIfNull(entry);
        var records = entry.Records.Span;
        if (entry.Count != 1 || EntryRecord.Read(ref records, entry.Origin) is not { Kind: RecordKind.Receipt } receipt)
            return null;
        if (!Begins(receipt.Value))
            return null;
        try
        {
            var from = ByteReader.OfSpan(receipt.Value[Head.Length..], "record of a term");
            return Read(ref from);
        }
        catch (FormatException)
        {
            // The entry is in the log by now, so failing here would fail every start too.
            return null;
        }
    }

    /// <summary>Reads the bytes of <see cref="Write"/>.</summary>
    /// <exception cref="FormatException">They are malformed.</exception>
    public static TermRecord Read(ref ByteReader from) => new(from.UInt64(), from.Number(), ReadTerm(ref from))
    {
        Epoch = from.UInt64(),
        Voters = from.Int32() is > 0 and var size ? new(size) : throw from.Malformed("a term without voters"),
        LeaderVote = new(from.UInt64()),
        Start = new(from.Number(), from.UInt64()),
        Boundaries = ReadBoundaries(ref from),
    };

    /// <summary>Appends its bytes, for an entry, a status or the log.</summary>
    public void Write(ByteWriter to)
    {
        ArgumentNullException.ThrowIfNull(to);
        to.UInt64(Generation);
        to.Int64(Number);
        to.Version(Term);
        to.UInt64(Epoch);
        to.Int32(Voters.Size);
        to.UInt64(LeaderVote.Value);
        to.Int64(Start.Number);
        to.UInt64(Start.Clock);
        to.Int32(Boundaries.Count);
        foreach (var boundary in Boundaries)
        {
            to.Incarnation(boundary.Origin);
            to.Int64(boundary.Round);
            to.Int64(boundary.End.Number);
            to.UInt64(boundary.End.Clock);
            to.UInt64((ulong)boundary.AtMs | (boundary.FollowsPowerCut ? PowerCutBit : 0));
        }
    }

    internal byte[] ToReceipt()
    {
        var to = new ByteWriter(Head.Length + Size);
        to.Rest(Head);
        Write(to);
        return to.ToArray();
    }

    /// <summary>Whether it still has every boundary that was set after an earlier record.</summary>
    internal bool HasBoundariesSince(TermRecord earlier) =>
        Generation == earlier.Generation
        && (Boundaries.Count < NewestBoundaries || Boundaries[NewestBoundaries - 1].Round <= earlier.Number);

    // A term moves the clock of the replica that promises it.
    private static VersionStamp ReadTerm(ref ByteReader from) =>
        from.Version() is var term && term.Clock < from.ClockLimit
            ? term
            : throw from.Malformed("a term more than a century ahead of this node's clock");

    private static Boundary[] ReadBoundaries(ref ByteReader from)
    {
        var boundaries = new Boundary[from.Count(BoundaryBytes)];
        foreach (ref var boundary in boundaries.AsSpan())
        {
            var (origin, round) = (from.Incarnation(), from.Number());
            var (end, time) = (new OriginMark(from.Number(), from.UInt64()), from.UInt64());
            boundary = new(origin, round, BoundaryPhase.Recorded, end, (long)(time & ~PowerCutBit))
            {
                FollowsPowerCut = time >= PowerCutBit,
            };
        }
        return boundaries;
    }
}
