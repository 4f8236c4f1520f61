using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>Hashes: which fields have a value, when they expire, and which are gone with their key.</content>
internal sealed unsafe partial class Partition
{
    private const int FieldsAsked = 64;

    /// <summary>
    /// The version at or below which fields of a hash are gone: that of its key's own entry, a deletion or a string.
    /// </summary>
    /// <param name="field">The storage key of a field.</param>
    public VersionStamp CoveringVersion(ReadOnlySpan<byte> field)
    {
        var hash = HashOf(field);
        return hash == null || hash->IsBare ? VersionStamp.None : Record.Version(hash, incarnations);
    }

    /// <summary>The latest version of a record and of its fields, tombstones included.</summary>
    public VersionStamp NewestVersion(Record* record)
    {
        var newest = record->IsBare ? VersionStamp.None : Record.Version(record, incarnations);
        var head = record->IsHash ? Record.Links(record).First : null;
        for (var field = head; field != null;)
        {
            if (Record.Version(field, incarnations) is var version && version > newest)
                newest = version;
            var next = Record.Links(field).Next;
            field = next == head ? null : next;
        }
        return newest;
    }

    /// <summary>
    /// Removes the fields of a hash up to the version of what its key was given; the newest of them, None when there
    /// were none.
    /// </summary>
    public VersionStamp DropFields(Record* hash, VersionStamp upTo)
    {
        var newest = VersionStamp.None;
        var last = NewestValue(hash);
        for (var field = Record.Links(hash).First; field != null;)
        {
            var next = field == last ? null : Record.Links(field).Next;
            var version = Record.Version(field, incarnations);
            if (version <= upTo)
            {
                if (version > newest)
                    newest = version;
                Remove(ref LinkTo(field, Hash(Record.Key(field))));
            }
            field = next;
        }
        return newest;
    }

    /// <summary>
    /// Shows the fields of a hash that have a value at a time, in the order in which they came; false when some had
    /// expired.
    /// </summary>
    public bool VisitFields<TVisitor>(Record* hash, long nowMs, ref TVisitor visitor)
        where TVisitor : IEntryVisitor, allows ref struct
    {
        var hasExpired = false;
        var field = OldestValue(hash);
        for (var left = Record.Links(hash).Live; left > 0; left--, field = Record.Links(field).Next)
        {
            var entry = Record.View(field, incarnations);
            if (entry.IsLive(nowMs))
                visitor.Visit(StorageKey.Parse(Record.Key(field)).Field, entry);
            else
                hasExpired = true;
        }
        return !hasExpired;
    }

    /// <summary>True when a key has a field that clients see.</summary>
    public bool HasLiveField(Record* record, long nowMs)
    {
        if (!record->IsHash)
            return false;
        var links = Record.Links(record);
        if (links.Expiring < links.Live || links.Live == 0)
            return links.Live > 0;
        var field = NewestValue(record);
        for (var left = links.Live; left > 0; left--, field = Record.Links(field).Previous)
        {
            if (Record.View(field, incarnations).IsLive(nowMs))
                return true;
        }
        return false;
    }

    /// <summary>
    /// When the last field of a hash expires, in Unix milliseconds; 0 for never. Fields are given one expiry together,
    /// so that only the newest <see cref="FieldsAsked"/> are looked at: others can differ only since two nodes wrote at
    /// the same time.
    /// </summary>
    public long ExpiryOf(Record* hash)
    {
        var links = Record.Links(hash);
        if (links.Expiring < links.Live || links.Live == 0)
            return 0;
        var latest = 0L;
        var field = NewestValue(hash);
        for (var left = Math.Min(links.Live, FieldsAsked); left > 0; left--, field = Record.Links(field).Previous)
            latest = Math.Max(latest, Record.ExpiresAtMs(field));
        return latest;
    }

    /// <summary>Turns the fields of a hash that have expired into tombstones of the same version; how many.</summary>
    public int ExpireFields(Record* hash, long nowMs)
    {
        var expired = 0;
        var field = NewestValue(hash);
        for (var left = Record.Links(hash).Live; left > 0; left--)
        {
            // A tombstone gets another place in the ring.
            var next = Record.Links(field).Previous;
            if (!Record.View(field, incarnations).IsLive(nowMs))
            {
                ExpireRecord(field);
                expired++;
            }
            field = next;
        }
        return expired;
    }

    /// <summary>The field that has had a value for longest; null where none has one.</summary>
    private static Record* OldestValue(Record* hash)
    {
        var links = Record.Links(hash);
        if (links.Live == 0 || links.First->Kind == EntryKind.Value)
            return links.First;
        var field = links.First;
        for (var left = links.Live; left > 0; left--)
            field = Record.Links(field).Previous;
        return field;
    }

    /// <summary>The field that got its value last, if any has one; null for a hash without fields.</summary>
    private static Record* NewestValue(Record* hash)
    {
        var first = Record.Links(hash).First;
        return first == null ? null : Record.Links(first).Previous;
    }
}
