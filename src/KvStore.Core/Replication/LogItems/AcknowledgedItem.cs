namespace KvStore.Core.Replication.LogItems;

/// <summary>
/// The state that a forgotten voter must have again before it votes. It is logged before the voter discards its data,
/// and is void after a <see cref="VoterItem"/>.
/// </summary>
/// <param name="Id">The identity that was forgotten.</param>
/// <param name="Position">The mutations that it had acknowledged.</param>
/// <param name="NeedsValues">No majority without it is known to have the values of committed renewals.</param>
/// <param name="Tail">Its undecided entry, if that has no writes. Any other is part of the position.</param>
public sealed record AcknowledgedItem(ReplicaId Id, VersionVector Position, bool NeedsValues, Proposal? Tail) : LogItem;
