using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Entries;

/// <summary>
/// What the replica holds: the keyspace, and the rules by which an entry enters it. An entry that is older than what
/// was collected does not.
/// </summary>
internal sealed partial class Contents : IDisposable
{
    // 20,000 buckets a second are five milliseconds of it, and a million keys are gone over within a minute.
    private const int ScrubBucketsPerTick = 2_000;

    // A small keyspace is gone over within a tick. Memory does not change by itself so often that ten times a second
    // would find more.
    private const int ScrubPauseTicks = 10;

    // A few milliseconds of a tick. A million members are freed within a second, and a million keys moved within four.
    private const int MembersFreedPerTick = 100_000;

    private readonly ReplicaContext _context;
    private readonly Watermark _watermark;
    private int _scrubPause;

    public Contents(ReplicaContext context, LogQueue log, Watermark watermark)
    {
        _context = context;
        _watermark = watermark;
        Keyspace = new Keyspace(context.HashSeed);
        Expiry = new KeyExpiry(context, log, Keyspace);
        Renewals = new UndecidedRenewals(log, this);
        Unsent = new UnsentEntries(context);
        TombstoneBudget = new TombstoneBudget(context, this);
        Copies = new OpenCopies(context, Keyspace);
    }

    public Keyspace Keyspace { get; }

    public TombstoneBudget TombstoneBudget { get; }

    public KeyExpiry Expiry { get; }

    public UndecidedRenewals Renewals { get; }

    public UnsentEntries Unsent { get; }

    public OpenCopies Copies { get; }

    public Watermark Watermark => _watermark;

    /// <summary>The last entry that <see cref="Apply"/> overwrote with one whose author had not seen it.</summary>
    public DisplacedEntry Displaced { get; } = new();

    /// <summary>The keys that this replica's group owns. Clients' counts and scans leave the others out.</summary>
    public KeyRegion Owned { get; set; } = RangeSet.All;

    /// <summary>Collects the changes of ranges that this replica is sending to another group.</summary>
    public ChangedNames? Changes { get; set; }

    /// <summary>Collects the keys that reads find expired while a draft is open; null at other times.</summary>
    public HashSet<byte[]>? FoundExpired { get; set; }

    /// <summary>Deleted and expired keys that wait to be collected. A missing value waits for a peer instead.</summary>
    public long Tombstones => Keyspace.Count - Keyspace.Live - Keyspace.Missing.Now;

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
    public VersionStamp Absent
    {
        get
        {
            var collected = _watermark.Clock == 0
                ? VersionStamp.None
                : new VersionStamp(_watermark.Clock, new IncarnationId(ulong.MaxValue));
            return collected > Keyspace.FlushVersion ? collected : Keyspace.FlushVersion;
        }
    }

    /// <summary>
    /// Finds the entry of a key that clients see: neither deleted nor expired. A read that finds it expired makes it a
    /// tombstone at once: a clock that is set back afterwards shows no client what another was told to be gone.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry) => TryGet(key, out entry, out _);

    /// <summary>As above, and gives the type of the key. The entry of a collection's key is never returned.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry, out KeyType type)
    {
        if (Keyspace.UsesFieldDeadlines && StorageKey.Parse(key).Collection == KeyType.Hash)
            ExpireFields(key);
        if (!Keyspace.TryRead(key, out entry, out var hasMembers))
        {
            if (hasMembers && Keyspace.UsesFieldDeadlines && ExpireFields(key))
                return TryGet(key, out entry, out type);
            type = hasMembers ? Keyspace.TypeOfCollection(key, _context.NowMs) : KeyType.None;
            if (hasMembers && type == KeyType.None)
                ExpireMembers(key);
            NoteIfExpired(key, type);
            return false;
        }
        type = KeyType.String;
        if (entry.IsLive(_context.NowMs))
            return true;
        type = KeyType.None;
        if (entry.Kind == EntryKind.Value)
            Expiry.ExpireRead(key);
        NoteIfExpired(key, type);
        entry = default;
        return false;
    }

