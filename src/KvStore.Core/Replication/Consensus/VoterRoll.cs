namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Who is given the vote. A change needs majorities of the old and the new voters, and a new voter enlarges the
/// majority; so a change begins only while all are there. Taking a reserved vote enlarges nothing, and needs a
/// majority. Until then a replica that has loaded is a learner: it has all data and accepts every command.
/// </summary>
internal sealed class VoterRoll(ReplicaContext context, Registrations registrations, Peers peers)
{
    private ReplicaRegistry Registry => registrations.Registry;

    // A node that is loading may be about to take its own vote back.
    private IEnumerable<RegisteredReplica> Unclaimed => Registry.ReservedVotes
        .Where(e => !peers.All.Any(peer => peer.Name == e.Name && !peer.Ready && peer.IsHeard));

    private bool AreAllTakingPart => FindAbsent(Registry) is null;

    /// <summary>True while this learner only waits for the voters to know it, and will then take a vote.</summary>
    public bool IsJoining =>
        context.Settings.TakesVote && Registry.Find(context.Identity.ReplicaId) is { VoteChanges: 0 }
        && !Registry.ReservedVotes.Any() && Registry.Current.Where(static e => e.VoteChanges > 0).All(MayBeThere);

    /// <summary>Whether this replica, which has loaded, may become an additional voter.</summary>
    public bool MayTake()
    {
        var self = context.Identity.ReplicaId;
        if (Registry.Find(self) is { VoteChanges: > 0 } || Registry.ReservedVotes.Any())
            return false;
        var others = Registry.Current.Where(e => e.ReplicaId != self).ToList();
        if (others.Exists(static e => e.VoteChanges > 0))
            return context.Settings.TakesVote && AreAllTakingPart;
        // Nobody has the vote: the generation has just begun, or all voters were forgotten.
        if (others.Count == 0)
            return true;
        // If all agree on the registry, the loaded replica with the lowest id becomes the first voter.
        return registrations.AgreedReports() is not null && !others.Exists(e => e.Complete && e.ReplicaId < self);
    }

    /// <summary>A registry in which this learner has a new or a reserved vote; null if it may take none.</summary>
    /// <param name="electorate">Tells who could finish the change.</param>
    public ReplicaRegistry? Take(Electorate electorate)
    {
        if (Registry.Find(context.Identity.ReplicaId) is not { } self)
            return null;
        if (self.VoteChanges > 0)
            return MustVoteAgain(self) ? Registry.With(self with { VoteChanges = self.VoteChanges + 1 }) : null;
        var hasMajority = HasMajority(electorate);
        if (MayTake() || (hasMajority && RefillsGroup(electorate, self)))
            return Registry.With(self with { VoteChanges = 1 });
        var reserved = Unclaimed.MinBy(e => e.Name != self.Name);
        // If its own predecessor still votes, that vote is the one to take.
        if (reserved is null || !context.Settings.TakesVote || HasPredecessor(self))
            return null;
        // Without a majority here, the owner of the vote may have returned to one elsewhere.
        var mayTake = hasMajority || (reserved.Name == self.Name && AreAllTakingPart);
        return mayTake ? Registry.Release([reserved]).With(self with { VoteChanges = 1 }) : null;
    }

    /// <summary>
    /// A registry without a reserved vote that only enlarges the majority; null if there is none. Every majority of an
    /// even number of voters has a majority of the rest, so that vote could never complete one.
    /// </summary>
    public ReplicaRegistry? DropSurplusVote(Electorate electorate)
    {
        var hasSurplus = electorate.Size % 2 == 0 && electorate.Size > context.LeastVoters;
        if (!hasSurplus || !electorate.IsVoting)
            return null;
        // A registered replica with the same name may still take the vote.
        if (Unclaimed.FirstOrDefault() is not { } reserved || Registry.Current.Any(e => e.Name == reserved.Name))
            return null;
        return HasMajority(electorate) && AreAllTakingPart ? Registry.Release([reserved]) : null;
    }

