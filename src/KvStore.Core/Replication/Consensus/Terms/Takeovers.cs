namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// What a term needs beyond Paxos when it takes over a stream: enough promises without doubt, and its record.
/// </summary>
internal sealed class Takeovers(
    ReplicaContext context, Peers peers, Origins origins, Electorate electorate, Leadership leadership)
{
    /// <summary>Only a replica that is away keeps an origin open. A status has 10 KB of these at most.</summary>
    private const int MaxBoundaries = 256;

    /// <summary>
    /// True unless this replica has writes beyond a boundary, or beyond the one that it would set. The other replicas
    /// repair their keys from the leader (<see cref="Deposition"/>).
    /// </summary>
    public bool IsWithinBoundaries => !origins.HoldsPartOfTerm()
        && origins.Boundaries.Decided.All(boundary => boundary.Origin != Self && origins.CountBeyond(boundary) == 0);

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Whether a write's majority may have consisted of absent voters, and of those in doubt.</summary>
    public static bool MayLackWrites(Voters voters, int absent, int inDoubt)
    {
        // If a majority has lost power, no voter may have the last writes. It goes on from the longest stream.
        if (absent <= 0 || voters.IsMajority(inDoubt))
            return false;
        return voters.IsMajority(absent + inDoubt);
    }

    /// <summary>Whether the voters that have promised, a majority, have every acknowledged write among them.</summary>
    /// <param name="promises">Their promises.</param>
    /// <param name="recovered">The entry that the claimant must propose again; null for none.</param>
    public bool HaveAllWrites(List<Promise> promises, Mutations? recovered)
    {
        var absent = peers.Registry.VotingNodes - promises.Count;
        var inDoubt = promises.Count(promise => IsInDoubt(promise.Replica) != false);
        if (!MayLackWrites(electorate.Total, absent, inDoubt))
            return true;
        // A leader logs each write before it sends it.
        var last = (recovered is null ? null : TermRecord.Of(recovered)) ?? context.Term;
        return promises.Exists(promise =>
            IsInDoubt(promise.Replica) == false && electorate.Find(promise.Replica)?.VoterId == last?.LeaderVote);
    }

    /// <summary>The record of a term that has committed every earlier entry. Pending mutations are published.</summary>
    public TermRecord RecordOf(Term term, long number) => new(peers.Registry.Generation, number, term.Stamp)
    {
        Epoch = term.Epoch,
        Voters = electorate.Total,
        LeaderVote = electorate.IsVoting ? electorate.Find(Self)?.VoterId ?? ReplicaId.None : ReplicaId.None,
        Start = new(origins.Pending.Last, context.Clock.Last),
        Boundaries = [.. NewBoundary(number, term.Reached).Concat(KeptBoundaries()).Take(MaxBoundaries)],
    };

    private IEnumerable<Boundary> NewBoundary(long number, VersionVector reached)
    {
        if (context.Term is not { Leader: var lost } last || lost == Self || leadership.HasHandedOverFrom(last))
            return [];
        if (IsClosed(lost))
            return [];
        var end = new OriginMark(origins.AppliedOf(lost), origins.Of(lost).Clock);
        CorruptStateException.ThrowUnless(
            end.Number >= reached[lost].Number, "A boundary would cut off a write that a voter has promised with.");
        var inDoubt = electorate.Voters.Count(voter => IsInDoubt(voter.Incarnation) == true);
        return
        [
            new(lost, number, BoundaryPhase.Recorded, end, context.NowMs)
            {
                FollowsPowerCut = electorate.Total.IsMajority(inDoubt),
            },
        ];
    }

    // A forgotten replica may still have writes of a closed origin.
    private IEnumerable<Boundary> KeptBoundaries() => origins.Boundaries.Decided.Where(
        (boundary, age) => age < TermRecord.NewestBoundaries || !IsClosed(boundary.Origin));

    private bool IsClosed(IncarnationId origin) =>
        origins.Find(origin) is { IsClosed: true } || context.Watermark.Collected[origin].IsClosed;

    // Null for a voter that has sent no status.
    private bool? IsInDoubt(IncarnationId voter) =>
        voter == Self ? context.Unsynced.IsInDoubt : peers.Find(voter)?.Status?.IsInDoubt;
}
