using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Takes a replica that the voters forgot through its return. It holds the writes that the majority lacks, rebuilds,
/// and merges them before it serves: all of them, or none if versions cannot decide. Until it serves it reports nothing
/// as synced, so no tombstone is collected and a crash may repeat the merge. The head of Merge.cs has the rules.
/// </summary>
/// <remarks>
/// Invariants: writes are held or set aside before their keyspace is emptied. Held writes are merged into a complete
/// keyspace before it serves, and are released only after that, or once they are set aside. <see cref="WriteHolder"/>
/// holds them, and <see cref="MergePacer"/> merges them.
/// </remarks>
public sealed class Returns
{
    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly IndexDrops _drops;
    private readonly ReturnMajority _majority;
    private readonly WriteHolder _holder;
    private readonly MergePacer _pacer;

    internal Returns(
        ReplicaContext context,
        Peers peers,
        Contents contents,
        MutationStream stream,
        ClientWrites writes,
        ColdTier tier,
        Rebuild rebuild)
    {
        (_context, _contents, _drops) = (context, contents, stream.Definitions.Drops);
        Held = new(context, new(context, tier), contents.LoadLimit);
        Rebuild = rebuild;
        _majority = new(context, peers, stream.Origins);
        _holder = new(context, peers, contents, stream, Held, _majority);
        var floor = new MergeFloor(context, peers, stream.Origins, _majority);
        _pacer = new(context, peers, contents, stream, writes, Held, _holder, floor);
    }

    /// <summary>
    /// True while the owner must save the keyspace in a synced backup and then call <see cref="CompleteSetAside"/>.
    /// Meanwhile the keyspace does not change and the replica does not load.
    /// </summary>
    public bool MustSetAside => _context.Stage.IsSettingAside;

    /// <summary>Names that backup if it precedes a truncation, which keeps the replica's id; otherwise null.</summary>
    public ulong? SurplusId =>
        _context.Stage.Truncation is { } one ? ByteHash.Mix(one.Origin.Value, one.End.Clock) : null;

    /// <summary>True during a rebuild that keeps only the writes which the peers lack.</summary>
    public bool KnowsUnreplicated => Rebuild.IsOnPeers;

    /// <summary>Writes that the owner must save in a synced backup, and then pass to <see cref="Release"/>.</summary>
    public HeldReturn? UnsavedReturn => Held.Unsaved;

    /// <summary>The version of the last FLUSHALL that the majority may lack. It is never repeated.</summary>
    public FlushBound UnreplicatedFlush => _holder.UnreplicatedFlush;

    /// <summary>The last failed read of the running return, which waits until it succeeds; null for none.</summary>
    public string? ReadFailure => _pacer.Failure ?? Held.CopyFailure;

    /// <summary>The bytes of held writes that a snapshot has beside the keyspace.</summary>
    public long HeldBytes => Held.All.Count == 0 ? 0 : Held.All.Sum(static held => held.Bytes);

    /// <summary>True if another snapshot would free only the copy of a return, which would begin again.</summary>
    public bool IsRepeatingCopy => Held.Uncopied is { IsCopyRepeated: true };

    internal HeldReturns Held { get; }

    internal Rebuild Rebuild { get; }

    /// <summary>True while the replica must not found a generation, because its majority may be out of reach.</summary>
    internal bool AwaitsMajority => _context.Stage.HasUnmergedWrites && _majority.IsOutOfReach;

    /// <summary>Reports that the backup which <see cref="MustSetAside"/> asked for is on disk.</summary>
    public void CompleteSetAside() => _context.Stage.EndSetAside();

    /// <summary>Reports that the backup of an <see cref="UnsavedReturn"/> is on disk.</summary>
    public void Release(HeldReturn saved) => Held.Enter(saved, ReturnPhase.Done);

    /// <summary>
    /// Holds the unreplicated writes if a registry says that the voters forgot this replica. False if that registry
    /// must wait, because no status has told yet what the majority has, or because a cold value can't be read.
    /// </summary>
    internal bool Prepare(ReplicaRegistry registry) => _holder.Prepare(registry);

    /// <summary>Logs the next values of a large return, once the rebuild has begun and the keyspace is still.</summary>
    internal void CopyStep() => _holder.CopyStep();

    /// <summary>Frees memory for a stopped load, and drops the history of renewals that no return can need.</summary>
    internal void Tick()
    {
        if (_context.Stage.HasStoppedLoading && Held.SetsAsideForMemory)
            Abandon(MergeObstacle.Memory);
        var loggedBytes = Held.Unmerged is { Pages.IsCold: true } cold ? cold.Bytes : 0;
        _contents.LoadLimit.UnmergedBytes = Math.Max(0, loggedBytes - _pacer.MergedBytes);
        _drops.IsFlushRevocable =
            _context.Stage.IsRecovering || _majority.MayLack(IndexDrops.FlushOf(_contents.Keyspace.Flushes));
        if (_context.Stage.IsServing && _contents.RenewalHistory.Notes.Count > 0)
            _contents.RenewalHistory.DropReplicated(_majority.ReplicatedClock);
    }

    /// <summary>The keyspace is discarded, with whatever was merged into it.</summary>
    internal void OnRebuild()
    {
        _pacer.Reset();
        foreach (var each in Held.All.ToList())
        {
            if (each.Item.Obstacle != MergeObstacle.None)
                Held.Enter(each, ReturnPhase.Saving);
            else if (each.IsTooLarge)
                _holder.SetAside(each, MergeObstacle.Memory);
            else if (each.Item.Phase == ReturnPhase.Merging)
                Held.Enter(each, ReturnPhase.Loading);
        }
    }

    /// <summary>Sets aside all writes that are not merged yet.</summary>
    internal void Abandon(MergeObstacle obstacle)
    {
        _pacer.Stop();
        while (Held.Unmerged is { } unmerged)
            _holder.SetAside(unmerged, obstacle);
    }

    /// <summary>Merges all, or the next keys. The replica must have caught up, and have its slot map.</summary>
    /// <returns>After the last slice, a registry with the receipts, to be announced; otherwise null.</returns>
    internal ReplicaRegistry? MergeSlice(SlotMap map) => _pacer.MergeSlice(map);
}
