using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Does the first half of a return: it finds the writes that the majority lacks and puts them into
/// <see cref="HeldReturns"/>, so that they survive the rebuild. <see cref="MergePacer"/> does the second half.
/// </summary>
internal sealed class WriteHolder(
    ReplicaContext context,
    Peers peers,
    Contents contents,
    MutationStream stream,
    HeldReturns returns,
    ReturnMajority majority)
{
    /// <inheritdoc cref="Returns.UnreplicatedFlush"/>
    public FlushBound UnreplicatedFlush { get; private set; }

    /// <summary>
    /// True while a return must not write. It writes as much as a client could, so it too must leave room on the disk
    /// for the next snapshot.
    /// </summary>
    public bool AwaitsDiskRoom => contents.Capacity.Disk.Own.HoldsWriters;

    /// <inheritdoc cref="Returns.Prepare"/>
    public bool Prepare(ReplicaRegistry registry)
    {
        var id = context.Identity.ReplicaId;
        if (registry.Find(id) is not { IsForgottenByVote: true })
            return true;
        // There is no other keyspace to merge the writes into.
        if (majority.MembersIn(registry).Count == 0)
            return true;
        if (context.Stage.IsRecovering)
            return false;
        // There is nothing to hold if the keyspace is incomplete, or if its writes are already held.
        if (!context.Stage.IsComplete || returns.Find(id) is not null)
            return true;
        var holders = majority.HoldersIn(registry);
        if (holders.Count == 0)
            return majority.HasLostData(registry);
        return TryHold(Compare(holders, registry));
    }

    /// <inheritdoc cref="Returns.CopyStep"/>
    public void CopyStep()
    {
        if (context.Stage.IsRecovering || returns.Uncopied is not { } held)
            return;
        // The keyspace may still change until the rebuild has given this replica another id.
        if (held.Item.Id == context.Identity.ReplicaId)
            return;
        // A keyspace was loaded in spite of the held writes only if the operator has accepted the loss of their pages.
        if (context.Stage.IsComplete || context.Stage.Source is not null)
            held.Outline = [];
        if (held.Outline is null)
            RecoverOutline(held);
        if (!AwaitsDiskRoom && !context.Stage.IsSettingAside)
            returns.CopyStep(held);
    }

    /// <summary>Sends the writes of a return to a backup instead of merging them.</summary>
    public void SetAside(HeldReturn held, MergeObstacle obstacle)
    {
        // Most obstacles tell the operator to restore the backup. If that is not safe, the reason must not say so.
        var isUncertain = obstacle != MergeObstacle.OtherDatabase && MayUndoDeletion(held);
        returns.SetAside(held, isUncertain ? MergeObstacle.UnknownCutoff : obstacle);
    }

    // Restoring a key that was only renewed would bring it back even if the majority has deleted it.
    private bool MayUndoDeletion(HeldReturn held) =>
        WritesOf(held) is not { } writes
        || new KnownDeadlines(contents.RenewalHistory, new(held.Item)).HasOnlyRenewedValue(writes);

    private Cutoffs Compare(List<Peer> holders, ReplicaRegistry registry)
    {
        stream.PublishPending();
        var own = new OriginProgress();
        own.CoverUpTo(new(stream.Origins.Pending.Last, context.Clock.Last));
        // A committed entry is on a majority, a live origin has its own writes, and dropped writes are not merged.
        var dropped = context.Stage.Truncation is { KeepsLocalWrites: false } old ? old.Origin : IncarnationId.None;
        HashSet<IncarnationId> skipped =
            [peers.Registrations.CommitOrigin, .. holders.Select(static peer => peer.Replica), dropped];
        return new(
            stream.Origins.Others.Append(new(context.Identity.Incarnation, own))
                .Where(origin => !skipped.Contains(origin.Key)),
            holders.Select(static peer => peer.Vector).Aggregate(VersionVector.Max),
            registry,
            stream,
            context.Watermark);
    }

    private bool TryHold(Cutoffs cutoffs)
    {
        try
        {
            Hold(cutoffs);
            return true;
        }
        catch (UnreadableValueException)
        {
            // The rebuild must wait, because it would discard what may be the only copy of that value.
            return false;
        }
    }

    private void Hold(Cutoffs cutoffs)
    {
        var unreplicated = Unreplicated(cutoffs);
        var writes = unreplicated.Find();
        var unseen = contents.Keyspace.Flushes.Without(version => !cutoffs.IsUnseen(version));
        if (unseen.Bounds is [var flush, ..])
            UnreplicatedFlush = flush;
        if (IndexDrops.FlushOf(unseen) != default)
            stream.Definitions.RevokeIndexDrops();
        // The flush of one database must not keep the writes to the others from merging.
        var obstacle = FindObstacle(isFlushed: unseen.OfAll != default, unreplicated.AreExact);
        var id = context.Identity.ReplicaId;
        var item = new ReturnItem(id, Pages: 0, cutoffs.Seen, cutoffs.Own, ReturnPhase.Loading, obstacle);
        returns.Hold(item, writes, unreplicated.OutlineBytes);
    }

    private MergeObstacle FindObstacle(bool isFlushed, bool areCutoffsExact)
    {
        if (isFlushed)
            return MergeObstacle.Flush;
        // In a damaged log, the records after the damage may have deleted some of the writes.
        var isDamaged = context.Stage.Salvage is not null;
        if (isDamaged || !areCutoffsExact)
            return MergeObstacle.UnknownCutoff;
        return MergeObstacle.None;
    }

    // Giving up an outline that is too large is safe only where RecoverOutline can set the keyspace aside instead.
    private UnreplicatedWrites Unreplicated(Cutoffs cutoffs) =>
        new(context, contents, cutoffs) { IsBounded = returns.HasFolder };

    // The outline is missing after a restart, or if it did not fit. If it does not fit now, the keyspace is set aside.
    private void RecoverOutline(HeldReturn held)
    {
        // The log is damaged, and the records after the damage may have merged some of the writes.
        if (context.Stage.Salvage is not null)
            returns.SetAside(held, MergeObstacle.UnknownCutoff);
        var unreplicated = Unreplicated(new(held.Item));
        if (unreplicated.Find() is { } outline)
        {
            (held.Outline, held.OutlineBytes) = (outline, unreplicated.OutlineBytes);
            return;
        }
        held.Outline = [];
        context.Stage.BeginSetAside();
    }

    private IEnumerable<HeldWrite>? WritesOf(HeldReturn held) => held is { IsInKeyspace: true, Outline: null }
        ? Unreplicated(new(held.Item)).Find()
        : held.Writes;
}
