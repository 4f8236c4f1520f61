using System.Runtime.InteropServices;

namespace KvStore.Core.Slots;

/// <summary>The two facts about a key that decide its group.</summary>
/// <param name="Pin">The number of its pin; 0 if it is not pinned.</param>
/// <param name="Slot">Its slot.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct KeyPlace(int Pin, int Slot);

/// <summary>
/// A part of the keyspace that a group can own: some ranges of the unpinned keys, and some ranges of each pin's keys.
/// The numbers of the pins are those of a slot map. Immutable.
/// </summary>
public readonly struct KeyRegion : IEquatable<KeyRegion>
{
    // The ranges of pin n are at n - 1. The last element is not empty, so that equal regions have equal arrays.
    private readonly RangeSet[]? _pinned;

    private KeyRegion(RangeSet unpinned, RangeSet[]? pinned) => (Unpinned, _pinned) = (unpinned, pinned);

    /// <summary>No key.</summary>
    public static KeyRegion None => default;

    /// <summary>Its ranges of the keys that are not pinned.</summary>
    public RangeSet Unpinned { get; }

    /// <summary>The highest number of a pin of which it has a part; 0 for none.</summary>
    public int LastPin => _pinned?.Length ?? 0;

    /// <summary>True if it has no range.</summary>
    public bool IsEmpty => Unpinned.IsEmpty && _pinned is null;

    /// <summary>The ranges of which it has any part.</summary>
    public RangeSet Ranges => _pinned?.Aggregate(Unpinned, static (all, next) => all.With(next)) ?? Unpinned;

    /// <summary>Its ranges of a pin, or of the unpinned keys for 0.</summary>
    public RangeSet this[int pin] => pin == 0 ? Unpinned : pin <= LastPin ? _pinned![pin - 1] : RangeSet.None;

    /// <summary>The unpinned keys of some ranges.</summary>
    public static implicit operator KeyRegion(RangeSet ranges) => FromRangeSet(ranges);

    /// <summary>Whether two regions are equal.</summary>
    public static bool operator ==(KeyRegion left, KeyRegion right) => left.Equals(right);

    /// <summary>Whether two regions differ.</summary>
    public static bool operator !=(KeyRegion left, KeyRegion right) => !left.Equals(right);

    /// <summary>The unpinned keys of some ranges.</summary>
    public static KeyRegion FromRangeSet(RangeSet ranges) => new(ranges, pinned: null);

    /// <summary>Some ranges of one pin, or of the unpinned keys for 0.</summary>
    public static KeyRegion Of(int pin, RangeSet ranges) => Of(pin, each => each == pin ? ranges : RangeSet.None);

    /// <summary>The region with the given ranges for each number from 0 to <paramref name="lastPin"/>.</summary>
    public static KeyRegion Of(int lastPin, Func<int, RangeSet> rangesOf)
    {
        ArgumentNullException.ThrowIfNull(rangesOf);
        var pinned = Enumerable.Range(1, lastPin).Select(rangesOf).ToArray();
        var length = Array.FindLastIndex(pinned, static ranges => !ranges.IsEmpty) + 1;
        return new(rangesOf(0), length == 0 ? null : pinned[..length]);
    }

    /// <summary>Whether it has the keys of a place.</summary>
    public bool Contains(KeyPlace place) => this[place.Pin].ContainsSlot(place.Slot);

    /// <summary>The pins whose keys it has in a range, as bit n for number n.</summary>
    public ulong PinsIn(int range)
    {
        var pins = 0UL;
        for (var pin = 0; pin <= LastPin; pin++)
            pins |= this[pin].Contains(range) ? 1UL << pin : 0;
        return pins;
    }

    /// <summary>The keys of both regions.</summary>
    public KeyRegion With(KeyRegion other) => Combine(other, static (a, b) => a.With(b));

    /// <summary>The keys that are not in the other region.</summary>
    public KeyRegion Without(KeyRegion other) => Combine(other, static (a, b) => a.Without(b));

    /// <summary>The keys that are also in the other region.</summary>
    public KeyRegion Within(KeyRegion other) => Combine(other, static (a, b) => a.Within(b));

    /// <summary>Its keys in some ranges, pinned or not.</summary>
    public KeyRegion InRanges(RangeSet ranges) => Within(Of(LastPin, _ => ranges));

    /// <inheritdoc/>
    public bool Equals(KeyRegion other) => Unpinned == other.Unpinned && _pinned.AsSpan().SequenceEqual(other._pinned);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is KeyRegion other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Unpinned, LastPin);

    /// <summary>The slots, as in <c>0-255; pin 1: 0-16383</c>.</summary>
    public override string ToString() => string.Join("; ", (_pinned ?? [])
        .Select(static (ranges, at) => ranges.IsEmpty ? "" : $"pin {at + 1}: {ranges}")
        .Prepend(Unpinned.ToString()).Where(static part => part.Length > 0));

    private static KeyRegion CombinePins(KeyRegion a, KeyRegion b, Func<RangeSet, RangeSet, RangeSet> combine) =>
        Of(Math.Max(a.LastPin, b.LastPin), pin => combine(a[pin], b[pin]));

    // Without pins this allocates nothing.
    private KeyRegion Combine(KeyRegion other, Func<RangeSet, RangeSet, RangeSet> combine) =>
        _pinned is null && other._pinned is null
            ? combine(Unpinned, other.Unpinned)
            : CombinePins(this, other, combine);
}
