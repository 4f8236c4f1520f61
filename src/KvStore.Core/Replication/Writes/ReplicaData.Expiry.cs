using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Writes;

/// <content>The deadlines of keys and fields.</content>
public sealed partial class ReplicaData
{
    /// <inheritdoc cref="Keyspace.UsesManyFieldDeadlines"/>
    public bool UsesManyFieldDeadlines => _contents.Keyspace.UsesManyFieldDeadlines;

    /// <summary>Whether a key has expired here and is not collected yet, so that a renewal may be in flight.</summary>
    public bool HasExpired(ReadOnlySpan<byte> key) =>
        (!_contents.Live.Exists(key) && _contents.Keyspace.HasLapsed(key)) || _contents.Keyspace.HasMissingFields(key);

    /// <inheritdoc cref="Keyspace.RuleOf"/>
    public ExpiryRule RuleOf(ReadOnlySpan<byte> name) => _contents.Keyspace.RuleOf(name);

    /// <inheritdoc cref="NodeClock.StartOf"/>
    public long StartOf(long timeToLive, int unitMs = 1) =>
        _contents.Expiry.StartOf(Math.Clamp(timeToLive, 0, int.MaxValue) * unitMs);

    /// <inheritdoc cref="NodeClock.RemainingMs"/>
    public long RemainingMs(long deadlineMs) => _context.Time.RemainingMs(deadlineMs);

    /// <summary>The effective deadline of a string or member, also of one that has expired; 0 for none.</summary>
    public long DeadlineOf(ReadOnlySpan<byte> name) => _contents.Keyspace.TryGet(name, out var entry)
        ? RuleOf(name).DeadlineOf(entry.Version, entry.ExpiresAtMs)
        : 0;

    /// <inheritdoc cref="Keyspace.ExpiryOfCollection"/>
    public long ExpiryOfCollection(ReadOnlySpan<byte> key) => _contents.Keyspace.ExpiryOfCollection(key);

    /// <summary>The deadline and type of <see cref="Members"/>, for a caller that shows nothing else of them.</summary>
    public long ExpiryOfMembers(ReadOnlySpan<byte> key, out KeyType type) =>
        _contents.Live.Members(key, out type).ExpiresAtMs;

    /// <inheritdoc cref="LiveKeys.ExpireFieldSlice"/>
    public bool ExpireFieldSlice(ReadOnlySpan<byte> name) => _contents.Live.ExpireFieldSlice(name);

    /// <inheritdoc cref="ClientWrites.ConfirmFieldSlice"/>
    public bool ConfirmFieldSlice(ReadOnlySpan<byte> key, bool isListed) => _writes.ConfirmFieldSlice(key, isListed);

    /// <summary>The deadline, or 0, that a field's name was given after a version; null if it was given none.</summary>
    public long? FieldDeadlineAfter(ReadOnlySpan<byte> field, VersionStamp version) =>
        HasFieldDeadlines(field) && StorageKey.Parse(field) is { Collection: KeyType.Hash } name
        && _contents.Keyspace.TryGet(name.As(KeyTypes.FieldDeadline).ToArray(), out var entry)
        && entry.Version > version
            ? entry.ExpiresAtMs
            : null;

    /// <inheritdoc cref="Keyspace.HasFieldDeadlines"/>
    public bool HasFieldDeadlines(ReadOnlySpan<byte> name) => _contents.Keyspace.HasFieldDeadlines(name);

    /// <summary>A field's own deadline in Unix milliseconds, also if it has expired; 0 for none.</summary>
    public long FieldDeadlineOf(ReadOnlySpan<byte> field) => _contents.Keyspace.ExpiryOfField(field).TimeMs;

    /// <inheritdoc cref="ClientWrites.SetFieldDeadline"/>
    public void SetFieldDeadline(ReadOnlySpan<byte> field, long deadlineMs) =>
        _writes.SetFieldDeadline(field, deadlineMs);

    /// <summary>
    /// Changes a key's expiry (0 for none) by writing its expiry entry, and no value. A time in the past
    /// deletes the key. False if the key is absent.
    /// </summary>
    public bool SetExpiry(ReadOnlySpan<byte> key, long expiresAtMs) => _writes.SetExpiry(key, expiresAtMs);
}
