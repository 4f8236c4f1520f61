namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Keeps a voter from taking late writes of the previous leader while a claimant decides where they end. They could not
/// be committed, and the voter would have to stop serving to drop them. Safety does not depend on this.
/// </summary>
internal sealed class Fence(ReplicaContext context, Origins origins, Tail tail, Leadership leadership)
{
    /// <summary>Follows the promise and the proposed records.</summary>
    /// <param name="waiting">The question that this voter has yet to answer; null for none.</param>
    /// <param name="promises">The promises that it has collected as a claimant; null for none.</param>
    public void Update(Accept? waiting, IEnumerable<Promise>? promises)
    {
        var newest = waiting?.Term > tail.Promised ? waiting.Term : tail.Promised;
        if (context.Term is not { } record || (newest <= record.Term && promises is null))
        {
            origins.Boundaries.Expect(limit: null);
            return;
        }
        Proposal?[] known = [tail.Proposal, waiting?.Entry is { } entry ? new(waiting.Term, entry) : null];
        var proposal = known.Concat(promises?.Select(static promise => promise.Tail) ?? [])
            .Where(one => one?.Entry.First > record.Number).MaxBy(static one => (one!.Entry.First, one.Term));
        if (proposal is not null && TermRecord.Of(proposal.Entry) is { } proposed)
            Expect(proposed.NewBoundary, isIdle: waiting is null && promises is null && context.Stage.IsServing);
        else if (leadership.IsClaiming || newest.Incarnation == record.Leader || !context.Stage.IsServing)
            origins.Boundaries.Expect(limit: null);
        else
            Hold(record.Leader, waiting);
    }

    // Any later claimant may commit a stored record, and then needs a replica within its boundary to repair the others.
    // A session may cross that boundary only if this replica cannot vote or serve without it.
    private void Expect(Boundary? boundary, bool isIdle) => origins.Boundaries.Expect(
        boundary is null ? null : new(boundary.Origin, boundary.End.Number, IsEnd: true) { BindsSessions = isIdle });

    // It takes only what the claimant has.
    private void Hold(IncarnationId leader, Accept? waiting)
    {
        var number = Math.Max(origins.AppliedOf(leader), waiting?.Position[leader].Number ?? 0);
        origins.Boundaries.Expect(new(leader, number, IsEnd: false));
    }
}
