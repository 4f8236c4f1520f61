using KvStore.Core.Storage;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>Reads keys and deadlines as clients see them. A read expires the due values that it meets.</summary>
public sealed class LiveKeys
{
    private readonly ReplicaContext _context;
    private readonly Keyspace _keyspace;
    private readonly KeyExpiry _expiry;

    internal LiveKeys(ReplicaContext context, Keyspace keyspace, KeyExpiry expiry) =>
        (_context, _keyspace, _expiry) = (context, keyspace, expiry);

    /// <summary>Collects the keys that reads find expired while a draft is open; null at other times.</summary>
    internal HashSet<byte[]>? FoundExpired { get; set; }

    /// <summary>The members of a scratch replica's only key, if they are in a file; otherwise null.</summary>
    public ISpilledMembers? Spilled { get; internal set; }

    /// <inheritdoc cref="Keyspace.UsesManyFieldDeadlines"/>
    public bool UsesManyFieldDeadlines => _keyspace.UsesManyFieldDeadlines;

    /// <inheritdoc cref="Keyspace.Expired"/>
    public (long Keys, long Fields) Expired => _keyspace.Expired;

    /// <inheritdoc cref="Keyspace.HashesWithDeadlines"/>
    public long HashesWithDeadlines(int database) => _keyspace.HashesWithDeadlines(database);

    /// <summary>Whether a key has expired here and is not collected yet, so that a renewal may be in flight.</summary>
    public bool HasExpired(ReadOnlySpan<byte> key) =>
        (!Exists(key) && _keyspace.HasLapsed(key)) || _keyspace.HasMissingFields(key);

    /// <inheritdoc cref="Keyspace.HasLapsed"/>
    public bool HasLapsed(ReadOnlySpan<byte> name) => _keyspace.HasLapsed(name);

    /// <inheritdoc cref="Keyspace.RuleOf"/>
    public ExpiryRule RuleOf(ReadOnlySpan<byte> name) => _keyspace.RuleOf(name);

    /// <inheritdoc cref="NodeClock.StartOf"/>
    public long StartOf(long timeToLive, int unitMs = 1) =>
        _expiry.StartOf(Math.Clamp(timeToLive, 0, int.MaxValue) * unitMs);

    /// <inheritdoc cref="NodeClock.RemainingMs"/>
    public long RemainingMs(long deadlineMs) => _context.Time.RemainingMs(deadlineMs);

    /// <summary>The effective deadline of a string or member, also of one that has expired; 0 for none.</summary>
    public long DeadlineOf(ReadOnlySpan<byte> name) => _keyspace.TryGet(name, out var entry)
        ? RuleOf(name).DeadlineOf(entry.Version, entry.ExpiresAtMs)
        : 0;

    /// <inheritdoc cref="Keyspace.ExpiryOfCollection"/>
    public long ExpiryOfCollection(ReadOnlySpan<byte> key) => _keyspace.ExpiryOfCollection(key);

    /// <summary>The deadline, or 0, that a field's name was given after a version; null if it was given none.</summary>
    public long? FieldDeadlineAfter(ReadOnlySpan<byte> field, VersionStamp version) =>
        HasFieldDeadlines(field) && StorageKey.Parse(field) is { Collection: KeyType.Hash } name
        && _keyspace.TryGet(name.As(KeyTypes.FieldDeadline).ToArray(), out var entry)
        && entry.Version > version
            ? entry.ExpiresAtMs
            : null;

    /// <inheritdoc cref="Keyspace.HasFieldDeadlines"/>
    public bool HasFieldDeadlines(ReadOnlySpan<byte> name) => _keyspace.HasFieldDeadlines(name);

    /// <summary>A field's own deadline in Unix milliseconds, also if it has expired; 0 for none.</summary>
    public long FieldDeadlineOf(ReadOnlySpan<byte> field) => _keyspace.ExpiryOfField(field).TimeMs;

    /// <summary>
    /// Finds the entry of a key that clients see: neither deleted nor expired. A read that finds it expired makes it a
    /// tombstone at once: a clock that is set back afterwards shows no client what another was told to be gone.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry) => TryGet(key, out entry, out _);

