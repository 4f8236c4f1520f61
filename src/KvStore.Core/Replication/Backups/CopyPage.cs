using KvStore.Core.Binary;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Backups;

/// <summary>A page of a copy. Its records are <see cref="EntryRecord"/>s without origin.</summary>
/// <param name="Ticket">Names the copy.</param>
/// <param name="Entries">The next entries of the walk; empty once that is over.</param>
/// <param name="Changes">Blocks of the entries that were written since the last page.</param>
/// <param name="State">How far the copy is.</param>
/// <param name="Cut">Set if the copy may end with this page.</param>
public sealed record CopyPage(
    long Ticket, ReadOnlyMemory<byte> Entries, IReadOnlyList<ReadOnlyMemory<byte>> Changes, CopyState State,
    CopyCut? Cut);

/// <summary>How far a copy is. The numbers are sent to clients.</summary>
public enum CopyState
{
    /// <summary>The walk is not over.</summary>
    Walking = 0,

    /// <summary>Only changes are left.</summary>
    Draining = 1,

    /// <summary>The pages so far have the replica's current state.</summary>
    Current = 2,
}

/// <summary>
/// A moment at which a replica had only whole transactions, with all that is needed to read its entries.
/// <code>
/// now-ms 8, flush clock 8, flush incarnation 8, longest 4, pins, region     see PinFormat
/// </code>
/// </summary>
/// <param name="NowMs">The replica's time, in Unix milliseconds.</param>
/// <param name="FlushVersion">Entries at or below it are absent.</param>
/// <param name="LongestBytes">The longest part of a string that the node could restore.</param>
/// <param name="Pins">The pins of its slot map.</param>
/// <param name="Owned">The keys that its group owned. Any others were moving.</param>
public sealed record CopyCut(long NowMs, VersionStamp FlushVersion, int LongestBytes, PinTable Pins, KeyRegion Owned)
{
    /// <summary>Decodes a cut.</summary>
    /// <exception cref="FormatException">It is malformed.</exception>
    public static CopyCut Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes, "cut of a backup");
        return new(from.Int64(), new(from.UInt64(), new(from.UInt64())), from.Int32(), from.Pins(), from.Region());
    }

    /// <summary>Whether every key has exactly one owner among the cuts of several groups.</summary>
    public static bool CoverEachKeyOnce(IReadOnlyList<CopyCut> cuts)
    {
        var covered = KeyRegion.None;
        foreach (var cut in cuts)
        {
            if (!cut.Pins.Equals(cuts[0].Pins) || !cut.Owned.Within(covered).IsEmpty)
                return false;
            covered = covered.With(cut.Owned);
        }
        return cuts.Count > 0 && covered == cuts[0].Pins.Everything;
    }

    /// <summary>Encodes it.</summary>
    public byte[] Encode()
    {
        var to = new ByteWriter();
        to.Int64(NowMs);
        to.UInt64(FlushVersion.Clock);
        to.UInt64(FlushVersion.Incarnation.Value);
        to.Int32(LongestBytes);
        to.Pins(Pins);
        to.Region(Owned);
        return to.ToArray();
    }
}
