using KvStore.Core.Storage;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Replication.Expiry;

/// <summary>Reads the keyspace as clients see it. A read expires the due values that it meets.</summary>
internal sealed class LiveKeys(ReplicaContext context, Keyspace keyspace, KeyExpiry expiry)
{
    /// <summary>Collects the keys that reads find expired while a draft is open; null at other times.</summary>
    public HashSet<byte[]>? FoundExpired { get; set; }

    /// <summary>
    /// Finds the entry of a key that clients see: neither deleted nor expired. A read that finds it expired makes it a
    /// tombstone at once: a clock that is set back afterwards shows no client what another was told to be gone.
    /// </summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry) => TryGet(key, out entry, out _);

    /// <summary>As above, and gives the type of the key. The entry of a collection's key is never returned.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out EntryView entry, out KeyType type)
    {
        if (keyspace.UsesFieldDeadlines && StorageKey.Parse(key).Collection == KeyType.Hash)
            ExpireFields(key);
        if (!keyspace.TryRead(key, out entry, out var hasMembers))
        {
            if (hasMembers && keyspace.UsesFieldDeadlines && ExpireFields(key))
                return TryGet(key, out entry, out type);
            type = hasMembers ? keyspace.TypeOfCollection(key, context.NowMs) : KeyType.None;
            if (hasMembers && type == KeyType.None)
                ExpireMembers(key);
            NoteIfExpired(key, type);
            return false;
        }
        type = KeyType.String;
        if (entry.IsLive(context.NowMs))
            return true;
        type = KeyType.None;
        if (entry.Kind == EntryKind.Value)
            expiry.ExpireRead(key);
        NoteIfExpired(key, type);
        entry = default;
        return false;
    }

    /// <summary>Whether clients see a key: a string, a member, or a collection.</summary>
    public bool Exists(ReadOnlySpan<byte> key) => TryGet(key, out _, out var type) || type != KeyType.None;

    /// <summary>Turns the expired members of a collection into tombstones.</summary>
    public void ExpireMembers(ReadOnlySpan<byte> key) => expiry.NoteFound(keyspace.ExpireMembers(key, context.NowMs));

    /// <summary>
    /// The live members of the collection under a key, and the key's type, which may also be a string.
    /// </summary>
    public MemberList Members(ReadOnlySpan<byte> key, out KeyType type)
    {
        if (keyspace.UsesFieldDeadlines)
            ExpireFields(key);
        var members = keyspace.Members(key, context.NowMs, out var mayHaveExpired);
        type = members.Type;
        if (type == KeyType.None)
            TryGet(key, out _, out type);
        if (!mayHaveExpired)
            return members;
        ExpireMembers(key);
        return keyspace.Members(key, context.NowMs, out _);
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
        if (!keyspace.TryGet(key, out entry) || entry.Kind != EntryKind.Value)
            return false;
        var deadlineMs = keyspace.RuleOf(key).DeadlineOf(entry.Version, entry.ExpiresAtMs);
        entry = new(entry.Version, entry.Kind, deadlineMs, entry.Value);
        return entry.IsLive(context.NowMs);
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

    /// <summary>Whether clients see a collection under a key.</summary>
    public bool IsCollection(ReadOnlySpan<byte> key) => TypeOfCollection(key) != KeyType.None;

    /// <summary>The type of the collection that clients see under a key, if any.</summary>
    public KeyType TypeOfCollection(ReadOnlySpan<byte> key) => keyspace.TypeOfCollection(key, context.NowMs);

    /// <summary>As <see cref="Keyspace.TryMeasure"/>.</summary>
    public bool TryMeasure(ReadOnlySpan<byte> key, out KeyUsage usage)
    {
        var isSeen = keyspace.TryMeasure(key, context.NowMs, out usage);
        // A key that has expired becomes a tombstone, so that it stays away.
        if (!isSeen)
            Exists(key);
        return isSeen;
    }

    /// <summary>Shows the members of a collection that clients see.</summary>
    public void VisitMembers<TVisitor>(ReadOnlySpan<byte> key, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        if (keyspace.UsesFieldDeadlines)
            ExpireFields(key);
        if (keyspace.VisitMembers(key, context.NowMs, ref visitor) is > 0 and var expired)
            expiry.NoteFound(expired);
        NoteListed(key);
    }

    /// <summary>The name under which an entry is copied; see <see cref="ExpiringField"/>.</summary>
    public ReadOnlySpan<byte> JoinedName(ReadOnlySpan<byte> name) =>
        ExpiringField.Join(name, keyspace.ExpiryOfField(name).TimeMs);

    /// <summary>
    /// Expires a slice of the due fields of a key, or of the key of a member, if a read would have to expire more than
    /// that. If it returns true, serve others and call it again before reading the key.
    /// </summary>
    public bool ExpireFieldSlice(ReadOnlySpan<byte> name) =>
        keyspace.HasManyDueFields(name, context.NowMs) && ExpireFields(name, LargeSets.MembersPerStep);

    /// <summary>Expires the one field that a peer's record names; false unless it was due before that write.</summary>
    public bool ExpireReplacedField(in EntryRecord record)
    {
        if (record.Kind >= RecordKind.Flush || StorageKey.Parse(record.Key).Collection != KeyType.Hash)
            return false;
        var deadlineMs = keyspace.ExpiryOfField(record.Key).TimeMs;
        if (deadlineMs == 0 || deadlineMs > Math.Min(context.NowMs, record.Version.UnixMs))
            return false;
        if (keyspace.TryGet(record.Key, out var field) && field.Kind == EntryKind.Value)
            expiry.ExpireRead(record.Key);
        return true;
    }

    /// <summary>Tells the open draft that a client may learn of all members of a key that are absent.</summary>
    public void NoteListed(ReadOnlySpan<byte> key)
    {
        if (FoundExpired is { } found && keyspace.CountExpiredFields(key) > 0)
            found.Add(key.ToArray());
    }

    private bool IsExpiredField(ReadOnlySpan<byte> name) =>
        keyspace.ExpiryOfField(name).TimeMs is not 0 and var deadlineMs && deadlineMs <= context.NowMs;

    private bool ExpireFields(ReadOnlySpan<byte> name, int limit = int.MaxValue)
    {
        var expired = keyspace.ExpireFields(name, context.NowMs, limit);
        if (expired > 0)
            expiry.NoteFound(expired);
        return expired > 0;
    }

    private void NoteIfExpired(ReadOnlySpan<byte> name, KeyType type)
    {
        if (FoundExpired is { } found && type == KeyType.None && keyspace.HasLapsed(name))
            found.Add(IsExpiredField(name) ? name.ToArray() : StorageKey.Parse(name).Owner.ToArray());
    }
}
