using KvStore.Core.Slots;

namespace KvStore.Serving.Sessions;

/// <summary>Where the keys of a command or transaction are, under one slot map. The default uses no data.</summary>
/// <param name="Ranges">Their ranges.</param>
/// <param name="Slot">Their one slot, or <see cref="Pinned"/>, or <see cref="Several"/>.</param>
/// <param name="Owner">The group that owns them all; null if there is none.</param>
/// <param name="IsFenced">True if one of them is changing its owner.</param>
/// <param name="HasPins">True if one of them is pinned.</param>
internal readonly record struct SlotScope(RangeSet Ranges, int Slot, string? Owner, bool IsFenced, bool HasPins)
{
    /// <summary>The keys cannot be used together on a split cluster.</summary>
    public const int Several = -1;

    /// <summary>The keys are all under pins of one group, which count as one slot.</summary>
    public const int Pinned = -2;

    public bool IsEmpty => Ranges.IsEmpty;

    public SlotScope With(SlotScope other)
    {
        if (IsEmpty || other.IsEmpty)
            return IsEmpty ? other : this;
        var owner = Owner == other.Owner ? Owner : null;
        var slot = Slot == other.Slot && owner is not null ? Slot : Several;
        return new(Ranges.With(other.Ranges), slot, owner, IsFenced || other.IsFenced, HasPins || other.HasPins);
    }
}
