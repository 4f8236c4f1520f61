using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Takes a replica that the voters forgot through its return. It holds the writes that the majority lacks, rebuilds,
/// and merges them before it serves: all of them, or none if versions cannot decide. Until it serves it reports nothing
/// as synced, so no tombstone is collected and a crash may repeat the merge. The head of Merge.cs has the rules.
/// </summary>
/// <remarks>
/// Invariants: writes are held or set aside before their keyspace is emptied. Held writes are merged into a complete
/// keyspace before it serves, and are released only after that, or once they are set aside.
/// </remarks>
public sealed class Returns
{
    /// <summary>A key of up to this size is one write, however low the ceiling is.</summary>
    private const int LeastWholeKeyBytes = 4 * MergeRun.BytesPerSlice;

    /// <summary>An atomic merge is in memory several times, so it may have only this part of the ceiling.</summary>
    private const int AtomicPart = 8;

    /// <summary>An atomic merge is in the keyspace, in a message that grows, and in the log's buffer.</summary>
    private const int AtomicCopies = 4;

    /// <summary>The memory for sorting the held writes by key.</summary>
    private const int RankBytesPerWrite = 64;

    /// <summary>Every status prompts a slice too, and a large group must not multiply the rate.</summary>
    private const long SliceIntervalMs = 50;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly ClientWrites _writes;
    private readonly MergeFloor _floor;
    private MergeRun? _run;
    private long _nextSliceMs;
    private ulong _stampedClock;

    internal Returns(
        ReplicaContext context,
        Peers peers,
        Contents contents,
        MutationStream stream,
        ClientWrites writes,
        ColdTier tier,
        Rebuild rebuild)
    {
        (_context, _peers, _contents, _stream, _writes) = (context, peers, contents, stream, writes);
        Held = new(context, new(context, tier), contents.LoadLimit);
        _floor = new(context, peers, stream.Origins);
        (Rebuild, Uncopied) = (rebuild, new(context, peers, stream));
    }

    /// <summary>
    /// True while the owner must save the keyspace in a synced backup and then call <see cref="CompleteSetAside"/>.
    /// Meanwhile the keyspace does not change and the replica does not load.
    /// </summary>
    public bool MustSetAside => _context.Stage.IsSettingAside;

    /// <summary>True during a rebuild that keeps only the writes which the peers lack.</summary>
    public bool KnowsUnreplicated => Rebuild.IsOnPeers;

    /// <summary>Writes that the owner must save in a synced backup, and then pass to <see cref="Release"/>.</summary>
    public HeldReturn? UnsavedReturn => Held.Unsaved;

    /// <summary>The version of the last FLUSHALL that the majority may lack. It is never repeated.</summary>
    public VersionStamp UnreplicatedFlush { get; private set; }

    /// <summary>The last failed read of the running return, which waits until it succeeds; null for none.</summary>
    public string? ReadFailure => _run?.Failure ?? Held.CopyFailure;

    /// <summary>The bytes of held writes that a snapshot has beside the keyspace.</summary>
    public long HeldBytes => Held.All.Count == 0 ? 0 : Held.All.Sum(static held => held.Bytes);

    /// <summary>True if another snapshot would free only the copy of a return, which would begin again.</summary>
    public bool IsRepeatingCopy => Held.Uncopied is { IsCopyRepeated: true };

    internal HeldReturns Held { get; }

    internal Rebuild Rebuild { get; }

    internal UncopiedWrites Uncopied { get; }

    /// <summary>True while the replica must not found a generation, because its majority may be out of reach.</summary>
    internal bool AwaitsMajority =>
        _context.Stage.HasUnmergedWrites
        && Majority(_peers.Registry) is { Count: > 0 } majority
        && !_peers.All.Any(peer => peer.IsHeard && peer.IsReachable
            && majority.Exists(entry => entry.Name == peer.Name));

    private LoadLimit Memory => _contents.LoadLimit;

    // With a log, held values are on disk, and a restart with more memory can still merge them.
    private bool SetsAsideForMemory => !_context.Settings.Durable && Held.HasFolder;

    // A return writes as much as a client could, so it must leave the next snapshot its space too.
    private bool AwaitsDiskRoom => _contents.Capacity.Disk.Own.HoldsWriters;

    private bool MayLogReturn => Capability.LoggedReturns.IsIn(_context.StoredProtocol.Written.Required);

