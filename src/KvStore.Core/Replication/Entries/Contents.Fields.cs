using KvStore.Core.Storage;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Replication.Entries;

/// <content>Expires single fields of hashes before they are read.</content>
internal sealed partial class Contents
{
    /// <summary>The name under which an entry is copied; see <see cref="ExpiringField"/>.</summary>
    public ReadOnlySpan<byte> JoinedName(ReadOnlySpan<byte> name) =>
        ExpiringField.Join(name, Keyspace.ExpiryOfField(name).TimeMs);

    /// <summary>
    /// Expires a slice of the due fields of a key, or of the key of a member, if a read would have to expire more than
    /// that. If it returns true, serve others and call it again before reading the key.
    /// </summary>
    public bool ExpireFieldSlice(ReadOnlySpan<byte> name) =>
        Keyspace.HasManyDueFields(name, _context.NowMs) && ExpireFields(name, LargeSets.MembersPerStep);

    /// <summary>Expires the one field that a peer's record names; false unless it was due before that write.</summary>
    public bool ExpireReplacedField(in EntryRecord record)
    {
        if (record.Kind >= RecordKind.Flush || StorageKey.Parse(record.Key).Collection != KeyType.Hash)
            return false;
        var deadlineMs = Keyspace.ExpiryOfField(record.Key).TimeMs;
        if (deadlineMs == 0 || deadlineMs > Math.Min(_context.NowMs, record.Version.UnixMs))
            return false;
        if (Keyspace.TryGet(record.Key, out var field) && field.Kind == EntryKind.Value)
            Expiry.ExpireRead(record.Key);
        return true;
    }

    /// <summary>Tells the open draft that a client may learn of all members of a key that are absent.</summary>
    public void NoteListed(ReadOnlySpan<byte> key)
    {
        if (FoundExpired is { } found && Keyspace.CountExpiredFields(key) > 0)
            found.Add(key.ToArray());
    }

    private bool IsExpiredField(ReadOnlySpan<byte> name) =>
        Keyspace.ExpiryOfField(name).TimeMs is not 0 and var deadlineMs && deadlineMs <= _context.NowMs;

    private bool ExpireFields(ReadOnlySpan<byte> name, int limit = int.MaxValue)
    {
        var expired = Keyspace.ExpireFields(name, _context.NowMs, limit);
        if (expired > 0)
            Expiry.NoteFound(expired);
        return expired > 0;
    }
}
