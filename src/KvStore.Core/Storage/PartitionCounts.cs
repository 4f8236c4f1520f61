using KvStore.Core.Memory;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <summary>
/// How many entries and keys a partition has. A change takes out what it affects (by -1), and adds it again afterwards.
/// A set of pins has bit n for number n, and bit 0 for the unpinned keys.
/// </summary>
internal sealed unsafe class PartitionCounts
{
    private PinTable _pins = PinTable.None;
    private DatabaseCounts[] _pinned = [];

    /// <summary>The keys that clients see, by database.</summary>
    public DatabaseTallies Databases { get; } = new();

    /// <summary>Entries of any kind.</summary>
    public long Entries { get; private set; }

    /// <summary>Those that are the own entries of keys.</summary>
    public long Own { get; private set; }

    /// <summary>Those that are members of large sets.</summary>
    public long Paged { get; private set; }

    /// <summary>Those that are expiry entries.</summary>
    public int Rules { get; private set; }

    /// <summary>Those that are deleted or expired, and spent expiry entries.</summary>
    public long Tombstones { get; private set; }

    /// <summary>The tombstones in large sets.</summary>
    public long PagedTombstones { get; private set; }

    /// <summary>About how many bytes the tombstones take.</summary>
    public long TombstoneBytes { get; private set; }

    /// <summary>The tombstones of kind <see cref="EntryKind.Missing"/>.</summary>
    public long Missing { get; private set; }

    /// <summary>Values with an expiry that has not been found to have passed.</summary>
    public long Expiring { get; private set; }

    /// <summary>The bytes of the values that are only on disk.</summary>
    public long ColdBytes { get; set; }

    /// <summary>Keys that clients see, in all databases.</summary>
    public int Keys { get; private set; }

    /// <summary>Those of them that have an expiry.</summary>
    public int ExpiringKeys { get; private set; }

    /// <summary>Counts the own entry of a key, or an expiry entry.</summary>
    public void AddRecord(Record* record, bool isExpiry, int by)
    {
        Entries += by;
        Own += isExpiry ? 0 : by;
        Rules += isExpiry ? by : 0;
        if (record->Kind == EntryKind.Value)
        {
            Expiring += record->HasExpiry ? by : 0;
            ColdBytes += by * Record.ColdBytes(record);
            return;
        }
        Tombstones += by;
        TombstoneBytes += by * Arena.Capacity(record->OwnSize);
        Missing += record->Kind == EntryKind.Missing ? by : 0;
    }

    /// <summary>Counts members of one kind.</summary>
    public void AddMembers(EntryKind kind, long expiresAtMs, bool arePaged, int by)
    {
        Entries += by;
        Paged += arePaged ? by : 0;
        if (kind == EntryKind.Value)
        {
            Expiring += expiresAtMs != 0 ? by : 0;
            return;
        }
        Tombstones += by;
        TombstoneBytes += by * MemberTally.BytesPerTombstone;
        Missing += kind == EntryKind.Missing ? by : 0;
        PagedTombstones += arePaged ? by : 0;
    }

    public void AddMembers(MemberTally members, bool arePaged, int by)
    {
        var tombstones = by * (members.Count - members.Live);
        Entries += by * members.Count;
        Tombstones += tombstones;
        TombstoneBytes += by * members.TombstoneBytes;
        Expiring += by * members.Expiring;
        Missing += by * members.Missing;
        ColdBytes += by * members.ColdBytes;
        Paged += arePaged ? by * members.Count : 0;
        PagedTombstones += arePaged ? tombstones : 0;
    }

