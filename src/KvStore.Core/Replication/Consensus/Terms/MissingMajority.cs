namespace KvStore.Core.Replication.Consensus;

/// <summary>Explains why this replica has no leader and cannot expect one.</summary>
internal sealed class MissingMajority(
    ReplicaContext context, Peers peers, Origins origins, Electorate electorate, VoterRoll roll, Leadership leadership)
{
    /// <summary>Null while it has a leader, or an election can succeed.</summary>
    public string? Cause
    {
        get
        {
            if (!context.NeedsMajority || !context.Stage.IsServing || HasLeader)
                return null;
            if (peers.Health.HasLostMajority)
                return DescribeMinority();
            return DescribeDoubt() ?? DescribePartialCopy() ?? DescribeChange();
        }
    }

    /// <inheritdoc cref="Quorum.AwaitsFirstVoters"/>
    public bool IsForming =>
        context.Term is null && peers.Health.All.Any(static node => node is { IsInGroup: true, WasInContact: true });

    private bool HasLeader =>
        leadership.IsLeading || (leadership.Followed is { } leader && peers.Find(leader)!.Leader.IsActive);

    private IEnumerable<RegisteredReplica> Absent =>
        electorate.Voters.Where(voter => !IsInContact(voter)).Concat(peers.Registry.ReservedVotes);

    private static string Names(IEnumerable<RegisteredReplica> voters) =>
        string.Join(", ", voters.Select(static voter => voter.Name).Order(StringComparer.Ordinal));

    private string DescribeMinority()
    {
        var counts = $"this node reaches {electorate.Voters.Count(IsInContact)} of {electorate.Size} voters, "
            + $"and needs {electorate.Total.Majority}";
        return Absent.Any() ? $"{counts} (not reachable: {Names(Absent)})" : $"{counts} (the others have not joined)";
    }

    private string? DescribeDoubt()
    {
        var inDoubt = electorate.Voters.Where(voter => IsInContact(voter) && IsInDoubt(voter)).ToList();
        var absent = Absent.ToList();
        if (inDoubt.Count == 0 || !Takeovers.MayLackWrites(electorate.Total, absent.Count, inDoubt.Count))
            return null;
        return $"{Names(inDoubt)} lost power and may lack acknowledged writes, so the voters wait for {Names(absent)}";
    }

    private string? DescribePartialCopy()
    {
        if (!origins.HoldsPartOfTerm() || peers.All.Any(peer => peers.IsLive(peer) && peer.Leader.IsEligible))
            return null;
        return Absent.Any() ? $"the voters have only a part of the last writes, and wait for {Names(Absent)}" : null;
    }

    // A change begins only while all voters are there, and needs a majority of the earlier ones.
    private string? DescribeChange() => electorate.LacksEarlierVoters(IsInContact) && roll.IsChangePending(electorate)
        ? $"the voters were changing, and wait for {electorate.Absent}"
        : null;

    private bool IsInContact(RegisteredReplica voter) =>
        voter.Incarnation == context.Identity.Incarnation || peers.Health.Of(voter.Incarnation).WasInContact;

    private bool IsInDoubt(RegisteredReplica voter) => voter.Incarnation == context.Identity.Incarnation
        ? context.Unsynced.IsInDoubt
        : peers.Find(voter.Incarnation)?.Status is { IsInDoubt: true };
}
