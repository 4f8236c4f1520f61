using System.Text;
using KvStore.Core.Slots;

namespace KvStore.Core.Storage;

/// <summary>A rule that keeps the keys with a prefix in one group.</summary>
/// <param name="Number">From 1 to <see cref="PinTable.MaxPins"/>. It names the pin in a <see
/// cref="KeyRegion"/>.</param>
/// <param name="Database">The database of the keys.</param>
/// <param name="Prefix">One character for each byte, as in Latin-1. Empty for the whole database.</param>
/// <param name="Group">Where the keys are or will be; empty while the pin is being removed.</param>
public sealed record Pin(int Number, int Database, string Prefix, string Group)
{
    /// <summary>The bytes of the prefix.</summary>
    public byte[] PrefixBytes() => Encoding.Latin1.GetBytes(Prefix);
}

/// <summary>The pins of a slot map. A key belongs to the pin with its longest prefix. Immutable.</summary>
public sealed class PinTable : IEquatable<PinTable>
{
    /// <summary>Each command on a split cluster compares its keys with the pins of its database.</summary>
    public const int MaxPins = 32;

    /// <summary>The longest prefix, so that a map stays small.</summary>
    public const int MaxPrefixBytes = 255;

    /// <summary>No pins.</summary>
    public static readonly PinTable None = new([]);

    private static readonly KeyRegion Unpinned = RangeSet.All;

    // For each database up to the last with a pin, the longest prefix first.
    private readonly (byte[] Prefix, int Number)[][] _rules;
    private readonly KeyRegion[] _databases;

    /// <summary>Creates a table of pins with distinct numbers and prefixes.</summary>
    public PinTable(IEnumerable<Pin> pins)
    {
        All = [.. pins.OrderBy(static pin => pin.Number)];
        LastNumber = All.Count == 0 ? 0 : All[^1].Number;
        var databases = Enumerable.Range(0, All.Count == 0 ? 0 : All.Max(static pin => pin.Database) + 1).ToList();
        _rules =
        [
            .. databases.Select(database => All.Where(pin => pin.Database == database)
                .OrderByDescending(static pin => pin.Prefix.Length)
                .Select(static pin => (pin.PrefixBytes(), pin.Number)).ToArray()),
        ];
        _databases = [.. databases.Select(database => RegionOf(database, []))];
        Everything = _databases.Aggregate((KeyRegion)RangeSet.All, static (all, next) => all.With(next));
    }

    /// <summary>The pins, ordered by number.</summary>
    public IReadOnlyList<Pin> All { get; }

    /// <summary>The highest number; 0 without pins.</summary>
    public int LastNumber { get; }

    /// <summary>True if there is no pin.</summary>
    public bool IsEmpty => LastNumber == 0;

    /// <summary>True if a pin is of a database after the first 16.</summary>
    public bool HasFurtherDatabases => _rules.Length > StorageKey.FirstDatabases;

    /// <summary>The region of all keys.</summary>
    public KeyRegion Everything { get; }

    /// <summary>The smallest region that has all keys of a database.</summary>
    public KeyRegion RegionOf(int database) => database < _databases.Length ? _databases[database] : Unpinned;

    /// <summary>The smallest region that has all keys with a prefix.</summary>
    public KeyRegion RegionOf(int database, ReadOnlySpan<byte> prefix)
    {
        var region = KeyRegion.Of(NumberOf(database, prefix), RangeSet.All);
        foreach (var (longer, number) in RulesOf(database))
            region = longer.AsSpan().StartsWith(prefix) ? region.With(KeyRegion.Of(number, RangeSet.All)) : region;
        return region;
    }

    /// <summary>The pin with exactly this prefix; null if there is none.</summary>
    public Pin? Find(int database, string prefix) =>
        All.FirstOrDefault(pin => pin.Database == database && pin.Prefix == prefix);

    /// <summary>The number of the pin of a client's key; 0 if it is not pinned.</summary>
    public int NumberOf(int database, ReadOnlySpan<byte> key)
    {
        foreach (var (prefix, number) in RulesOf(database))
        {
            if (key.StartsWith(prefix))
                return number;
        }
        return 0;
    }

    /// <summary>The number of the pin of a storage key; 0 if it is not pinned.</summary>
    public int NumberOf(ReadOnlySpan<byte> name) =>
        !IsEmpty && StorageKey.Parse(name) is var parsed ? NumberOf(parsed.Database, parsed.Key) : 0;

    /// <summary>The place of a client's key.</summary>
    public KeyPlace PlaceOf(int database, ReadOnlySpan<byte> key) => new(NumberOf(database, key), Slot.OfKey(key));

    /// <summary>The place of a storage key.</summary>
    public KeyPlace PlaceOf(ReadOnlySpan<byte> name) => new(NumberOf(name), Slot.Of(name));

    /// <summary>The number of the pin that would have a pin's keys without it; 0 for none.</summary>
    public int ParentOf(Pin pin)
    {
        ArgumentNullException.ThrowIfNull(pin);
        return pin.Prefix.Length == 0 ? 0 : NumberOf(pin.Database, pin.PrefixBytes().AsSpan(..^1));
    }

    /// <summary>This table with a pin added or replaced.</summary>
    public PinTable With(Pin pin) => new(All.Where(other => other.Number != pin.Number).Append(pin));

    /// <summary>Whether each key has the same number in both tables.</summary>
    public bool HasSameKeys(PinTable other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return ReferenceEquals(this, other) || All.Select(RuleOf).SequenceEqual(other.All.Select(RuleOf));

        static (int, int, string) RuleOf(Pin pin) => (pin.Number, pin.Database, pin.Prefix);
    }

    /// <summary>The smallest region that has the keys which a region had under an earlier table.</summary>
    public KeyRegion Translate(KeyRegion region, PinTable earlier)
    {
        if (HasSameKeys(earlier))
            return region;
        var translated = (KeyRegion)region.Unpinned;
        foreach (var pin in All.Concat(earlier.All))
        {
            var ranges = region[earlier.NumberOf(pin.Database, pin.PrefixBytes())];
            translated = translated.With(KeyRegion.Of(NumberOf(pin.Database, pin.PrefixBytes()), ranges));
        }
        return translated;
    }

    /// <inheritdoc/>
    public bool Equals(PinTable? other) => other is not null && All.SequenceEqual(other.All);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => Equals(obj as PinTable);

    /// <inheritdoc/>
    public override int GetHashCode() => LastNumber;

    private (byte[] Prefix, int Number)[] RulesOf(int database) => database < _rules.Length ? _rules[database] : [];
}
