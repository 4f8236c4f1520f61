using System.Text;
using KvStore.Core.Binary;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The bytes of pins and regions. Prefixes and keys have a length of 1 byte.
/// <code>
/// pins      count 1, each: number 1, database, prefix, group
/// region    unpinned ranges 8, pinned
/// pinned    last pin 1, ranges 8 for each pin
/// crossing  database, prefix, command, key
/// </code>
/// </summary>
public static class PinFormat
{
    /// <summary>Writes a table of pins.</summary>
    public static void Pins(this ByteWriter to, PinTable pins)
    {
        to.Byte((byte)pins.All.Count);
        foreach (var pin in pins.All)
        {
            to.Byte((byte)pin.Number);
            to.Database(pin.Database);
            WriteBytes(to, pin.Prefix);
            to.ShortText(pin.Group);
        }
    }

    /// <summary>Reads a table of pins.</summary>
    public static PinTable Pins(this ref ByteReader from)
    {
        var pins = new Pin[from.Byte()];
        foreach (ref var pin in pins.AsSpan())
            pin = new(from.Byte(), from.Database(), ReadBytes(ref from), from.ShortText());
        var areInRange = Array.TrueForAll(pins, static pin => pin.Number is > 0 and <= PinTable.MaxPins);
        var distinct = pins.DistinctBy(static pin => pin.Number).DistinctBy(static pin => (pin.Database, pin.Prefix));
        if (!areInRange || distinct.Count() != pins.Length)
            throw from.Malformed("pins that are repeated or out of range");
        return new(pins);
    }

    /// <summary>Writes a region.</summary>
    public static void Region(this ByteWriter to, KeyRegion region)
    {
        to.UInt64(region.Unpinned.Bits);
        to.Pinned(region);
    }

    /// <summary>Reads a region.</summary>
    public static KeyRegion Region(this ref ByteReader from) => from.Pinned(new(from.UInt64()));

    /// <summary>Writes a crossing.</summary>
    public static void Crossing(this ByteWriter to, Crossing crossing)
    {
        to.Database(crossing.Database);
        WriteBytes(to, crossing.Prefix);
        to.ShortText(crossing.Command);
        WriteBytes(to, crossing.Key);
    }

    /// <summary>Reads a crossing.</summary>
    public static Crossing Crossing(this ref ByteReader from) =>
        new(from.Database(), ReadBytes(ref from), from.ShortText(), ReadBytes(ref from));

    internal static void Pinned(this ByteWriter to, KeyRegion region)
    {
        to.Byte((byte)region.LastPin);
        for (var pin = 1; pin <= region.LastPin; pin++)
            to.UInt64(region[pin].Bits);
    }

    internal static KeyRegion Pinned(this ref ByteReader from, RangeSet unpinned)
    {
        var ranges = new RangeSet[from.Byte() + 1];
        if (ranges.Length > PinTable.MaxPins + 1)
            throw from.Malformed("a region with too many pins");
        for (var pin = 0; pin < ranges.Length; pin++)
            ranges[pin] = pin == 0 ? unpinned : new(from.UInt64());
        return KeyRegion.Of(ranges.Length - 1, pin => ranges[pin]);
    }

    private static void WriteBytes(ByteWriter to, string text)
    {
        to.Byte((byte)text.Length);
        to.Rest(Encoding.Latin1.GetBytes(text));
    }

    private static string ReadBytes(ref ByteReader from) => Encoding.Latin1.GetString(from.Take(from.Byte()));
}
