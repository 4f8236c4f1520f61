using System.Text;
using KvStore.Client;

namespace KvStore.Cli.Import.Writing;

/// <summary>
/// The name under which a replacement is built: <c>key "~kv-import~" number</c>. It starts with the key, so that the
/// same pins and ACL prefixes apply, and the number puts it into the key's slot. A rerun finds the same name.
/// </summary>
internal static class StagingName
{
    /// <summary>Numbers of six digits reach every slot, after any prefix.</summary>
    private const int Numbers = 1_000_000;
    private const int Digits = 6;

    private static ReadOnlySpan<byte> Infix => "~kv-import~"u8;

    public static byte[] Of(byte[] key, int maxKeyBytes)
    {
        byte[] stem = [.. key.Take(maxKeyBytes - Infix.Length - Digits), .. Infix];
        var (slot, crc, hasTag) = (KeySlot.Of(key), KeySlot.Crc(stem), !KeySlot.TagOf(stem).IsEmpty);
        return Enumerable.Range(0, Numbers)
            .Select(static number => Encoding.ASCII.GetBytes($"{number:D6}"))
            .Where(digits => hasTag || KeySlot.Crc(digits, crc) % KeySlot.Count == slot)
            .Select(digits => (byte[])[.. stem, .. digits])
            .First(name => !name.AsSpan().SequenceEqual(key));
    }
}