    private bool IsSliceDue => _context.ElapsedMs >= _nextSliceMs;

    // Further slices would pile up in the buffers of the log or of the peers.
    private bool IsBehind => _stream.Window.IsFull || _peers.Health.Disks.Own.Condition == DiskCondition.Full;

    /// <summary>Reports that the backup which <see cref="MustSetAside"/> asked for is on disk.</summary>
    public void CompleteSetAside() => _context.Stage.EndSetAside();

    /// <summary>Reports that the backup of an <see cref="UnsavedReturn"/> is on disk.</summary>
    public void Release(HeldReturn saved) => Held.Enter(saved, ReturnPhase.Done);

    /// <summary>
    /// Holds the unreplicated writes if a registry says that the voters forgot this replica. False if that registry
    /// must wait, because no status has told yet what the majority has, or because a cold value can't be read.
    /// </summary>
    internal bool Prepare(ReplicaRegistry registry)
    {
        var id = _context.Identity.ReplicaId;
        if (registry.Find(id) is not { IsForgottenByVote: true } || Majority(registry).Count == 0)
            return true;
        if (_context.Stage.IsRecovering)
            return false;
        if (!_context.Stage.IsComplete || Held.Find(id) is not null)
            return true;
        // A silent peer may have been on this replica's side, and may never return.
        var holders = _peers.All
            .Where(peer => peer.Complete && peer.IsHeard && registry.IsCurrent(peer.Replica)).ToList();
        if (holders.Count == 0)
            return Majority(registry).TrueForAll(HasLostData);
        var verdict = Uncopied.Judge();
        var discarded = verdict == UncopiedVerdict.Discard ? Uncopied.Origin : IncarnationId.None;
        return verdict != UncopiedVerdict.Wait && TryHold(Compare(holders, registry, discarded));
    }

    /// <summary>Logs the next values of a large return, once the rebuild has begun and the keyspace is still.</summary>
    internal void CopyStep()
    {
        if (_context.Stage.IsRecovering || Held.Uncopied is not { } held || held.Item.Id == _context.Identity.ReplicaId)
            return;
        // A keyspace was loaded in spite of them only if the operator has accepted the loss of their pages.
        if (_context.Stage.IsComplete || _context.Stage.Source is not null)
            held.Outline = [];
        // The records after the damage may have merged some of them.
        if (held.Outline is null && _context.Stage.Salvage is not null)
            Held.SetAside(held, MergeObstacle.UnknownCutoff);
        if (held.Outline is null)
            FindOutline(held);
        if (!AwaitsDiskRoom && !MustSetAside)
            Held.CopyStep(held);
    }

    /// <summary>Frees memory for a stopped load, and drops the history of renewals that no return can need.</summary>
    internal void Tick()
    {
        if (_context.Stage.HasStoppedLoading && SetsAsideForMemory)
            Abandon(MergeObstacle.Memory);
        var loggedBytes = Held.Unmerged is { Pages.IsCold: true } cold ? cold.Bytes : 0;
        Memory.UnmergedBytes = Math.Max(0, loggedBytes - (_run?.MergedBytes ?? 0));
        if (_context.Stage.IsServing && _contents.RenewalHistory.Notes.Count > 0)
            _contents.RenewalHistory.DropReplicated(ReplicatedClock);
    }

    /// <summary>The keyspace is discarded, with whatever was merged into it.</summary>
    internal void OnRebuild()
    {
        _run = null;
        _floor.Reset();
        foreach (var each in Held.All.ToList())
        {
            if (each.Item.Obstacle != MergeObstacle.None)
                Held.Enter(each, ReturnPhase.Saving);
            else if (each.IsTooLarge)
                SetAside(each, MergeObstacle.Memory);
            else if (each.Item.Phase == ReturnPhase.Merging)
                Held.Enter(each, ReturnPhase.Loading);
        }
    }

    /// <summary>Sets aside all writes that are not merged yet.</summary>
    internal void Abandon(MergeObstacle obstacle)
    {
        _run = null;
        while (Held.Unmerged is { } unmerged)
            SetAside(unmerged, obstacle);
    }

