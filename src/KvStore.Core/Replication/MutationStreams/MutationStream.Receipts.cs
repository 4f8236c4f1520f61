namespace KvStore.Core.Replication.MutationStreams;

/// <content>Fetches the receipts that the backlog lacks after a sync session or a restart.</content>
internal sealed partial class MutationStream
{
    /// <summary>A replica that has loaded fetches this many of each origin, for the requests in flight.</summary>
    private const int MutationsAfterLoad = 64;

    private IncarnationId _ownReceiptsOf;

    /// <summary>
    /// Fetches the last mutations of this node's previous process, once. The requests that it left unanswered may come
    /// back to this node, and a restart empties the backlog.
    /// </summary>
    public void RequestOwnReceipts(List<Peer> live)
    {
        if ((context.Term?.Leader ?? context.CopyPromise?.Origin) is not { } origin)
            return;
        if (origin == _ownReceiptsOf || !CopyWait.HasBoundaries)
            return;
        var last = origin == context.Identity.Incarnation ? 0 : Origins.AppliedOf(origin);
        if (last == 0 || _backlog.HasEndingAt(origin, last))
            return;
        if (live.Find(peer => peer.Vector[origin].Number >= last) is not { } donor)
            return;
        _ownReceiptsOf = origin;
        Receipts.Begin(origin, Math.Max(1, last - MutationsAfterLoad + 1), last, donor.Replica);
    }

    private void RequestReceipts(VersionVector vector, IncarnationId donor)
    {
        if (!context.Stage.IsServing && !CopyWait.HasBoundaries)
            return;
        foreach (var (origin, mark) in vector)
        {
            var hasReceipts = origin == peers.Registrations.CommitOrigin || (CopyWait.HasBoundaries && !mark.IsClosed);
            var first = Origins.AppliedOf(origin) + 1;
            if (!context.Stage.IsServing)
                first = Math.Max(first, mark.Number - MutationsAfterLoad + 1);
            if (hasReceipts && first <= mark.Number)
                Receipts.Begin(origin, first, mark.Number, donor);
        }
    }
}
