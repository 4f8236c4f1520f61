namespace KvStore.Core.Replication.Leader;

// Only Elector changes the role, and it has four steps for that:
//
//   Step       From                        To            When
//   Follow     any                         Following     a peer claims the role, and has no better rival
//   Await      any                         Waiting       the leader is gone or out of reach, or this one hands over
//   Claim      any                         TakingOver    this replica is the candidate, or leads after a pause
//   Activate   TakingOver                  Leading       the peers follow, and their writes are here

/// <summary>A replica's part in the election. Its <see cref="LeaderView"/> encodes it for the peers.</summary>
internal enum Role
{
    /// <summary>It follows nobody. Its view may name the candidate whose claim it expects.</summary>
    Waiting,

    /// <summary>It sends its commands to a peer that claims the role.</summary>
    Following,

    /// <summary>It claims the role, and runs no command until it has caught up (<see cref="Takeover"/>).</summary>
    TakingOver,

    /// <summary>It runs the group's commands.</summary>
    Leading,
}