    /// <summary>Merges all, or the next keys. The replica must have caught up, and have its slot map.</summary>
    /// <returns>After the last slice, a registry with the receipts, to be announced; otherwise null.</returns>
    internal ReplicaRegistry? MergeSlice(SlotMap map)
    {
        if (Held.Unmerged is not { } next)
            return null;
        CorruptStateException.ThrowUnless(
            _context.Stage is { IsComplete: true, IsServing: false }, "Held writes were merged outside catching up.");
        if (next.Item.Pages == 0)
        {
            Held.Enter(next, ReturnPhase.Done);
            return null;
        }
        if (AwaitsDiskRoom)
            return null;
        if (!IsSliceDue || !_peers.Registrations.IsRegistered || !_writes.MayStampOrExtend())
            return null;
        _run ??= Start(next, map);
        // The start of a large atomic merge takes the place of a slice.
        if (_run is not { } run || !IsSliceDue)
            return null;
        _nextSliceMs = _context.ElapsedMs + SliceIntervalMs;
        var awaitsReaders = run.HasBegun && IsBehind;
        if (!run.IsOver && !awaitsReaders && Memory.AdmitMerge(MergeRun.BytesPerSlice))
            run.WriteSlice(_stream, _writes.Scope, _context.LongestAtomicBytes);
        _stampedClock = run.Merge.Clock;
        if (!run.IsOver || !Held.TrySetAsidePart(next, run.Merge.Undecided))
            return null;
        _run = null;
        Held.Enter(next, ReturnPhase.Saving);
        var last = new VersionStamp(_stampedClock, _context.Identity.Incarnation);
        return next.Item.Own
            .Select(own => new MergeReceipt(new(own.Value.Clock, own.Key), last, _stream.Origins.Pending.Last))
            .Aggregate(_peers.Registry, static (registry, receipt) => registry.With(receipt.Entry));
    }

    // Every majority that could forget this replica includes a voter that has the origin's writes up to this clock.
    private ulong ReplicatedClock(IncarnationId origin)
    {
        var (voters, registrations) = (_peers.Registry.Current.Where(static e => e.Votes), _peers.Registrations);
        // Under another registry, a voter may have closed the origin without this replica's writes.
        var clocks = voters.Where(voter => voter.ReplicaId != _context.Identity.ReplicaId)
            .Select(voter => registrations.IsAgreed(voter.Incarnation)
                ? registrations.ReportOf(voter.ReplicaId)?.Status.Applied[origin].Clock ?? 0
                : 0)
            .Order().ToList();
        var isDiscarded = origin != _context.Identity.Incarnation && _stream.Origins.Find(origin) is null;
        return clocks.Count == 0 || isDiscarded
            ? OriginMark.ClosedClock
            : Math.Max(_context.Watermark.Clock, clocks[Math.Min(voters.Count() / 2, clocks.Count - 1)]);
    }

    private List<RegisteredReplica> Majority(ReplicaRegistry registry) =>
        [.. registry.Current.Where(entry => entry.Complete && entry.ReplicaId != _context.Identity.ReplicaId)];

