using System.Runtime.CompilerServices;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// Stamps, applies and queues the writes of this replica, each in one step. They go to the log and the peers with the
/// next flush. Keys are storage keys (<see cref="StorageKey"/>).
/// </summary>
public sealed partial class ClientWrites
{
    // What a mutation takes beside its key and value, roughly.
    private const int RecordOverheadBytes = 24;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly PlainCollection _plain;
    private readonly EvictionLevel _level;
    private NewCollection? _created;
    private byte[] _owner = [];
    private byte[] _expiry = [];

    internal ClientWrites(ReplicaContext context, Peers peers, Contents contents, MutationStream stream)
    {
        (_context, _peers, _contents, _stream) = (context, peers, contents, stream);
        _plain = new(contents, this);
        _level = new(context, contents.Capacity.Disk);
        Scope = new(context, contents, stream);
        Account = new(context, contents, stream, Scope);
        Documents = new(context, contents, stream, this);
        Receipts = new(context, stream, Scope);
    }

    /// <summary>Changes parts of JSON documents.</summary>
    public DocumentWrites Documents { get; }

    /// <inheritdoc cref="ReceiptStream"/>
    public ReceiptStream Receipts { get; }

    /// <summary>The flushes that the history has yet to record.</summary>
    public FlushMarkers FlushMarkers { get; } = new();

    /// <summary>Groups the writes into transactions and drafts.</summary>
    public WriteScope Scope { get; }

    /// <inheritdoc cref="MemoryAccount"/>
    public MemoryAccount Account { get; }

    /// <summary>About how many bytes clients have written here, including writes that were undone.</summary>
    public long WrittenBytes { get; internal set; }

    /// <summary>False while writes should wait for the clock reservation to reach the disk.</summary>
    public bool MayStamp => _context.Reservation.MayStamp;

    /// <summary>While true, writes are <see cref="LocalWrites"/>, unless a leader waits for copies of all.</summary>
    public bool AreLocal
    {
        get;
        set => field = value
            && (_stream.CopyWait.Mode != CopyMode.On || _context.Term?.Leader != _context.Identity.Incarnation);
    }

    /// <summary>The clock of the last write that a boundary could drop.</summary>
    public ulong LastOrderedClock => _context.Reservation.LastOrdered;

    /// <summary>Whether the clock reservation allows a write. If not, this extends it.</summary>
    public bool MayStampOrExtend() => _context.Reservation.MayStampOrExtend();

    /// <summary>A version that no node will use again, above every version that this replica has seen.</summary>
    public VersionStamp NextStamp() => Scope.IsDrafting
        ? _context.Reservation.Stamp() with { Incarnation = Scope.DraftOrigin }
        : _context.Reservation.Stamp(AreLocal);

