using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Entries;

/// <summary>
/// What the replica holds: the keyspace, and the rules by which an entry enters it. An entry that is older than what
/// was collected does not.
/// </summary>
/// <remarks>
/// Invariants: the greater version wins, in any order of arrival. An entry whose tombstone was collected stays deleted.
/// </remarks>
internal sealed class Contents : IDisposable
{
    // 20,000 buckets a second are five milliseconds of it, and a million keys are gone over within a minute.
    private const int ScrubBucketsPerTick = 2_000;

    // A small keyspace is gone over within a tick. Memory does not change by itself so often that ten times a second
    // would find more.
    private const int ScrubPauseTicks = 10;

    // A few milliseconds of a tick. A million members are freed within a second, and a million keys moved within four.
    private const int MembersFreedPerTick = 100_000;

    private readonly ReplicaContext _context;
    private int _scrubPause;

    internal Contents(ReplicaContext context)
    {
        _context = context;
        Keyspace = new(context.HashSeed);
        Expiry = new(context, Keyspace);
        Live = Expiry.Live;
        Renewals = new(context.Outbox, Keyspace);
        RenewalHistory = new(context, Keyspace, Live);
        Conflicts = new(context, Keyspace, Displaced);
        Patches = new(context.Outbox, this);
        Patched = new(context, Keyspace);
        Coolable = new(Keyspace);
        TombstoneBudget = new(context, this);
        Capacity = new(context, this);
        LoadLimit = new(context, Keyspace, Capacity);
    }

    public Keyspace Keyspace { get; }

    public TombstoneBudget TombstoneBudget { get; }

    public Capacity Capacity { get; }

    public LoadLimit LoadLimit { get; }

    public KeyExpiry Expiry { get; }

    public UndecidedRenewals Renewals { get; }

    /// <summary>It outlasts <see cref="Clear"/>, because a return needs it after its rebuild.</summary>
    public RenewalHistory RenewalHistory { get; }

    public Patches Patches { get; }

    public PatchedDocuments Patched { get; }

    public CoolableMemory Coolable { get; }

    public LiveKeys Live { get; }

    public ConflictDetector Conflicts { get; }

    /// <summary>The last entry that <see cref="Apply"/> overwrote with one whose author had not seen it.</summary>
    public DisplacedEntry Displaced { get; } = new();

    /// <summary>The keys that this replica's group owns. Clients' counts and scans leave the others out.</summary>
    public KeyRegion Owned { get; set; } = RangeSet.All;

    /// <summary>When the last backdated tombstone of a member was written. Its collection does not show that.</summary>
    public ulong BackdatedClock { get; set; }

    /// <summary>True while this replica sends some of its keys to another group.</summary>
    public bool IsSendingKeys { get; set; }

    /// <summary>Deleted and expired keys that wait to be collected. A missing value waits for a peer instead.</summary>
    public long Tombstones => Keyspace.Tombstones;

    /// <summary>
    /// True when the keyspace was given up since the snapshot began, or all up to a new flush version was dropped:
    /// chunks from now on lack what its claims are about.
    /// </summary>
    public bool IsSnapshotVoid { get; set; }

    /// <summary>
    /// What every write replaces besides what is here: all that was deleted so thoroughly that nothing of it is left.
    /// Without that, a replica that still has the tombstone would take the write for one that did not know of the
    /// deletion.
    /// </summary>
    public VersionStamp AbsentUpTo(ReadOnlySpan<byte> name) => _context.Watermark.Absent(Keyspace.Flushes.Of(name));

    /// <summary>
    /// Whether an entry is older than what was collected, for a key of which nothing is here: then it was deleted, and
    /// must not come back.
    /// </summary>
    public bool IsCollected(in EntryRecord record) =>
        record.WrittenClock <= _context.Watermark.Clock
            && record.Kind is < RecordKind.Flush or RecordKind.Patch
            // A backdated tombstone may have arrived after a newer one was collected.
            && (!Keyspace.TryGet(record.Key, out var entry) || entry.WrittenClock > entry.Version.Clock);

    /// <summary>
    /// Whether a clock read from disk can have been one. What has another is left out, and counted: nothing could ever
    /// replace it, and no peer takes it.
    /// </summary>
    public bool IsPossible(ulong clock)
    {
        if (clock < HybridClock.Limit)
            return true;
        _context.Counters.ImpossibleClocks++;
        return false;
    }

