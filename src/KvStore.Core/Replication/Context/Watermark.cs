using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Context;

/// <summary>
/// The claim by which tombstones go: every registered replica has synced <see cref="Collected"/>, and every mutation
/// whose clock is at or below <see cref="Clock"/> is numbered at or below that, or is of an origin that all have
/// closed.
/// </summary>
internal sealed class Watermark(ReplicaContext context)
{
    /// <summary>The origin of a version that stands for everything collected up to its clock.</summary>
    public static IncarnationId CollectedOrigin => new(ulong.MaxValue);

    /// <summary>What every registered replica had synced.</summary>
    public VersionVector Collected { get; private set; } = VersionVector.Empty;

    /// <summary>Tombstones whose version's clock is at or below this are removed.</summary>
    public ulong Clock { get; private set; }

    /// <summary>The clock of the last claim that was given to the log.</summary>
    public ulong PersistedClock { get; set; }

    /// <summary>
    /// While chunks of a snapshot are taken nothing goes above this, the watermark that the snapshot names.
    /// </summary>
    public ulong SnapshotClock { get; set; } = OriginMark.ClosedClock;

    /// <summary>Takes over a claim: of two the greater of each.</summary>
    public void Adopt(VersionVector vector, ulong clock)
    {
        Collected = VersionVector.Max(Collected, vector);
        Clock = Math.Max(Clock, clock);
        // Nothing is written below a watermark that is known, whatever this node's wall clock says.
        context.Clock.Observe(clock);
    }

    /// <summary>What is held no longer counts; what was deleted stays deleted.</summary>
    public void ForgetCollected() => Collected = VersionVector.Empty;

    public void Clear()
    {
        ForgetCollected();
        (Clock, PersistedClock, SnapshotClock) = (0, 0, OriginMark.ClosedClock);
    }

    /// <summary>The version up to which deletions may have left no entry.</summary>
    public VersionStamp Absent(VersionStamp flushVersion)
    {
        var collected = Clock == 0 ? VersionStamp.None : new VersionStamp(Clock, CollectedOrigin);
        return collected > flushVersion ? collected : flushVersion;
    }
}
