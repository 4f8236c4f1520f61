using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// What clients write: stamped, applied, numbered and queued in one step, while there is memory for it. What a peer
/// accepted is applied in any case: a replica that refused it would never be equal to the others again.
/// </summary>
internal sealed partial class ClientWrites(
    ReplicaContext context, Peers peers, Contents contents, MutationStream stream, Draft draft)
{
    /// <summary>Writing a larger collection again for older voters would make its round time out.</summary>
    private const long MaxRewrittenBytes = 4 * 1024 * 1024;

    /// <summary>A larger one is still written again this close to its deadline, as an older leader does.</summary>
    private const long NearDeadlineMs = 5_000;

    // Names in memory at a time while a database is flushed.
    private const int KeysPerWalk = 1_000;

    // What a mutation takes beside its key and value, roughly.
    private const int RecordOverheadBytes = 24;

    private NewCollection? _created;
    private byte[] _owner = [];
    private byte[] _expiry = [];

    public long WrittenBytes { get; private set; }

    public bool MayStamp => context.Reservation.MayStamp;

    // A voter of an older build lets values expire under an undecided renewal, so the entry must carry them.
    private bool MayVotersDropValues => draft.IsOpen && context.ActiveProtocol < ProtocolVersion.LastingFaults;

    public bool MayStampOrExtend() => context.Reservation.MayStampOrExtend();

    public VersionStamp NextStamp() =>
        draft.IsOpen ? context.Reservation.Stamp() with { Incarnation = draft.Origin } : context.Reservation.Stamp();

    public void Set(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        // The clock right after a key's last write is reserved for its eviction.
        if (expiresAtMs == 0 && MayBeEvictedByPeer)
            context.Reservation.Stamp();
        if (StorageKey.NamesMember(key) && contents.Keyspace.RuleOf(key) is { IsOfCollection: true } rule)
            SetMember(key, value, expiresAtMs, rule);
        else
            Write(key, new EntryView(NextStamp(), EntryKind.Value, expiresAtMs, value));
    }

    public bool Delete(ReadOnlySpan<byte> key)
    {
        var exists = contents.Live.Exists(key);
        // An expired key needs the tombstone too: a renewal that is still in flight would bring it back.
        if (!exists && !contents.Keyspace.HasLapsed(key))
            return false;
        Erase(key);
        if (StorageKey.NamesMember(key))
            ResetIfEmpty(key, contents.Keyspace.RuleOf(key));
        if (contents.Keyspace.UsesFieldDeadlines)
            DropFieldDeadline(key);
        return exists;
    }

    public void Erase(ReadOnlySpan<byte> key) => Write(key, new EntryView(NextStamp(), EntryKind.Deleted, 0, []));

    /// <summary>
    /// As <see cref="Drop"/>, for a copy of another group's key. The tombstone is backdated to its own clock, which
    /// changes no merge but keeps it out of set-aside backups: restoring it would delete the owner's key.
    /// </summary>
    public bool DropCopy(ReadOnlySpan<byte> name)
    {
        if (StorageKey.NamesMember(name))
            return Delete(name);
        var exists = contents.Keyspace.HasManyDueFields(name, context.NowMs) || contents.Live.Exists(name);
        if (exists || contents.Keyspace.HasLapsed(name))
        {
            var version = NextStamp();
            Write(name, EntryView.Backdated(version, version.Clock));
        }
        return exists;
    }

    /// <summary>Writes a tombstone that ranks at an earlier version, and so spares everything newer.</summary>
    public void DeleteAsOf(ReadOnlySpan<byte> name, VersionStamp version)
    {
        context.Clock.Observe(version.Clock);
        var again = EntryView.Backdated(NextStamp(), version.Clock);
        if (contents.Write(name, again, out var replaced, out var stored) == ApplyOutcome.Applied)
            Publish(name, stored, replaced);
    }

    /// <summary>Writes tombstones over the keys and fields that the open draft has found expired.</summary>
    public void ConfirmExpiries()
    {
        var found = contents.Live.FoundExpired!;
        contents.Live.FoundExpired = null;
        foreach (var key in found)
        {
            if (!contents.Live.Exists(key))
                Delete(key);
            else if (!StorageKey.NamesMember(key))
                contents.Keyspace.ExpiredFields(key, near: [], int.MaxValue).ForEach(field => Erase(field));
        }
    }

    public bool SetExpiry(ReadOnlySpan<byte> key, long expiresAtMs)
    {
        if (expiresAtMs != 0 && expiresAtMs <= context.NowMs)
            return Delete(key);
        var isString = contents.Live.TryGet(key, out var entry, out var type);
        if (type == KeyType.None)
            return false;
        var currentMs = isString ? entry.ExpiresAtMs : contents.Keyspace.ExpiryOfCollection(key);
        var isAtRisk = currentMs != 0 && MayVotersDropValues
            && (isString || currentMs - context.NowMs < NearDeadlineMs
                || (contents.Live.TryMeasure(key, out var usage) && usage.Bytes <= MaxRewrittenBytes));
        // An eviction that is in flight would take the value from under the entry.
        isAtRisk |= currentMs != 0 && expiresAtMs == 0 && MayBeEvictedByPeer;
        var mustRewrite = isAtRisk || contents.Expiry.Planner.MayBeCollected(key, currentMs);
        if (isString && mustRewrite)
        {
            Set(key, entry.Value, expiresAtMs);
            return true;
        }
        if (mustRewrite)
            RewriteMembers(key, type, expiresAtMs);
        WriteExpiry(
            key,
            isString
                ? new(VersionStamp.None, expiresAtMs, 0, 0)
                : contents.Expiry.Planner.Renewal(key, expiresAtMs, mustRewrite));
        return true;
    }

    /// <summary>Deletes all keys of a database, expired ones included, one by one.</summary>
    /// <param name="database">From 0 to 15.</param>
    public void FlushDatabase(int database)
    {
        var cursor = 0UL;
        do
            cursor = DeleteKeys(database, cursor, KeysPerWalk, contents.Owned);
        while (cursor != 0);
    }

    public ulong DeleteKeys(int database, ulong cursor, int budget, KeyRegion region)
    {
        var keys = new KeyNames(database);
        var owned = region.Within(contents.Owned);
        cursor = contents.Keyspace.ScanKeys(cursor, budget, database, Keyspace.Everything, ref keys, owned);
        foreach (var key in keys.Names)
            Drop(key);
        return cursor;
    }

    public void FlushAll()
    {
        var version = NextStamp();
        contents.RaiseFlushVersion(version);
        Queue(new EntryRecord(RecordKind.Flush, version, VersionStamp.None, 0, [], []));
    }

    /// <summary>Queues the mutation of an entry that was written here.</summary>
    public void Publish(ReadOnlySpan<byte> key, in EntryView entry, VersionStamp replaced)
    {
        if (peers.HasMembers && !draft.IsOpen)
            contents.Conflicts.Remember(key, entry.Version, replaced);
        Queue(new EntryRecord((RecordKind)entry.Kind, entry.Version, replaced, entry.ExpiresAtMs, key, entry.Value));
    }

    // Drafts and transactions look their queued mutations up in the keyspace.
    public NewCollection? Create(StorageKey key, KeyType type) =>
        !draft.IsOpen && !stream.MayRollBack && (_created ??= new(contents, this)).TryBegin(key, type)
            ? _created
            : null;

    private void SetMember(ReadOnlySpan<byte> member, ReadOnlySpan<byte> value, long expiresAtMs, in ExpiryRule rule)
    {
        var isReset = ResetIfEmpty(member, rule);
        var version = NextStamp();
        // A deadline of its own would outlast a concurrent PERSIST.
        var ownMs = !isReset && rule.Governs(version) ? 0 : expiresAtMs;
        Write(member, new EntryView(version, EntryKind.Value, ownMs, value));
    }

    private bool ResetIfEmpty(ReadOnlySpan<byte> member, in ExpiryRule rule)
    {
        var key = StorageKey.Parse(member).Owner.In(ref _owner);
        if (contents.Expiry.Planner.Reset(key, rule) is not { } reset)
            return false;
        WriteExpiry(key, reset);
        return true;
    }

    private void RewriteMembers(ReadOnlySpan<byte> key, KeyType type, long expiresAtMs)
    {
        var members = new MemberNames(StorageKey.Parse(key), type);
        contents.Live.VisitMembers(key, ref members);
        foreach (var member in members.Names)
        {
            if (contents.Live.TryGet(member, out var entry))
                SetJoined(contents.Live.JoinedName(member), entry.Value, expiresAtMs);
        }
        // As chunks, because writing the key's own entry would remove the others.
        foreach (var (chunk, value) in contents.Live.ChunksOfBase(key))
            Set(chunk, value, expiresAtMs);
    }

    private void WriteExpiry(ReadOnlySpan<byte> key, in ExpiryRule rule)
    {
        var value = rule.Write(stackalloc byte[ExpiryRule.MaxValueBytes]);
        var name = StorageKey.Parse(key).Expiry.In(ref _expiry);
        Write(name, new EntryView(NextStamp(), EntryKind.Value, rule.DeadlineMs, value));
    }

    private void Write(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var outcome = contents.Write(key, entry, out var replaced, out var stored);
        if (outcome != ApplyOutcome.Applied)
            throw new CorruptStateException(
                $"The clock stamped {entry.Version}, and the keyspace or its flush version is above it: {outcome}.");
        Publish(key, stored, replaced);
    }

    private void Queue(in EntryRecord record)
    {
        WrittenBytes += record.Key.Length + record.Value.Length + RecordOverheadBytes;
        if (draft.IsOpen)
            draft.Add(record);
        else
            stream.Queue(record);
    }

    /// <summary>The storage keys of a database's keys, for the same reason as <see cref="MemberNames"/>.</summary>
    private readonly struct KeyNames(int database) : IKeyVisitor
    {
        public List<byte[]> Names { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, KeyType type) =>
            Names.Add(new StorageKey(database, key).ToArray());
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
