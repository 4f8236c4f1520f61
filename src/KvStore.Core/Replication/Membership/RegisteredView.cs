namespace KvStore.Core.Replication.Membership;

/// <summary>Where a registered replica stands, for people.</summary>
public enum ReplicaState
{
    /// <summary>Its process is in the cluster, and is heard.</summary>
    Live,

    /// <summary>
    /// It may hold data and is not heard: nothing that it has not seen deleted is collected meanwhile.
    /// </summary>
    Away,

    /// <summary>It was given up: when it comes back it discards what it has.</summary>
    Forgotten,
}

/// <summary>A replica that the voters have forgotten.</summary>
/// <param name="Name">Its name.</param>
/// <param name="IsReplaced">Whether its node was back on a new disk by then.</param>
/// <param name="AtMs">When this process learnt of it, in its elapsed time.</param>
public sealed record ForgottenReplica(string Name, bool IsReplaced, long AtMs)
{
    /// <summary>A sentence for the log and the console.</summary>
    public string Text => IsReplaced
        ? $"{Name} came back without its data, and has taken the place of its old replica"
        : $"the voters have forgotten the absent replica {Name}; it loads a peer's data if it returns, and otherwise a "
            + "spare or a new node can take its place";
}

/// <summary>A registered replica as this one sees it, for people.</summary>
/// <param name="Name">Its name.</param>
/// <param name="ReplicaId">The identity of its data.</param>
/// <param name="Incarnation">Its last known process.</param>
/// <param name="State">Whether it is there.</param>
/// <param name="Lag">How many known mutations, of any origin, it had not applied when it was last heard; −1 where it
/// never was.</param>
/// <param name="Synced">The number of this replica's mutations up to which it had synced them; −1 as above.</param>
/// <param name="AwayMs">For how long it has been away; 0 for one that is live.</param>
public sealed record RegisteredView(
    string Name,
    ReplicaId ReplicaId,
    IncarnationId Incarnation,
    ReplicaState State,
    long Lag,
    long Synced,
    long AwayMs)
{
    /// <summary>Whether it votes at the levels above one.</summary>
    public bool Votes { get; init; }
}