    /// <summary>Writes an entry.</summary>
    /// <param name="key">The storage key.</param>
    /// <param name="value">The value; it may point into the key's current entry.</param>
    /// <param name="expiresAtMs">When it expires, in Unix milliseconds; 0 for never.</param>
    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs = 0) =>
        Write(key, StampValue(key, value, expiresAtMs));

    /// <summary>Deletes a key. False if it is absent; then it writes a tombstone only over an expired key.</summary>
    public bool Delete(ReadOnlySpan<byte> key)
    {
        var exists = _contents.Live.Exists(key);
        // An expired key needs the tombstone too: a renewal that is still in flight would bring it back.
        if (!exists && !_contents.Keyspace.HasLapsed(key))
            return false;
        Erase(key);
        if (StorageKey.NamesMember(key))
            ResetIfEmpty(key, _contents.Keyspace.RuleOf(key));
        if (_contents.Keyspace.UsesFieldDeadlines)
            DropFieldDeadline(key);
        return exists;
    }

    /// <summary>Writes a tombstone even if the key is absent, so that earlier writes in flight lose to it.</summary>
    public void Erase(ReadOnlySpan<byte> key) => Write(key, new EntryView(NextStamp(), EntryKind.Deleted, 0, []));

    /// <summary>
    /// As <see cref="Drop"/>, for a copy of another group's key. The tombstone is backdated to its own clock, which
    /// changes no merge but keeps it out of set-aside backups: restoring it would delete the owner's key.
    /// </summary>
    internal bool DropCopy(ReadOnlySpan<byte> name)
    {
        if (StorageKey.NamesMember(name))
            return Delete(name);
        var exists = _contents.Keyspace.HasManyDueFields(name, _context.NowMs) || _contents.Live.Exists(name);
        if (exists || _contents.Keyspace.HasLapsed(name))
        {
            var version = NextStamp();
            Write(name, EntryView.Backdated(version, version.Clock));
        }
        return exists;
    }

    /// <summary>Deletes a key or member as of a version, and keeps what is newer. False if nothing was older.</summary>
    public bool DeleteOlder(ReadOnlySpan<byte> name, VersionStamp version)
    {
        var newest = _contents.Keyspace.NewestVersion(name);
        if (newest < version)
            return Delete(name);
        if (StorageKey.NamesMember(name) || _contents.Live.TypeOfCollection(name) is KeyType.None or KeyType.Chunks
            || newest.Clock == version.Clock)
            return false;
        var before = _contents.Keyspace.CountMembers(name).Live;
        DeleteAsOf(name, version);
        return _contents.Keyspace.CountMembers(name).Live < before;
    }

    /// <summary>
    /// Deletes a member with a tombstone that ranks right after its version, and so loses to any write of it that has
    /// not arrived yet. The key's version does not rise, so the caller must also write something else to it.
    /// </summary>
    public void DeleteUnlessChanged(ReadOnlySpan<byte> member, VersionStamp seen)
    {
        var written = NextStamp();
        var clock = written with { Clock = seen.Clock } > seen ? seen.Clock : seen.Clock + 1;
        Write(member, EntryView.Backdated(written, clock));
        _contents.BackdatedClock = written.Clock;
    }

    /// <summary>Writes a tombstone that ranks at an earlier version, and so spares everything newer.</summary>
    internal void DeleteAsOf(ReadOnlySpan<byte> name, VersionStamp version)
    {
        _context.Clock.Observe(version.Clock);
        var again = EntryView.Backdated(NextStamp(), version.Clock);
        if (_contents.Write(name, again, out var replaced, out var stored) == ApplyOutcome.Applied)
            Publish(name, stored, replaced);
    }

    /// <summary>Writes tombstones over the keys and fields that the open draft has found expired.</summary>
    internal void ConfirmExpiries()
    {
        var found = _contents.Live.FoundExpired!;
        _contents.Live.FoundExpired = null;
        foreach (var key in found)
        {
            if (!_contents.Live.Exists(key))
                Delete(key);
            else if (!StorageKey.NamesMember(key))
                _contents.Keyspace.ExpiredFields(key, near: [], int.MaxValue).ForEach(field => Erase(field));
        }
    }

    /// <summary>
    /// Changes a key's expiry (0 for none) by writing its expiry entry, and no value. A time in the past
    /// deletes the key. False if the key is absent. If the value must be written again, a payer is charged for that.
    /// </summary>
    public bool SetExpiry(ReadOnlySpan<byte> key, long expiresAtMs, MemoryAccount? payer = null)
    {
        if (expiresAtMs != 0 && expiresAtMs <= _context.NowMs)
            return Delete(key);
        var isString = _contents.Live.TryGet(key, out var entry, out var type);
        if (type == KeyType.None)
            return false;
        var currentMs = isString ? entry.ExpiresAtMs : _contents.Keyspace.ExpiryOfCollection(key);
        // An eviction that is in flight would take the value from under the entry.
        var isAtRisk = currentMs != 0 && expiresAtMs == 0 && MayBeEvictedByPeer;
        var mustRewrite = isAtRisk || _contents.Expiry.Planner.MayBeCollected(key, currentMs);
        if (mustRewrite && _contents.Live.TryMeasure(key, out var rewritten))
            payer?.ChargeWrite(rewritten.Bytes);
        using var rewrite = mustRewrite ? _contents.RenewalHistory.NoteRewrite(key, NextStamp()) : null;
        if (isString && mustRewrite)
        {
            Set(key, entry.Value, expiresAtMs);
            // The copy has the deadline. The expiry entry only shows a return that it may be a copy.
            if (rewrite is null)
                return true;
        }
        else if (mustRewrite)
        {
            RewriteMembers(key, type, expiresAtMs);
        }
        WriteExpiry(
            key,
            isString
                ? new(VersionStamp.None, expiresAtMs, 0, 0)
                : _contents.Expiry.Planner.Renewal(key, expiresAtMs, mustRewrite),
            endsRewrite: rewrite is not null);
        return true;
    }

    /// <summary>Prepares to delete the keys of one database, or with null of all, one by one.</summary>
    public FlushWalk BeginFlush(int? database) => new(_context, _contents, this, database);

    /// <summary>Removes everything, by raising the flush version above every version this replica has seen.</summary>
    public void FlushAll()
    {
        EndMessageBeforeFlush();
        var flush = new FlushBound(NextStamp());
        _contents.Flush(flush);
        Queue(EntryRecord.Of(flush));
    }

    /// <summary>The same for one database. False if its keys must be deleted one by one instead.</summary>
    public bool TryFlush(int database)
    {
        EndMessageBeforeFlush();
        var flush = new FlushBound(NextStamp(), database);
        if (!_contents.Keyspace.TryFlush(flush))
            return false;
        Queue(EntryRecord.Of(flush));
        return true;
    }

    /// <summary>Tells the followers, if this replica leads any, whether a removal in slices is unfinished.</summary>
    public void MarkSlices(bool areUnfinished)
    {
        if (!_context.UsesTerms || !_stream.HasPeers || !_context.Leader.IsClaimOf(_context.Identity.Incarnation))
            return;
        Queue(EntryRecord.OfReceipt(NextStamp(), areUnfinished ? SliceRecord.Unfinished : SliceRecord.Finished));
        HasMarkedUnfinished = areUnfinished;
    }

    /// <summary>What the followers were told last.</summary>
    public bool HasMarkedUnfinished { get; private set; }

    /// <summary>An undo cuts the log between messages, and should keep the writes that came just before.</summary>
    internal void EndMessageBeforeFlush()
    {
        if (!Scope.IsOpen)
            _stream.PublishPending();
    }

    /// <summary>Queues the mutation of an entry that was written here.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal void Publish(ReadOnlySpan<byte> key, in EntryView entry, VersionStamp replaced)
    {
        if (_peers.HasMembers && !Scope.IsDrafting)
            _contents.Conflicts.Remember(key, entry.Version, replaced);
        // What has just been written is not cold.
        var value = entry.Stored.Raw;
        Queue(new EntryRecord((RecordKind)entry.Kind, entry.Version, replaced, entry.ExpiresAtMs, key, value));
    }

    /// <summary>Begins a collection under an unused key; null if its members must be set one by one.</summary>
    public NewCollection? Create(StorageKey key, KeyType type) =>
        // A savepoint's queued mutations are looked up in the keyspace.
        !Scope.IsDrafting && !Scope.MayRollBack && (_created ??= new(_contents, this)).TryBegin(key, type)
            ? _created
            : null;

    /// <summary>Prepares one write to a collection; null unless the key has a plain one of this type.</summary>
    public PlainCollection? OpenPlain(int database, ReadOnlySpan<byte> key, KeyType type) =>
        _plain.TryOpen(database, key, type) ? _plain : null;

    /// <summary>Precedes a value's stamp: the clock right after a key's last write belongs to its eviction.</summary>
    internal void ReserveEvictionClock(long expiresAtMs)
    {
        if (expiresAtMs == 0 && MayBeEvictedByPeer)
            _context.Reservation.Stamp(AreLocal);
    }

    internal static void ThrowUnlessApplied(ApplyOutcome outcome, VersionStamp version)
    {
        if (outcome != ApplyOutcome.Applied)
            throw NotApplied(outcome, version);
    }

    private static CorruptStateException NotApplied(ApplyOutcome outcome, VersionStamp version) =>
        new($"The clock stamped {version}, and the keyspace or its flush version is above it: {outcome}.");

    private EntryView StampValue(scoped ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        ReserveEvictionClock(expiresAtMs);
        var version = StorageKey.IsMarked(key) ? StampMarked(key, ref expiresAtMs) : NextStamp();
        return new(version, EntryKind.Value, expiresAtMs, value);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private VersionStamp StampMarked(ReadOnlySpan<byte> key, ref long expiresAtMs)
    {
        if (!StorageKey.NamesMember(key) || _contents.Keyspace.RuleOf(key) is not { IsOfCollection: true } rule)
            return NextStamp();
        var isReset = ResetIfEmpty(key, rule);
        var version = NextStamp();
        // A deadline of its own would outlast a concurrent PERSIST.
        if (!isReset && rule.Governs(version))
            expiresAtMs = 0;
        return version;
    }

    private bool ResetIfEmpty(ReadOnlySpan<byte> member, in ExpiryRule rule)
    {
        var key = StorageKey.Parse(member).Owner.In(ref _owner);
        if (_contents.Expiry.Planner.Reset(key, rule) is not { } reset)
            return false;
        WriteExpiry(key, reset);
        return true;
    }

    private void RewriteMembers(ReadOnlySpan<byte> key, KeyType type, long expiresAtMs)
    {
        var members = new MemberNames(StorageKey.Parse(key), type);
        _contents.Live.VisitMembers(key, ref members);
        foreach (var member in members.Names)
        {
            if (_contents.Live.TryGet(member, out var entry))
                SetJoined(_contents.Live.JoinedName(member), entry.Value, expiresAtMs);
        }
        // As chunks, because writing the key's own entry would remove the others.
        foreach (var (chunk, value) in _contents.Live.ChunksOfBase(key))
            Set(chunk, value, expiresAtMs);
    }

    private void WriteExpiry(ReadOnlySpan<byte> key, in ExpiryRule rule, bool endsRewrite = false)
    {
        var value = rule.Write(stackalloc byte[ExpiryRule.MaxValueBytes]);
        var name = StorageKey.Parse(key).Expiry.In(ref _expiry);
        WriteDeadline(name, new EntryView(NextStamp(), EntryKind.Value, rule.DeadlineMs, value), endsRewrite);
    }

    private void WriteDeadline(ReadOnlySpan<byte> name, in EntryView entry, bool endsRewrite)
    {
        if (!endsRewrite)
            _contents.RenewalHistory.Note(name, entry.Version);
        ThrowUnlessApplied(_contents.Write(name, entry, out var replaced, out var stored), entry.Version);
        Publish(name, stored, endsRewrite ? EntryRecord.RewriteMark(entry.Version) : replaced);
    }

    private void Write(ReadOnlySpan<byte> key, in EntryView entry)
    {
        ThrowUnlessApplied(_contents.Write(key, entry, out var replaced, out var stored), entry.Version);
        Publish(key, stored, replaced);
    }

    private void Queue(in EntryRecord record)
    {
        WrittenBytes += record.Key.Length + record.Value.Length + RecordOverheadBytes;
        if (record.Kind == RecordKind.Patch
            || (record.Value.Length > Documents.PatchedAboveBytes && DocumentStore.IsDocument(record.Key)))
            _stream.Origins.Pending.HasDocument = true;
        if (Scope.IsOpen)
            Scope.Add(record);
        else
            _stream.Queue(record);
    }

    /// <summary>
    /// The storage keys of a collection's members: they are written one by one, which a walk over them would not
    /// survive.
    /// </summary>
    private readonly ref struct MemberNames(StorageKey owner, KeyType type) : IEntryVisitor
    {
        private readonly StorageKey _owner = owner;

        public List<byte[]> Names { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) =>
            Names.Add(new StorageKey(_owner.Database, _owner.Key, type, key).ToArray());
    }
}