    /// <summary>Counts a key if clients see it, and its expiry entry as a tombstone if that is spent.</summary>
    public void AddKey(in KeyMembers key, int by)
    {
        Tombstones += key.Key->HasHead && Record.Head(key.Key)->IsSpent ? by : 0;
        if (!IsCounted(key, out var isExpiring))
            return;
        ref var database = ref Databases.Open(StorageKey.DatabaseOf(Record.Key(key.Key)));
        Keys += by;
        ExpiringKeys += isExpiring ? by : 0;
        database.Keys += by;
        database.Expiring += isExpiring ? by : 0;
        if (key.Key->Form != RecordForm.Plain && key.First is { Exists: true, Type: KeyTypes.FieldDeadline, Live: > 0 })
            database.WithFieldDeadlines += by;
        if (!_pins.IsEmpty)
            AddPinned(key.Key, by, isExpiring);
    }

    /// <summary>Counts by another table. <see cref="AddPinned(in KeyMembers)"/> must follow for every key.</summary>
    public void UsePins(PinTable pins) => (_pins, _pinned) = (pins, new DatabaseCounts[pins.LastNumber + 1]);

    public void AddPinned(in KeyMembers key)
    {
        if (IsCounted(key, out var isExpiring))
            AddPinned(key.Key, +1, isExpiring);
    }

    /// <summary>What clients see of a database in a set of pins.</summary>
    public DatabaseCounts Of(int database, ulong pins)
    {
        var hasUnpinned = (pins & 1) != 0;
        var all = hasUnpinned ? Databases[database] : default;
        var counts = new DatabaseCounts { Keys = all.Keys, Expiring = all.Expiring };
        for (var at = 0; at < _pins.All.Count; at++)
        {
            var pin = _pins.All[at];
            var by = pin.Database != database ? 0 : (int)((pins >> pin.Number) & 1) - (hasUnpinned ? 1 : 0);
            counts.Keys += by * _pinned[pin.Number].Keys;
            counts.Expiring += by * _pinned[pin.Number].Expiring;
        }
        return counts;
    }

    /// <summary>The keys that clients see in a set of pins, in all databases.</summary>
    public long KeysOf(ulong pins)
    {
        var unpinned = (long)(pins & 1);
        var keys = unpinned * Keys;
        for (var pin = 1; pin < _pinned.Length; pin++)
            keys += ((long)((pins >> pin) & 1) - unpinned) * _pinned[pin].Keys;
        return keys;
    }

    /// <summary>Whether the record of a key is in a set of pins.</summary>
    public bool IsIn(Record* record, ulong pins) => ((pins >> _pins.NumberOf(Record.Key(record))) & 1) != 0;

    public void Clear()
    {
        (Entries, Own, Paged, Rules, Keys, ExpiringKeys) = (0, 0, 0, 0, 0, 0);
        (Tombstones, PagedTombstones, TombstoneBytes, Missing, Expiring, ColdBytes) = (0, 0, 0, 0, 0, 0);
        Databases.Clear();
        Array.Clear(_pinned);
    }

    // Whether clients see a key: one with a value, or with members that have one.
    private static bool IsCounted(in KeyMembers key, out bool isExpiring)
    {
        var isString = !key.Key->IsBare && key.Key->Kind == EntryKind.Value;
        isExpiring = key.Key->HasExpiry;
        if (key.Key->Form == RecordForm.Plain)
            return isString;
        var set = key.WithValues;
        if (set.Exists)
            isExpiring = set.Expiring > 0;
        if (key.Expiry == null || Record.Head(key.Key)->IsSpent)
            return set.Exists || isString;
        // Members stamped after the deadline are a new collection, which the entry does not govern.
        var deadlineMs = Record.ExpiresAtMs(key.Expiry);
        if (!set.Exists || deadlineMs == 0
            || new VersionStamp(set.Sums.Bounds.OldestClock, IncarnationId.None).UnixMs < deadlineMs)
            isExpiring = deadlineMs != 0;
        return set.Exists || isString;
    }

    private void AddPinned(Record* record, int by, bool isExpiring)
    {
        ref var counts = ref _pinned[_pins.NumberOf(Record.Key(record))];
        counts.Keys += by;
        counts.Expiring += isExpiring ? by : 0;
    }
}
