using KvStore.Core.Storage;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <content>Writes the deadlines of single fields of hashes.</content>
public sealed partial class ClientWrites
{
    // The next slice of confirmations begins near this field, and not again at the tombstones of the earlier ones.
    private byte[] _confirmed = [];

    /// <summary>Gives an existing field a deadline; 0 for none. A time in the past deletes the field.</summary>
    public void SetFieldDeadline(ReadOnlySpan<byte> field, long deadlineMs)
    {
        if (deadlineMs != 0 && deadlineMs <= _context.NowMs)
        {
            Delete(field);
            return;
        }
        // The bound for the whole hash saves two lookups.
        var mayBeDropped = MayBeDropped(new(_contents.Keyspace.EarliestFieldDeadline(field), 0))
            && MayBeDropped(_contents.Keyspace.ExpiryOfField(field));
        using var rewrite = mayBeDropped ? _contents.RenewalHistory.NoteRewrite(field, NextStamp()) : null;
        if (mayBeDropped && _contents.Live.TryGet(field, out var entry))
            Set(field, entry.Value, entry.ExpiresAtMs);
        WriteFieldDeadline(field, deadlineMs, endsRewrite: rewrite is not null);
    }

    /// <summary>Writes an entry whose name may be that of an <see cref="ExpiringField"/>.</summary>
    internal void SetJoined(ReadOnlySpan<byte> joined, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        var name = ExpiringField.Split(joined, out var deadlineMs);
        Set(name, value, expiresAtMs);
        if (deadlineMs != 0)
            WriteFieldDeadline(name, deadlineMs);
    }

    /// <summary>
    /// As <see cref="Delete"/> for a key, in bounded time: a hash with many due fields counts as existing.
    /// </summary>
    internal bool Drop(ReadOnlySpan<byte> key)
    {
        if (!_contents.Keyspace.HasManyDueFields(key, _context.NowMs))
            return Delete(key);
        Erase(key);
        return true;
    }

    /// <summary>
    /// Drafts a slice of the tombstones for a hash, if <see cref="ConfirmExpiries"/> would write more than that. If it
    /// returns true, the command that names the hash should wait for the next round.
    /// </summary>
    /// <param name="key">The storage key.</param>
    /// <param name="isListed">Whether the command counts or lists the fields.</param>
    public bool ConfirmFieldSlice(ReadOnlySpan<byte> key, bool isListed)
    {
        // While slots are sent, the key may be behind the fence.
        if (_contents.IsSendingKeys || _contents.Keyspace.CountExpiredFields(key) <= LargeSets.MembersPerStep)
            return false;
        if (!_contents.Live.Exists(key))
            Erase(key);
        if (!isListed)
            return false;
        var near = StorageKey.Parse(_confirmed).Member;
        foreach (var field in _contents.Keyspace.ExpiredFields(key, near, LargeSets.MembersPerStep))
        {
            Erase(_confirmed = field);
            if (Scope.DraftBytes > _context.Settings.LongestMessageBytes / 2)
                break;
        }
        return true;
    }

    // As for a key: replicas may have dropped the value if this clock was set back.
    private bool MayBeDropped(ExpiryBound expiry) =>
        expiry.TimeMs != 0 && _contents.Expiry.HasReported(expiry.TimeMs, expiry.Clock);

    // The entry of a deleted field governs nothing, but would take memory until its deadline.
    private void DropFieldDeadline(ReadOnlySpan<byte> name)
    {
        if (StorageKey.Parse(name) is { Collection: KeyType.Hash } field
            && _contents.Keyspace.TryGet(field.As(KeyTypes.FieldDeadline).In(ref _expiry), out var entry)
            && entry.Kind == EntryKind.Value)
            WriteFieldDeadline(name, 0);
    }

    private void WriteFieldDeadline(ReadOnlySpan<byte> field, long deadlineMs, bool endsRewrite = false) =>
        WriteDeadline(
            StorageKey.Parse(field).As(KeyTypes.FieldDeadline).In(ref _expiry),
            new EntryView(NextStamp(), deadlineMs == 0 ? EntryKind.Deleted : EntryKind.Value, deadlineMs, []),
            endsRewrite);
}