    /// <summary>Gives a replica the vote, or takes it from one, or both in one step.</summary>
    /// <param name="added">The name of the one that is to vote; null for none.</param>
    /// <param name="removed">The name of the one that is not to vote any more; null for none.</param>
    /// <param name="changed">The registry that says so.</param>
    /// <returns>Null when it is done, otherwise why not.</returns>
    public string? Change(string? added, string? removed, out ReplicaRegistry changed)
    {
        changed = Registry.Release(Registry.ReservedVotes);
        foreach (var (name, votes) in ((string?, bool)[])[(added, true), (removed, false)])
        {
            if (name is null)
                continue;
            var named = Registry.Current.Where(e => e.Name == name).ToList();
            if (named.Count == 0)
                return $"No replica is registered as '{name}'.";
            if (named.Find(e => e.Complete && e.Votes != votes) is not { } entry)
                return votes ? $"'{name}' is already a voter, or is still loading." : $"'{name}' is not a voter.";
            changed = changed.With(entry with { VoteChanges = entry.VoteChanges + 1 });
        }
        if (FindAbsent(changed) is { } absent)
            return $"Changing the voters requires all of them to be reachable, and '{absent.Name}' is not: "
                + $"'kv forget {absent.Name}' if it is gone for good.";
        var left = changed.Current.Count(static e => e.Votes);
        if (left == 0)
            return $"'{removed}' is the last voter.";
        if (added is null)
            changed = changed.Shrunk();
        var size = Math.Max(left, changed.Floor.Voters > 0 ? changed.Floor.Voters : context.LeastVoters);
        // Where most were forgotten, those that come step by step are not a majority yet.
        return new Voters(size).IsMajority(left) || left >= Registry.Current.Count(static e => e.Votes)
            ? null
            : $"Only {left} would remain, which is not a majority of {size} (kv.consistency.voters).";
    }

    /// <summary>Whether voters are present, but none of them could install the current epoch so far.</summary>
    public bool IsChangePending(Electorate electorate) =>
        electorate.Voters.Any(CanTakePart) && !electorate.Voters.Any(electorate.HasInstalled);

    /// <summary>
    /// One that votes, or has voted, and serves nobody at the moment, or does not know yet what this replica knows.
    /// </summary>
    private RegisteredReplica? FindAbsent(ReplicaRegistry registry) => registry.Current.FirstOrDefault(
        e => e.VoteChanges > 0 && e.ReplicaId != context.Identity.ReplicaId && !CanTakePart(e));

    // Whether this replica replaces a voter whose vote is gone, without enlarging the majority.
    private bool RefillsGroup(Electorate electorate, RegisteredReplica self)
    {
        if (!electorate.AwaitsVote)
            return false;
        if (Registry.ReservedVotes.Any() || HasPredecessor(self))
            return false;
        // An even number of voters has the same majority as one voter more.
        return Registry.Current.Count(static e => e.Votes) % 2 == 0;
    }

    // Two sides of a partition may each have removed a voter, and left none. The lowest id then takes its vote back.
    private bool MustVoteAgain(RegisteredReplica self)
    {
        if (Registry.Current.Any(static e => e.Votes) || Registry.ReservedVotes.Any())
            return false;
        var former = Registry.Current.Where(static e => e.VoteChanges > 0).ToList();
        return former.Count > 1 && AreAllTakingPart && former.Min(static e => e.ReplicaId) == self.ReplicaId;
    }

    private bool HasMajority(Electorate electorate) => electorate.Total.IsMajority(electorate.Voters.Count(
        e => (e.ReplicaId == context.Identity.ReplicaId || CanTakePart(e)) && electorate.HasInstalled(e)));

    private bool HasPredecessor(RegisteredReplica self) => Registry.Current.Any(e => e.Votes && e.Name == self.Name);

    // A new node may not have heard it yet.
    private bool MayBeThere(RegisteredReplica entry) => peers.AwayMs(entry) < context.Times.TimeoutMs;

    private bool CanTakePart(RegisteredReplica entry) =>
        peers.Find(entry.Incarnation) is { Ready: true, IsReachable: true, IsHeard: true }
        && registrations.IsAgreed(entry.Incarnation);
}
