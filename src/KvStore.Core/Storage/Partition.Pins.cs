namespace KvStore.Core.Storage;

/// <content>The keys of each pin. A set of pins has bit n for number n, and bit 0 for the unpinned keys.</content>
internal sealed unsafe partial class Partition
{
    private PinTable _pins = PinTable.None;
    private DatabaseCounts[] _pinned = [];

    /// <summary>Counts the keys by another table, which takes a walk over all of them.</summary>
    public void UsePins(PinTable pins)
    {
        (_pins, _pinned) = (pins, new DatabaseCounts[pins.LastNumber + 1]);
        if (pins.IsEmpty)
            return;
        _keys.ForEach(record =>
        {
            if (IsCounted((Record*)record, by: 0, out var isExpiring))
                TallyPinned((Record*)record, +1, isExpiring);
        });
    }

    /// <summary>What clients see of a database in a set of pins.</summary>
    public DatabaseCounts CountsOf(int database, ulong pins)
    {
        var hasUnpinned = (pins & 1) != 0;
        var counts = hasUnpinned ? _databases[database] : default;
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

    private void TallyPinned(Record* record, int by, bool isExpiring)
    {
        ref var counts = ref _pinned[_pins.NumberOf(Record.Key(record))];
        counts.Keys += by;
        counts.Expiring += isExpiring ? by : 0;
    }
}
