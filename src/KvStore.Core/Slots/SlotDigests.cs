using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace KvStore.Core.Slots;

/// <summary>
/// The digests of one partition's slots: sums modulo 2^128 of a term for each entry, kept with every change, so that
/// two replicas find out what differs between them without walking over what does not.
/// </summary>
/// <remarks>
/// A sum that is only ever added to can't notice that a record has changed by itself. A scrub therefore derives the
/// sums anew from the records, a few buckets at a time, and a change in a bucket that it has passed goes into both
/// sums: at its end they are equal, or memory has lied.
/// </remarks>
/// <param name="slots">How many slots the partition has, a power of two.</param>
internal sealed class SlotDigests(int slots)
{
    private readonly int _slotMask = slots - 1;
    private readonly UInt128[] _kept = new UInt128[slots];
    private UInt128[]? _derived;

    /// <summary>The digest of a slot; which partition it belongs to does not matter.</summary>
    public UInt128 this[int slot] => _kept[slot & _slotMask];

    /// <summary>Where the scrub goes on; without a meaning while there is none.</summary>
    public ulong ScrubCursor { get; private set; }

    public bool IsScrubbing => _derived is not null;

    /// <summary>True if the running scrub should end at once, without a result.</summary>
    public bool IsAbandoned { get; private set; }

    public UInt128 Sum()
    {
        UInt128 sum = 0;
        foreach (var digest in _kept)
            sum += digest;
        return sum;
    }

    /// <summary>
    /// Takes in what a change in the bucket of <paramref name="hash"/> adds: the new term less the old one.
    /// </summary>
    public void Add(int slot, ulong hash, UInt128 by)
    {
        _kept[slot & _slotMask] += by;
        if (_derived is not null && BucketCursor.HasPassed(ScrubCursor, hash))
            _derived[slot & _slotMask] += by;
    }

    /// <summary>Has the processor fetch the digest of a slot that may change soon; on x86 alone.</summary>
    public unsafe void FetchAhead(int slot) => Sse.Prefetch0(Unsafe.AsPointer(ref _kept[slot & _slotMask]));

    /// <summary>There are no records any more, and the buckets are those of an empty partition.</summary>
    public void Clear()
    {
        Array.Clear(_kept);
        if (_derived is not null)
            BeginScrub(_derived);
    }

    /// <summary>Starts deriving, from the first bucket.</summary>
    /// <param name="sums">Where to, one per slot; the caller leaves them alone until <see cref="EndScrub"/>.</param>
    public void BeginScrub(UInt128[] sums)
    {
        Array.Clear(sums);
        _derived = sums;
        (ScrubCursor, IsAbandoned) = (0, false);
    }

    /// <summary>Takes in the term of a record of the bucket at <see cref="ScrubCursor"/>.</summary>
    public void Derive(int slot, UInt128 term) => _derived![slot & _slotMask] += term;

    /// <summary>The bucket at <see cref="ScrubCursor"/> is done; false when it was the last.</summary>
    public bool PassBucket(ulong mask)
    {
        ScrubCursor = BucketCursor.Next(ScrubCursor, mask);
        return ScrubCursor != 0;
    }

    /// <summary>A record was taken out whose bucket its key does not tell: a scrub under way begins anew.</summary>
    public void RestartScrub()
    {
        if (_derived is not null)
            BeginScrub(_derived);
    }

    /// <summary>
    /// Gives up a running scrub. Restarting it instead could keep the other partitions waiting for ever.
    /// </summary>
    public void AbandonScrub() => IsAbandoned = IsScrubbing;

    /// <summary>Compares, and keeps what was derived: replicas must compare what is there, not what was.</summary>
    /// <param name="mismatches">The slots that differed, counted within the partition, are added to it.</param>
    public void EndScrub(List<int> mismatches)
    {
        var derived = _derived!;
        _derived = null;
        if (IsAbandoned)
            return;
        // As good as always nothing differs, and a small store comes here hundreds of times a second.
        if (MemoryMarshal.AsBytes<UInt128>(_kept).SequenceEqual(MemoryMarshal.AsBytes<UInt128>(derived)))
            return;
        for (var slot = 0; slot < _kept.Length; slot++)
        {
            if (_kept[slot] == derived[slot])
                continue;
            _kept[slot] = derived[slot];
            mismatches.Add(slot);
        }
    }
}
