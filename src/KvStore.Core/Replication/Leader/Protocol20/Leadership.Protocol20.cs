namespace KvStore.Core.Replication.Leader;

/// <content>Tells without a term whether a former leader's writes are all here.</content>
public sealed partial class Leadership
{
    private bool HasAllProtocol20WritesOf(IncarnationId leader)
    {
        if (HasBoundary(leader))
            return AppliedOf(leader) >= _origins.Boundaries.LimitOf(leader);
        // It may have handed over just before it failed.
        if (_peers.Find(leader) is not { IsHeard: true, Status: { } status })
            return AppliedOf(leader) >= _election.LastHandedOverBy(leader);
        // One that follows this claim has stopped leading.
        return status.Leader.Names(Self, _election.View.Claim) && AppliedOf(leader) >= status.Applied[leader].Number;
    }
}
