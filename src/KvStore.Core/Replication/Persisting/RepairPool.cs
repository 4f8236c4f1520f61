namespace KvStore.Core.Replication.Persisting;

// If too few voters are intact to repair the others, all voters pool what they can read:
// 1. Each keeps the keyspace from before its damage, and merges its own later records (Salvage). A lost log record
//    leaves a gap in the numbers of the mutations. A lost block of a snapshot leaves suspect slots. A voter whose
//    keyspace is not usable loads another's first.
// 2. Each serves its peers, but answers LOADING, and neither leads nor votes. Backfills and sync sessions fill the gaps
//    and restore the slots, as after a partition.
// 3. A voter has everything that is intact anywhere once it has installed the epoch again (Electorate), and has no
//    suspect slot left. Its repair then ends.

/// <summary>A replica's part in a pooled repair.</summary>
public sealed class RepairPool
{
    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly Origins _origins;
    private readonly Electorate _electorate;
    private readonly Rebuild _rebuild;
    private readonly LostBlocks _lost;

    internal RepairPool(
        ReplicaContext context,
        Contents contents,
        Origins origins,
        Electorate electorate,
        Rebuild rebuild,
        LostBlocks lost)
    {
        (_context, _contents, _origins) = (context, contents, origins);
        (_electorate, _rebuild, _lost) = (electorate, rebuild, lost);
    }

    /// <summary>Whether recovery has skipped blocks of the snapshot.</summary>
    public bool HasLostBlocks => !_lost.IsEmpty;

    /// <summary>The number of slots whose keys a peer has yet to supply.</summary>
    public int LostSlots => _context.Stage.Salvage?.LostPosition is null ? 0 : _contents.Keyspace.SuspectSlots.Count;

    /// <summary>True while a pooled repair may still get data from a peer.</summary>
    public bool IsAwaited => _context.Stage.Salvage is { IsPooled: true } pending && !(pending.IsShared && IsWhole);

    private bool IsWhole => LostSlots == 0 && (!_electorate.IsDamaged || _electorate.IsLossAccepted);

    /// <summary>The position of the recovered keyspace, if it is complete and the folder's last; else null.</summary>
    public VersionVector? UsablePosition(FolderSurvey survey)
    {
        ArgumentNullException.ThrowIfNull(survey);
        if (_context.Stage is not { IsComplete: true, Truncation: null })
            return null;
        var isSameReplica = survey.ReplicaId == _context.Identity.ReplicaId
            && survey.Registry.Generation == _context.Registry.Generation;
        return isSameReplica ? _origins.Vector() : null;
    }

    /// <summary>After <see cref="Salvage.Begin"/>, makes the recovered keyspace the basis of the repair.</summary>
    public void KeepOwnKeyspace()
    {
        _context.Stage.WaiveDonor();
        if (!HasLostBlocks)
            return;
        _context.Stage.Salvage!.LostPosition = _lost.Position;
        foreach (var slot in _lost.Slots)
            _contents.Keyspace.Suspect(slot);
    }

    /// <summary>Makes a donor's keyspace the basis instead. One that has lost blocks cannot merely catch up.</summary>
    public void AwaitDonor()
    {
        if (HasLostBlocks && _context.Stage.IsComplete)
            _rebuild.ClearContents();
    }

    /// <summary>Lets the replica serve its peers. Its own records must be merged.</summary>
    public void Share()
    {
        _context.NeedsTick |= !_context.Stage.Salvage!.IsShared;
        _context.Stage.Salvage.IsShared = true;
    }
}
