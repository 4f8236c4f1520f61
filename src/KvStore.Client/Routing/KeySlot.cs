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
        if (key.IndexOf((byte)'{') is >= 0 and var open && key[(open + 1)..].IndexOf((byte)'}') is > 0 and var length)
            key = key.Slice(open + 1, length);
        var crc = 0;
        foreach (var next in key)
        {
            crc ^= next << 8;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc << 1) ^ (Polynomial & -((crc >> 15) & 1));
        }
        return crc & (Count - 1);
    }
}
