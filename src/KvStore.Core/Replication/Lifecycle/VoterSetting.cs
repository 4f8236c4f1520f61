namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Stores <c>kv.consistency.voters</c> as the database's <see cref="VoterFloor"/>. Afterwards a setting moves the floor
/// only towards the real number of voters, so it never stops commits, and different settings come to rest.
/// </summary>
internal sealed class VoterSetting(ReplicaContext context, Peers peers, Tail tail, Rebuild rebuild, Groups groups)
{
    // A seed counts until it has shown itself in another group. A replication factor gives the group's size instead.
    private int ForeignSeeds =>
        context.Settings is { SeededVoters: > 1, Group.ReplicationFactor: 0 } ? groups.Directory.ForeignSeeds.Count : 0;

    private int OwnSeeds => Math.Max(1, (context.Settings.SeededVoters ?? 0) - ForeignSeeds);

    private bool IsNewDatabase
    {
        get
        {
            var founder = new IncarnationId(peers.Registry.Generation);
            if (founder == context.Identity.Incarnation)
                return true;
            if (tail.Committed != 0)
                return false;
            return !rebuild.WasWritten || peers.Find(founder) is not null;
        }
    }

    private bool ServesAsVoter =>
        context.Stage.IsServing && peers.Registry.FindCurrent(context.Identity.Incarnation) is { Votes: true };

    /// <summary>Returns a registry with another floor; null if it stays.</summary>
    public ReplicaRegistry? Apply()
    {
        var (registry, settings) = (peers.Registry, context.Settings);
        var (floor, version) = registry.Floor;
        if (floor == 0)
            context.OwnSeeds = IsNewDatabase ? OwnSeeds : 0;
        if (!ServesAsVoter)
            return null;
        if (floor == 0)
            return registry.WithFloor(new VoterFloor(context.LeastVoters, Version: 1));
        var isAuto = settings is { LeastVoters: 1, SeededVoters: not null };
        if (isAuto && ForeignSeeds == 0)
            return null;
        var wanted = isAuto ? Math.Min(OwnSeeds, floor) : settings.LeastVoters;
        var voters = registry.VotingNodes;
        var next = Math.Clamp(wanted, Math.Min(floor, voters), Math.Max(floor, voters));
        return next == floor ? null : registry.WithFloor(new VoterFloor(next, version + 1));
    }
}
