using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Lifecycle;

/// <summary>Changes the registry by an operator's command, or to take a vote or drop a former process.</summary>
internal sealed class RegistryChanges(ReplicaContext context, Peers peers, VoterRoll voters, Registrar registrar)
{
    /// <inheritdoc cref="Administration.Forget"/>
    public string? Forget(string name)
    {
        var named = peers.Registry.Current.Where(e => e.Name == name).ToList();
        var away = named.FindAll(IsAway);
        // The voters may be faster than the operator's script.
        var isDone = peers.Registry.Entries.Any(e => e.Name == name && e.IsForgottenByVote);
        if (away.Count == 0 && !isDone)
        {
            return named.Count == 0
                ? $"No replica is registered as '{name}'."
                : $"'{name}' is a live member of the cluster: only a replica that is away can be forgotten.";
        }
        var registry = Without(away).Release(peers.Registry.ReservedVotes.Where(e => e.Name == name));
        // A node that runs on another folder is being replaced, not removed.
        var isRemoved = away.Count == named.Count && registry.EverVoted.Any(e => e.Name == name);
        registrar.Announce(isRemoved ? registry.Shrunk() : registry);
        return null;
    }

    /// <summary>Forgets replicas that an operator has decided against.</summary>
    public void Forget(List<RegisteredReplica> replicas) => registrar.Announce(Without(replicas));

    /// <summary>Takes the vote for this replica if it can now, or drops a reserved one that is of no use.</summary>
    public void TakeVote(Electorate electorate, ReservedVote own)
    {
        if (!context.Stage.IsServing || !peers.Registrations.IsRegistered)
            return;
        if (FindChangeOfVotes(electorate, own) is { } registry)
            registrar.Announce(registry);
    }

    /// <summary>Forgets earlier processes of this node that had no data folder, because their data is gone.</summary>
    public void ForgetPredecessors()
    {
        if (!context.Stage.IsServing || peers.Duplicate is not null)
            return;
        var name = ByteWriter.CutToShort(context.Identity.Name);
        var former = peers.Registry.Current.Where(e => !e.Durable && e.Name == name).Where(IsAway);
        foreach (var entry in former.ToList())
        {
            // By then, another live node with this name would have been found.
            if (peers.AwayMs(entry) >= context.Times.TimeoutMs)
                registrar.Announce(peers.Registry.Forget(entry.ReplicaId));
        }
    }

    private ReplicaRegistry? FindChangeOfVotes(Electorate electorate, ReservedVote own)
    {
        if (own.TryResume(!electorate.IsVoting && voters.IsChangePending(electorate)) is { } resumed)
            return resumed;
        if (!own.AwaitsSync && voters.Take(electorate) is { } taken)
            return taken;
        return voters.DropSurplusVote(electorate);
    }

    private ReplicaRegistry Without(List<RegisteredReplica> replicas) => replicas.Aggregate(
        // The voters that an operator leaves must be able to go on by themselves.
        peers.Registry.Release(replicas.Exists(static e => e.Votes) ? peers.Registry.ReservedVotes : []),
        static (registry, entry) => registry.Forget(entry.ReplicaId));

    private bool IsAway(RegisteredReplica entry) => peers.StateOf(entry) == ReplicaState.Away;
}
