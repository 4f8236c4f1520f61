namespace KvStore.Client;

/// <summary>The slot of a key, as in the Redis Cluster specification: CRC16 (XMODEM) of its hash tag or name.</summary>
internal static class KeySlot
{
    public const int Count = 16384;

    private const int Polynomial = 0x1021;

    public static int Of(KvValue value)
    {
        // A null key is refused when its command is created.
        var key = value.IsNull ? [] : value.AsMemory().Span;
        return Crc(TagOf(key) is { IsEmpty: false } tag ? tag : key) & (Count - 1);
    }

    /// <summary>Empty if the key has no hash tag.</summary>
    public static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key) =>
        key.IndexOf((byte)'{') is >= 0 and var open && key[(open + 1)..].IndexOf((byte)'}') is > 0 and var length
            ? key.Slice(open + 1, length)
            : [];

    /// <summary>Continues the checksum <paramref name="crc"/> of the preceding bytes.</summary>
    public static int Crc(ReadOnlySpan<byte> bytes, int crc = 0)
    {
        foreach (var next in bytes)
        {
            crc ^= next << 8;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc << 1) ^ (Polynomial & -((crc >> 15) & 1));
        }
        return crc & ushort.MaxValue;
    }
}
