namespace KvStore.Simulator.Plans;

/// <summary>The phase after a plan's random faults in which only a majority is healed, and no operator acts.</summary>
internal sealed record LivenessPlan
{
    /// <summary>The cluster forms without faults, and must have all its voters by then.</summary>
    public static readonly TimeSpan Forming = TimeSpan.FromSeconds(15);

    /// <summary>The time from the healing to the verdict.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>The faults. Machines without one are the healthy majority.</summary>
    public required IReadOnlyList<LastingFault> Faults { get; init; }

    /// <summary>True if each group's leader at the healing takes the place of a sick machine.</summary>
    public bool TargetsLeader { get; init; }

    /// <summary>The length of the keys that the probes set and delete. Long ones make tombstones costly.</summary>
    public int KeyBytes { get; init; }
}