    // A committed entry is on a majority, and a live origin has its own writes.
    private Cutoffs Compare(List<Peer> holders, ReplicaRegistry registry, IncarnationId discarded)
    {
        _stream.PublishPending();
        var own = new OriginProgress();
        own.CoverUpTo(new(_stream.Origins.Pending.Last, _context.Clock.Last));
        return new(
            _stream.Origins.Others.Append(new(_context.Identity.Incarnation, own))
                .Where(o => o.Key != _peers.Registrations.CommitOrigin && o.Key != discarded
                    && !holders.Exists(peer => peer.Replica == o.Key)),
            holders.Select(static peer => peer.Vector).Aggregate(VersionVector.Max),
            registry,
            _stream.Backlog,
            _context.Watermark);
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
            // The rebuild would discard what may be its only copy.
            return false;
        }
    }

    private void Hold(Cutoffs cutoffs)
    {
        var unreplicated = Unreplicated(cutoffs);
        var writes = unreplicated.Find();
        var isFlushed = cutoffs.IsUnseen(_contents.Keyspace.FlushVersion);
        if (isFlushed)
        {
            UnreplicatedFlush = _contents.Keyspace.FlushVersion;
            _stream.Definitions.RevokeIndexDrops();
        }
        var obstacle = FindObstacle(isFlushed, unreplicated.AreExact);
        var id = _context.Identity.ReplicaId;
        var item = new ReturnItem(id, Pages: 0, cutoffs.Seen, cutoffs.Own, ReturnPhase.Loading, obstacle);
        Held.Hold(item, writes, unreplicated.OutlineBytes);
    }

    private MergeObstacle FindObstacle(bool isFlushed, bool areCutoffsExact)
    {
        if (!MayLogReturn)
            return MergeObstacle.OldProtocol;
        if (isFlushed)
            return MergeObstacle.Flush;
        // The records after the damage may have deleted some of them.
        var isDamaged = _context.Stage.Salvage is not null;
        return areCutoffsExact && !isDamaged ? MergeObstacle.None : MergeObstacle.UnknownCutoff;
    }

    // Giving up is safe only where FindOutline can set the keyspace aside instead.
    private UnreplicatedWrites Unreplicated(Cutoffs cutoffs) =>
        new(_context, _contents, cutoffs) { IsBounded = Held.HasFolder && MayLogReturn };

    private void FindOutline(HeldReturn held)
    {
        var unreplicated = Unreplicated(new(held.Item));
        if (unreplicated.Find() is { } outline)
        {
            (held.Outline, held.OutlineBytes) = (outline, unreplicated.OutlineBytes);
            return;
        }
        held.Outline = [];
        _context.Stage.BeginSetAside();
    }

    private IEnumerable<HeldWrite>? WritesOf(HeldReturn held) => held is { IsInKeyspace: true, Outline: null }
        ? Unreplicated(new(held.Item)).Find()
        : held.Writes;

    private MergeRun? Start(HeldReturn next, SlotMap map)
    {
        // A log may end between the rebuild and the item that sets these writes aside.
        if (next.Item.Obstacle != MergeObstacle.None)
        {
            Held.Enter(next, ReturnPhase.Saving);
            return null;
        }
        if (_floor.Find(_stampedClock) is not { } floor)
            return null;
        if (next.Item.Phase == ReturnPhase.Loading && next.Writes.Any(write => MayHaveMoved(write, map)))
        {
            SetAside(next, MergeObstacle.MovedSlots);
            return null;
        }
        var rankBytes = (long)next.Pages.Writes.Count() * RankBytesPerWrite;
        if (SetsAsideForMemory && !Memory.Fits(rankBytes + next.Bytes))
        {
            SetAside(next, MergeObstacle.Memory);
            return null;
        }
        if (!Memory.AdmitMerge(rankBytes))
            return null;
        var atomicBytes = Math.Min(
            _contents.Capacity.Memory.LowestBytes is > 0 and var ceiling ? ceiling / AtomicPart : long.MaxValue,
            _context.LongestAtomicBytes);
        var keys = new HeldKeys(next.Pages);
        // The first attempt may have run out of memory.
        var mayBeAtomic = next.Item.Phase != ReturnPhase.Merging && keys.PayloadBytes <= atomicBytes
            && Memory.Fits(AtomicCopies * keys.PayloadBytes);
        Held.Enter(next, ReturnPhase.Merging);
        _contents.Expiry.ExpireRestored();
        var cutoffs = new Cutoffs(next.Item, _peers.Registry, _stream.Origins);
        // The phase must reach the log before the turn that may run out of memory.
        if (mayBeAtomic && keys.PayloadBytes > MergeRun.BytesPerSlice)
        {
            _context.Outbox.Flush();
            _nextSliceMs = _context.ElapsedMs + SliceIntervalMs;
        }
        var merge = new Merge(_context, _contents, _writes, cutoffs, floor);
        return new(merge, keys, mayBeAtomic, wholeKeyBytes: Math.Max(atomicBytes, LeastWholeKeyBytes));
    }

    // The operator is told to restore such a file, which would undo the deletion of a key that was only renewed.
    private void SetAside(HeldReturn held, MergeObstacle obstacle)
    {
        var isUncertain = obstacle != MergeObstacle.OtherDatabase
            && (WritesOf(held) is not { } writes
                || new KnownDeadlines(_contents.RenewalHistory, new(held.Item)).HasOnlyRenewedValue(writes));
        Held.SetAside(held, isUncertain ? MergeObstacle.UnknownCutoff : obstacle);
    }

    private bool MayHaveMoved(in HeldWrite write, SlotMap map) =>
        _contents.Keyspace.Pins.PlaceOf(write.Name.Span) is var place
        && (write.Cause.Clock <= map.Clock || !_contents.Owned.Contains(place) || map.Fenced.Contains(place));

    // Its node is back as another replica, which may be waiting for this one to stop serving.
    private bool HasLostData(RegisteredReplica entry) =>
        _peers.All.Any(other => other.Name == entry.Name && !other.Complete && other.IsHeard);
}