    /// <summary>
    /// Whether an entry is older than what was collected, for a key of which nothing is here: then it was deleted, and
    /// must not come back.
    /// </summary>
    public bool IsCollected(in EntryRecord record) =>
        record.WrittenClock <= _watermark.Clock
            && record.Kind < RecordKind.Flush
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
    /// <param name="isDrafted">True if it will be undone.</param>
    public bool Apply(in EntryRecord record, out VersionStamp previous, bool isDrafted = false)
    {
        previous = VersionStamp.None;
        _context.Clock.Observe(record.WrittenClock);
        if (record.Kind == RecordKind.Receipt)
            return false;
        if (record.Kind == RecordKind.Flush)
        {
            var raised = record.Version > Keyspace.FlushVersion;
            RaiseFlushVersion(record.Version);
            return raised;
        }
        Displaced.Known = record.Replaced;
        var outcome = Keyspace.Apply(record.Key, record.Entry, out previous, out _, Displaced);
        Changes?.Add(record.Key);
        if (outcome == ApplyOutcome.Diverged)
            _context.Counters.Diverged++;
        if (outcome == ApplyOutcome.Restored)
            _context.Counters.RottenEntries++;
        if (Copies.Count > 0 && outcome == ApplyOutcome.Applied && !isDrafted)
            Copies.Add(record);
        return outcome == ApplyOutcome.Applied;
    }

    /// <summary>Takes in what a client writes.</summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">Its entry.</param>
    /// <param name="replaced">The newest version that it takes the place of, as far as anything is left of it.</param>
    /// <param name="stored">The entry as the keyspace has it.</param>
    public ApplyOutcome Write(
        ReadOnlySpan<byte> key, in EntryView entry, out VersionStamp replaced, out EntryView stored)
    {
        Changes?.Add(key);
        var outcome = Keyspace.Apply(key, entry, out replaced, out stored);
        // A deletion that was forgotten here may still be known to the others: of the key, of a member that it covers,
        // or of the key of a member.
        if (replaced < Absent)
            replaced = Absent;
        return outcome;
    }

    /// <summary>Whether clients see a key: a string, a member, or a collection.</summary>
    public bool Exists(ReadOnlySpan<byte> key) => TryGet(key, out _, out var type) || type != KeyType.None;

    /// <summary>Turns the expired members of a collection into tombstones.</summary>
    public void ExpireMembers(ReadOnlySpan<byte> key) => Expiry.NoteFound(Keyspace.ExpireMembers(key, _context.NowMs));

    /// <summary>
    /// The live members of the collection under a key, and the key's type, which may also be a string.
    /// </summary>
    public MemberList Members(ReadOnlySpan<byte> key, out KeyType type)
    {
        if (Keyspace.UsesFieldDeadlines)
            ExpireFields(key);
        var members = Keyspace.Members(key, _context.NowMs, out var mayHaveExpired);
        type = members.Type;
        if (type == KeyType.None)
            TryGet(key, out _, out type);
        if (!mayHaveExpired)
            return members;
        ExpireMembers(key);
        return Keyspace.Members(key, _context.NowMs, out _);
    }

    /// <summary>The string of a key whose type is <see cref="KeyType.Chunks"/>.</summary>
    public StoredString ChunkedString(ReadOnlySpan<byte> key)
    {
        var chunks = Members(key, out _);
        return new(chunks, TryGetOwn(key, out var own) ? own.Value : []);
    }

    /// <summary>Finds a key's own live value, even if members hide it. This does not count as a use.</summary>
    public bool TryGetOwn(ReadOnlySpan<byte> key, out EntryView entry)
    {
        if (!Keyspace.TryGet(key, out entry) || entry.Kind != EntryKind.Value)
            return false;
        var deadlineMs = Keyspace.RuleOf(key).DeadlineOf(entry.Version, entry.ExpiresAtMs);
        entry = new(entry.Version, entry.Kind, deadlineMs, entry.Value);
        return entry.IsLive(_context.NowMs);
    }

    /// <summary>Finds the base of a chunked string; see <see cref="StoredString"/>.</summary>
    public bool TryGetBase(ReadOnlySpan<byte> key, out EntryView entry) =>
        TryGetOwn(key, out entry) && TypeOfCollection(key) == KeyType.Chunks;