    /// <summary>Takes in an entry; true when it is what its key has now.</summary>
    /// <param name="record">The entry, or a flush version.</param>
    /// <param name="previous">The version that the key had.</param>
    public bool Apply(in EntryRecord record, out VersionStamp previous)
    {
        previous = VersionStamp.None;
        _context.Clock.Observe(record.WrittenClock);
        if (record.Kind == RecordKind.Receipt)
            return false;
        if (record.Kind == RecordKind.Flush)
            return Flush(record.Flush);
        if (record.Kind == RecordKind.Patch)
            return Patches.Apply(record, out previous);
        if (record.IsRun)
        {
            ApplyRun(record, conflicts: null);
            return true;
        }
        if (record.WrittenClock > record.Version.Clock && StorageKey.NamesMember(record.Key))
            BackdatedClock = Math.Max(BackdatedClock, record.WrittenClock);
        Displaced.Known = record.Replaced;
        var outcome = Keyspace.Apply(record.Key, record.Entry, out previous, out _, Displaced);
        if (outcome == ApplyOutcome.Diverged)
            _context.Counters.Diverged++;
        if (outcome == ApplyOutcome.Restored)
            _context.Counters.RottenEntries++;
        return outcome == ApplyOutcome.Applied;
    }

    /// <summary>Takes in the members of a run, with the result of applying each.</summary>
    public void ApplyRun(in EntryRecord record, ConflictDetector? conflicts)
    {
        _context.Clock.Observe(record.Version.Clock);
        var mayBeCollected = record.Version.Clock <= _context.Watermark.Clock;
        var skipped = mayBeCollected ? null : Keyspace.ApplyByPage(record.Run, record.Replaced, out _);
        if (skipped?.HasAnySet() == false)
            return;
        for (var member = record.Run.Read(); member.MoveNext();)
        {
            var single = SingleRecords.Of(member, record);
            if (skipped?[member.Index] == false || IsCollected(single))
                continue;
            if (Apply(single, out var previous))
                conflicts?.CheckWinner(single, previous);
            else
                conflicts?.CheckLoser(single, previous);
        }
    }

    /// <summary>Takes in a client's run, and returns the newest version that it has replaced.</summary>
    public VersionStamp Write(in MemberRun run)
    {
        var skipped = Keyspace.ApplyByPage(run, known: run.Shared.Version, out var newest);
        var hasSkipped = skipped.HasAnySet();
        for (var member = run.Read(); hasSkipped && member.MoveNext();)
        {
            if (skipped[member.Index]
                && Write(member.Key, member.Entry, out var replaced, out _) == ApplyOutcome.Applied
                && replaced > newest)
                newest = replaced;
        }
        return OrAbsent(run.Prefix, newest);
    }

    /// <summary>Takes in what a client writes.</summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">Its entry.</param>
    /// <param name="replaced">The newest version that it takes the place of, as far as anything is left of it.</param>
    /// <param name="stored">The entry as the keyspace has it.</param>
    public ApplyOutcome Write(
        ReadOnlySpan<byte> key, in EntryView entry, out VersionStamp replaced, out EntryView stored)
    {
        var outcome = Keyspace.Apply(key, entry, out replaced, out stored);
        replaced = OrAbsent(key, replaced);
        return outcome;
    }

    /// <summary>
    /// Raises a replaced version to <see cref="AbsentUpTo"/>. A deletion that was forgotten here may still be known to
    /// the others: of the key, of a member that it covers, or of the key of a member.
    /// </summary>
    public VersionStamp OrAbsent(ReadOnlySpan<byte> name, VersionStamp replaced) =>
        AbsentUpTo(name) is var absent && replaced < absent ? absent : replaced;

    /// <summary>Adopts the watermark under which an earlier process or a donor has collected.</summary>
    public void InheritWatermark(VersionVector collected, ulong clock)
    {
        _context.Watermark.Adopt(collected, clock);
        _context.Watermark.PersistedClock = _context.Watermark.Clock;
        Keyspace.Collected.RaiseHorizon(RangeSet.All, clock);
    }

    /// <summary>Frees a slice of the memory of deleted collections, and counts the scrub's pause.</summary>
    public void Tick()
    {
        Keyspace.Reclaim(MembersFreedPerTick);
        _scrubPause = Math.Max(_scrubPause - 1, 0);
    }

    /// <summary>Applies a flush. False if an earlier one has covered it.</summary>
    public bool Flush(FlushBound flush)
    {
        if (Keyspace.Flushes.Covers(flush))
            return false;
        var dropped = Keyspace.Flush(flush);
        IsSnapshotVoid |= dropped > 0 && flush.Database is null;
        return true;
    }

    /// <summary>
    /// A record that its key does not lead to: its key has rotted. Looked for only where something is known to have.
    /// </summary>
    public bool IsStray(ReadOnlySpan<byte> key) => Keyspace.SuspectSlots.Count > 0 && !Keyspace.TryGet(key, out _);

    /// <summary>Checks in the background that the digests are of what is really there.</summary>
    public void Scrub(TickShare share)
    {
        if (_scrubPause > 0)
            return;
        if (Keyspace.Scrub(share.Of(ScrubBucketsPerTick)))
            _scrubPause = ScrubPauseTicks + 1;
        _context.Counters.DigestMismatches = Keyspace.Mismatches;
    }

    public void Clear()
    {
        Keyspace.Clear();
        Expiry.Clear();
        Renewals.Clear();
        Renewals.Bases.Clear();
        IsSnapshotVoid = true;
    }

    public void Dispose() => Keyspace.Dispose();
}
