using KvStore.Core.Storage;

namespace KvStore.Core.Replication.AntiEntropy;

/// <summary>The session in which this replica is receiving, for people.</summary>
/// <param name="Replica">The donor's incarnation id.</param>
/// <param name="Member">The donor's cluster member; empty where it has gone meanwhile.</param>
/// <param name="Reason">Why.</param>
/// <param name="IsWhole">True when everything is received without being compared.</param>
/// <param name="Percent">Of the partitions, how many are done.</param>
/// <param name="Slots">Slots that differed so far.</param>
/// <param name="Entries">Entries received so far.</param>
/// <param name="Changed">Entries among them that changed this keyspace.</param>
public sealed record SyncSessionView(
    IncarnationId Replica,
    string Member,
    SyncSessionReason Reason,
    bool IsWhole,
    int Percent,
    long Slots,
    long Entries,
    long Changed);

/// <summary>
/// The receiver's side of one session: what is still to be compared, and the ranges that ask the donor, each for
/// another part of the keyspace. It knows no messages and no clock.
/// </summary>
internal sealed class SyncSession(IncarnationId donor, ulong id, SyncSessionReason reason, bool isWhole, ulong registry)
{
    private readonly Queue<int> _differing = new();

    public IncarnationId Donor { get; } = donor;

    public ulong Id { get; } = id;

    public SyncSessionReason Reason { get; } = reason;

    public bool IsWhole { get; } = isWhole;

    /// <summary>
    /// The registry that both knew when it began: neither has taken anything since of an origin that is gone by it.
    /// </summary>
    public ulong Registry { get; } = registry;

    /// <summary>Where the donor stood as a voter before the session began.</summary>
    public VoteState DonorVote { get; init; }

    /// <summary>The donor's <see cref="PeerSync.WantedBeyond"/> before the session began.</summary>
    public VersionVector DonorBeyond { get; init; } = VersionVector.Empty;

    /// <summary>This replica's commit index before the session began.</summary>
    public long OwnCommit { get; init; }

    /// <summary>No replica waits for it: it may take its time, and leaves the time to clients.</summary>
    public bool IsBackground => Reason < SyncSessionReason.Gap && !DelaysGap;

    /// <summary>A session for a gap waits for its end, and forwarded commands may wait for that one.</summary>
    public bool DelaysGap { get; set; }

    public List<SyncRange> Ranges { get; } = [];

    /// <summary>Something of the donor's was left out.</summary>
    public bool IsPartial { get; private set; }

    /// <summary>Values were left out for lack of room, so the session cannot complete.</summary>
    public bool LacksRoom { get; set; }

    /// <summary>What is held when everything has been compared and merged.</summary>
    public VersionVector? Vector { get; private set; }

    /// <summary>The flushes that the donor has shown.</summary>
    public FlushVersions Flushes { get; set; } = FlushVersions.None;

    public ReadOnlyMemory<UInt128> Partitions { get; private set; }

    /// <summary>This keyspace has, or had for a moment, what the donor's lacks.</summary>
    public bool HasMore { get; set; }

    /// <summary>Received since it last paused.</summary>
    public long UnpausedBytes { get; set; }

    public bool HasReceived => Entries > 0;

    public long Slots { get; set; }

    public long Entries { get; set; }

    public long Changed { get; set; }

    public int Percent => IsWhole
        ? (Keyspace.Partitions - Ranges.Sum(static r => r.Last - r.Partition + 1)) * 100 / Keyspace.Partitions
        : Partitions.IsEmpty ? 0 : (Keyspace.Partitions - _differing.Count - Ranges.Count) * 100 / Keyspace.Partitions;

    /// <summary>As people see it.</summary>
    /// <param name="member">The donor's cluster member; empty where it has gone meanwhile.</param>
    public SyncSessionView View(string member) => new(Donor, member, Reason, IsWhole, Percent, Slots, Entries, Changed);

    /// <summary>How far the repair is that asked for this session.</summary>
    /// <param name="repair">As it was before.</param>
    /// <param name="isDone">The session has ended.</param>
    public RepairView Advance(RepairView repair, bool isDone) => repair with
    {
        Phase = isDone ? RepairView.DonePhase : HasReceived ? "exchanging" : "comparing",
        Percent = isDone ? 100 : Percent,
        Slots = Slots,
        Received = Entries,
    };

    /// <summary>
    /// What the donor held when it read something for this session. What was read dominates the vector that came with
    /// it, so all of it together dominates the least of these: the first, in whatever order the answers come, unless
    /// the donor has begun anew meanwhile.
    /// </summary>
    public void Bound(VersionVector vector)
    {
        if (Vector is null)
            Vector = vector;
        else if (!vector.CoversCollected(Vector))
            Vector = VersionVector.Min(Vector, vector);
    }

    /// <summary>
    /// Something of the donor's was left out: this keyspace does not dominate what the donor held, and nothing is
    /// claimed.
    /// </summary>
    public void Skip()
    {
        IsPartial = true;
        Bound(VersionVector.Empty);
    }

    /// <summary>
    /// Takes the donor's digests of all partitions, and what is to be compared further: a suspect slot is, in any case.
    /// </summary>
    public void Compare(ReadOnlyMemory<UInt128> partitions, Keyspace keyspace)
    {
        Partitions = partitions;
        for (var i = 0; i < Keyspace.Partitions; i++)
        {
            if (partitions.Span[i] != keyspace.PartitionDigest(i) || keyspace.HasSuspects(i))
                _differing.Enqueue(i);
        }
    }

    /// <summary>
    /// The next partition that differs; those that the stream has evened out meanwhile are passed over.
    /// </summary>
    public bool TryNext(Keyspace keyspace, out int partition)
    {
        while (_differing.TryDequeue(out partition))
        {
            if (Partitions.Span[partition] != keyspace.PartitionDigest(partition) || keyspace.HasSuspects(partition))
                return true;
        }
        return false;
    }
}
