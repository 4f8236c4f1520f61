using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Streams;

/// <content>Writes the deadlines of single fields of hashes.</content>
internal sealed partial class ClientWrites
{
    /// <summary>Gives an existing field a deadline; 0 for none. A time in the past deletes the field.</summary>
    public void SetFieldDeadline(ReadOnlySpan<byte> field, long deadlineMs)
    {
        if (deadlineMs != 0 && deadlineMs <= context.NowMs)
        {
            Delete(field);
            return;
        }
        var (currentMs, clock) = contents.Keyspace.ExpiryOfField(field);
        // As for a key: every replica may drop the value before the commit, or has if this clock was set back.
        var mayBeDropped = currentMs != 0
            && ((draft.IsOpen && context.NowMs + CommitMarginMs > currentMs)
                || contents.Expiry.HasReported(currentMs, clock));
        if (mayBeDropped && contents.TryGet(field, out var entry))
            Set(field, entry.Value, entry.ExpiresAtMs);
        WriteFieldDeadline(field, deadlineMs);
    }

    /// <summary>Writes an entry whose name may be that of an <see cref="ExpiringField"/>.</summary>
    public void SetJoined(ReadOnlySpan<byte> joined, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        var name = ExpiringField.Split(joined, out var deadlineMs);
        Set(name, value, expiresAtMs);
        if (deadlineMs != 0)
            WriteFieldDeadline(name, deadlineMs);
    }

    // The entry of a deleted field governs nothing, but would take memory until its deadline.
    private void DropFieldDeadline(ReadOnlySpan<byte> name)
    {
        if (StorageKey.Parse(name) is { Collection: KeyType.Hash } field
            && contents.Keyspace.TryGet(field.As(KeyTypes.FieldDeadline).In(ref _expiry), out var entry)
            && entry.Kind == EntryKind.Value)
            WriteFieldDeadline(name, 0);
    }

    private void WriteFieldDeadline(ReadOnlySpan<byte> field, long deadlineMs) => Write(
        StorageKey.Parse(field).As(KeyTypes.FieldDeadline).In(ref _expiry),
        new EntryView(NextStamp(), deadlineMs == 0 ? EntryKind.Deleted : EntryKind.Value, deadlineMs, []));
}
