using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace KvStore.Search.Indexing.Storage;

/// <summary>A 64-bit hash that is stored instead of texts that are only compared for equality.</summary>
internal static class Fingerprint
{
    // String hashes differ between processes, so a client cannot prepare texts that collide.
    private static readonly long Seed = nameof(Seed).GetHashCode(StringComparison.Ordinal);

    public static long Of(ReadOnlySpan<string> texts)
    {
        var hash = Seed;
        foreach (var text in texts)
            hash = (long)XxHash3.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan()), hash);
        return hash;
    }
}
