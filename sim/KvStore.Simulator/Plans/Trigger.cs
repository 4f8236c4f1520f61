namespace KvStore.Simulator.Plans;

/// <summary>A state in which a node recovers from an earlier fault. Random faults rarely hit one.</summary>
internal enum RecoveryState
{
    /// <summary>It claims the leadership, and runs no command yet.</summary>
    Takeover,

    /// <summary>It has a part of a donor's keyspace, or repairs the keys of writes that it drops.</summary>
    Load,

    /// <summary>It has loaded, and has yet to merge the writes that only it had.</summary>
    Merge,

    /// <summary>It repairs its damaged folder.</summary>
    Repair,

    /// <summary>It writes a snapshot.</summary>
    Snapshot,

    /// <summary>It is a voter that has not installed the new voters yet.</summary>
    ChangeOfVoters,
}

/// <summary>The machines that a triggered fault hits, in the group of the node that recovers.</summary>
internal enum Victims
{
    Itself,
    OnePeer,
    AllPeers,
    WholeGroup,
}

/// <summary>Has a fault wait until a node is in a state.</summary>
/// <param name="State">The state.</param>
/// <param name="Victims">Whom the fault then hits.</param>
/// <param name="DelayMs">The time from then until the fault.</param>
internal sealed record Trigger(RecoveryState State, Victims Victims, int DelayMs)
{
    /// <summary>The fault is dropped if no node enters the state within this time.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(20);
}
