namespace KvStore.Core.Replication.Leader;

/// <content>How far a leader without a term had written when it handed over.</content>
internal sealed partial class Takeover
{
    /// <summary>A peer's own last mutation when it first followed the claim; null if it has not followed.</summary>
    public long? LastOf(IncarnationId peer) => _targets.GetValueOrDefault(peer)?.Applied[peer].Number;
}