    /// <summary>The chunks that would replace the base of a chunked string, by storage key; none without one.</summary>
    public List<(byte[] Name, byte[] Value)> ChunksOfBase(ReadOnlySpan<byte> key)
    {
        if (!TryGetBase(key, out var own))
            return [];
        var count = Chunks.CountFor(own.Value.Length);
        var (name, chunk) = (new byte[Chunks.NameBytes], new byte[Chunks.Bytes]);
        var owner = StorageKey.Parse(key);
        var value = ChunkedString(key);
        var chunks = new List<(byte[] Name, byte[] Value)>(count);
        for (var number = 0; number < count; number++)
        {
            var member = new StorageKey(owner.Database, owner.Key, KeyType.Chunks, Chunks.NameOf(number, name));
            chunks.Add((member.ToArray(), value.ReadChunk(number, chunk).ToArray()));
        }
        return chunks;
    }

    /// <summary>Frees a slice of the memory of deleted collections, and the copies of abandoned backups.</summary>
    public void Reclaim()
    {
        Keyspace.Reclaim(MembersFreedPerTick);
        Unsent.DropAbandoned();
        Copies.CloseAbandoned();
    }

    /// <summary>Whether clients see a collection under a key.</summary>
    public bool IsCollection(ReadOnlySpan<byte> key) => TypeOfCollection(key) != KeyType.None;

    /// <summary>The type of the collection that clients see under a key, if any.</summary>
    public KeyType TypeOfCollection(ReadOnlySpan<byte> key) => Keyspace.TypeOfCollection(key, _context.NowMs);

    /// <summary>As <see cref="Keyspace.TryMeasure"/>.</summary>
    public bool TryMeasure(ReadOnlySpan<byte> key, out KeyUsage usage)
    {
        var isSeen = Keyspace.TryMeasure(key, _context.NowMs, out usage);
        // A key that has expired becomes a tombstone, so that it stays away.
        if (!isSeen)
            Exists(key);
        return isSeen;
    }

    /// <summary>Shows the members of a collection that clients see.</summary>
    public void VisitMembers<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (Keyspace.UsesFieldDeadlines)
            ExpireFields(key);
        if (Keyspace.VisitMembers(key, _context.NowMs, ref visitor) is > 0 and var expired)
            Expiry.NoteFound(expired);
        NoteListed(key);
    }

    public void RaiseFlushVersion(VersionStamp version)
    {
        if (version > Keyspace.FlushVersion)
            Changes?.Lose("the donor was flushed");
        if (Keyspace.RaiseFlushVersion(version) > 0)
            IsSnapshotVoid = true;
    }

    /// <summary>
    /// A record that its key does not lead to: its key has rotted. Looked for only where something is known to have.
    /// </summary>
    public bool IsStray(ReadOnlySpan<byte> key) => Keyspace.SuspectSlots.Count > 0 && !Keyspace.TryGet(key, out _);

    /// <summary>Checks in the background that the digests are of what is really there.</summary>
    public void Scrub()
    {
        if (_scrubPause > 0)
        {
            _scrubPause--;
            return;
        }
        if (Keyspace.Scrub(ScrubBucketsPerTick))
            _scrubPause = ScrubPauseTicks;
        _context.Counters.DigestMismatches = Keyspace.Mismatches;
    }

    public void Clear()
    {
        Keyspace.Clear();
        Expiry.Clear();
        Renewals.Clear();
        Copies.CloseAll();
        IsSnapshotVoid = true;
    }

    public void Dispose() => Keyspace.Dispose();

    private void NoteIfExpired(ReadOnlySpan<byte> name, KeyType type)
    {
        if (FoundExpired is { } found && type == KeyType.None && Keyspace.HasLapsed(name))
            found.Add(IsExpiredField(name) ? name.ToArray() : StorageKey.Parse(name).Owner.ToArray());
    }

    private sealed class OldestClock : IEntryVisitor
    {
        public ulong Clock { get; private set; } = ulong.MaxValue;

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => Clock = Math.Min(Clock, entry.Version.Clock);
    }
}
