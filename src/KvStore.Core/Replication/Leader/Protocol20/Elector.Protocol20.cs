namespace KvStore.Core.Replication.Leader;

// At protocol 20 the election needs no majority, so each side of a partition has a leader, and only the higher levels
// get a term (Quorum).

/// <content>How far a leader without a term had written when it handed over.</content>
internal sealed partial class Elector
{
    /// <inheritdoc cref="Takeover.LastOf"/>
    public long? LastHandedOverBy(IncarnationId peer) => _takeover.LastOf(peer);
}
