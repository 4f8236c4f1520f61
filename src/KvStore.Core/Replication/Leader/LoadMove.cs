namespace KvStore.Core.Replication.Leader;

/// <summary>A handover to the follower whose clients caused nearly all of the leader's work.</summary>
/// <param name="Successor">That follower's name.</param>
/// <param name="Percent">Its share of the load.</param>
public sealed record LoadMove(string Successor, int Percent);