    /// <summary>As above, and gives the type of the key. The entry of a collection's key is never returned.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry, out KeyType type)
    {
        if (_keyspace.UsesFieldDeadlines && StorageKey.Parse(key).Collection == KeyType.Hash)
            ExpireFields(key);
        if (!_keyspace.TryRead(key, out entry, out var hasMembers))
        {
            if (hasMembers && _keyspace.UsesFieldDeadlines && ExpireFields(key))
                return TryGet(key, out entry, out type);
            type = hasMembers ? _keyspace.TypeOfCollection(key, _context.NowMs) : KeyType.None;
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
            _expiry.ExpireRead(key);
        NoteIfExpired(key, type);
        entry = default;
        return false;
    }

    /// <summary>Whether clients see a key: a string, a member, or a collection.</summary>
    public bool Exists(ReadOnlySpan<byte> key) => TryGet(key, out _, out var type) || type != KeyType.None;

    /// <summary>Turns the expired members of a collection into tombstones.</summary>
    internal void ExpireMembers(ReadOnlySpan<byte> key) =>
        _expiry.NoteFound(_keyspace.ExpireMembers(key, _context.NowMs));

    /// <summary>
    /// The live members of the collection under a key, and the key's type, which may also be a string.
    /// </summary>
    public MemberList Members(ReadOnlySpan<byte> key, out KeyType type)
    {
        if (_keyspace.UsesFieldDeadlines)
            ExpireFields(key);
        var members = _keyspace.Members(key, _context.NowMs, out var mayHaveExpired);
        type = members.Type;
        if (type == KeyType.None)
            TryGet(key, out _, out type);
        if (Spilled is not null)
            return new(Spilled);
        if (!mayHaveExpired)
            return members;
        ExpireMembers(key);
        return _keyspace.Members(key, _context.NowMs, out _);
    }

    /// <summary>The string of a key whose type is <see cref="KeyType.Chunks"/>.</summary>
    public StoredString ChunkedString(ReadOnlySpan<byte> key)
    {
        var chunks = Members(key, out _);
        return new(chunks, TryGetOwn(key, out var own) ? own : default);
    }

    /// <summary>Finds a key's own live value, even if members hide it. This does not count as a use.</summary>
    public bool TryGetOwn(ReadOnlySpan<byte> key, out EntryView entry)
    {
        if (!_keyspace.TryGet(key, out entry) || entry.Kind != EntryKind.Value)
            return false;
        var deadlineMs = _keyspace.RuleOf(key).DeadlineOf(entry.Version, entry.ExpiresAtMs);
        entry = entry.WithDeadline(deadlineMs);
        return entry.IsLive(_context.NowMs);
    }

    /// <summary>Finds the base of a chunked string; see <see cref="StoredString"/>.</summary>
    public bool TryGetBase(ReadOnlySpan<byte> key, out EntryView entry) =>
        TryGetOwn(key, out entry) && TypeOfCollection(key) == KeyType.Chunks;

    /// <summary>The chunks that would replace the base of a chunked string, by storage key; none without one.</summary>
    internal List<(byte[] Name, byte[] Value)> ChunksOfBase(ReadOnlySpan<byte> key)
    {
        if (!TryGetBase(key, out var own))
            return [];
        var count = Chunks.CountFor(own.Length);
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

    /// <summary>The type of the collection that clients see under a key, if any.</summary>
    public KeyType TypeOfCollection(ReadOnlySpan<byte> key) => _keyspace.TypeOfCollection(key, _context.NowMs);

    /// <inheritdoc cref="Keyspace.SuccessorDueAtMs"/>
    internal long SuccessorDueAtMs(ReadOnlySpan<byte> key) => _keyspace.SuccessorDueAtMs(key, _context.NowMs);

    /// <inheritdoc cref="Keyspace.DeadlineOfSuccessor"/>
    public long? DeadlineOfSuccessor(ReadOnlySpan<byte> key) => _keyspace.DeadlineOfSuccessor(key, _context.NowMs);

    /// <summary>As <see cref="Keyspace.TryMeasure"/>.</summary>
    public bool TryMeasure(ReadOnlySpan<byte> key, out KeyUsage usage)
    {
        var isSeen = _keyspace.TryMeasure(key, _context.NowMs, out usage);
        // A key that has expired becomes a tombstone, so that it stays away.
        if (!isSeen)
            Exists(key);
        return isSeen;
    }

    /// <summary>Shows the members of a collection that clients see.</summary>
    public void VisitMembers<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (_keyspace.UsesFieldDeadlines)
            ExpireFields(key);
        if (_keyspace.VisitMembers(key, _context.NowMs, ref visitor) is > 0 and var expired)
            _expiry.NoteFound(expired);
        NoteListed(key);
    }

    /// <summary>The name under which an entry is copied; see <see cref="ExpiringField"/>.</summary>
    internal ReadOnlySpan<byte> JoinedName(ReadOnlySpan<byte> name) =>
        ExpiringField.Join(name, _keyspace.ExpiryOfField(name).TimeMs);

    /// <summary>
    /// Expires a slice of the due fields of a key, or of the key of a member, if a read would have to expire more than
    /// that. If it returns true, serve others and call it again before reading the key.
    /// </summary>
    public bool ExpireFieldSlice(ReadOnlySpan<byte> name) =>
        _keyspace.HasManyDueFields(name, _context.NowMs) && ExpireFields(name, LargeSets.MembersPerStep);

    /// <summary>Expires the one field that a peer's record names; false unless it was due before that write.</summary>
    internal bool ExpireReplacedField(in EntryRecord record)
    {
        if (record.Kind >= RecordKind.Flush || StorageKey.Parse(record.Key).Collection != KeyType.Hash)
            return false;
        var deadlineMs = _keyspace.ExpiryOfField(record.Key).TimeMs;
        if (deadlineMs == 0 || deadlineMs > Math.Min(_context.NowMs, record.Version.UnixMs))
            return false;
        if (_keyspace.TryGet(record.Key, out var field) && field.Kind == EntryKind.Value)
            _expiry.ExpireRead(record.Key);
        return true;
    }

    /// <summary>Tells the open draft that a client may learn of all members of a key that are absent.</summary>
    internal void NoteListed(ReadOnlySpan<byte> key)
    {
        if (FoundExpired is { } found && _keyspace.CountExpiredFields(key) > 0)
            found.Add(key.ToArray());
    }

    private bool IsExpiredField(ReadOnlySpan<byte> name) =>
        _keyspace.ExpiryOfField(name).TimeMs is not 0 and var deadlineMs && deadlineMs <= _context.NowMs;

    private bool ExpireFields(ReadOnlySpan<byte> name, int limit = int.MaxValue)
    {
        var expired = _keyspace.ExpireFields(name, _context.NowMs, limit);
        if (expired > 0)
            _expiry.NoteFound(expired);
        return expired > 0;
    }

    private void NoteIfExpired(ReadOnlySpan<byte> name, KeyType type)
    {
        if (FoundExpired is { } found && type == KeyType.None && _keyspace.HasLapsed(name))
            found.Add(IsExpiredField(name) ? name.ToArray() : StorageKey.Parse(name).Owner.ToArray());
    }
}
