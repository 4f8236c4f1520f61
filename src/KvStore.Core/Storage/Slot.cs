using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore.Core.Storage;

/// <summary>
/// The slot of a key: CRC16 (XMODEM) modulo 16384, of the part between the first <c>{</c> and the next <c>}</c> where
/// that is not empty, else of the whole key. See the Redis Cluster specification, "Key distribution model".
/// </summary>
public static class Slot
{
    /// <summary>How many slots there are.</summary>
    public const int Count = 16384;

    private const int BytesPerStep = 8;
    private const int TableSize = 256;

    // Behind the table of a byte stand those of a byte with one to seven others behind it, so that eight are one step.
    private static readonly ushort[] Crc = BuildTables();

    /// <summary>
    /// The slot of an entry, from 0 to 16383: that of the client's key in its <see cref="StorageKey"/>.
    /// </summary>
    public static int Of(ReadOnlySpan<byte> name) => OfKey(StorageKey.ClientKey(name));

    /// <summary>The slot of a key as a client sends it.</summary>
    public static int OfKey(ReadOnlySpan<byte> key)
    {
        var tagged = key;
        var open = key.IndexOf((byte)'{');
        if (open >= 0)
        {
            var length = key[(open + 1)..].IndexOf((byte)'}');
            if (length > 0)
                tagged = key.Slice(open + 1, length);
        }
        uint crc = 0;
        ref var table = ref MemoryMarshal.GetArrayDataReference(Crc);
        while (tagged.Length >= BytesPerStep)
        {
            var next = BinaryPrimitives.ReadUInt64BigEndian(tagged) ^ ((ulong)crc << 48);
            // Written out: the compiler does not unroll a loop of eight.
            crc = Term(ref table, next, 0) ^ Term(ref table, next, 1) ^ Term(ref table, next, 2)
                ^ Term(ref table, next, 3) ^ Term(ref table, next, 4) ^ Term(ref table, next, 5)
                ^ Term(ref table, next, 6) ^ Term(ref table, next, 7);
            tagged = tagged[BytesPerStep..];
        }
        foreach (var b in tagged)
            crc = ((crc << 8) & 0xFFFF) ^ Unsafe.Add(ref table, (int)((crc >> 8) ^ b));
        return (int)(crc & (Count - 1));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Term(ref ushort table, ulong bytes, int place) =>
        Unsafe.Add(ref table, (nuint)(place * TableSize) + (byte)(bytes >> (8 * place)));

    private static ushort[] BuildTables()
    {
        const int polynomial = 0x1021;
        var table = new ushort[BytesPerStep * TableSize];
        for (var i = 0; i < TableSize; i++)
        {
            var crc = i << 8;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc & 0x8000) != 0 ? (crc << 1) ^ polynomial : crc << 1;
            table[i] = (ushort)crc;
        }
        for (var i = TableSize; i < table.Length; i++)
        {
            var shorter = table[i - TableSize];
            table[i] = (ushort)((shorter << 8) ^ table[shorter >> 8]);
        }
        return table;
    }
}
