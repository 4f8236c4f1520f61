using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace KvStore.Bloom;

/// <summary>
/// The XXH128 of an item, expanded into independent words. Double hashing has too few patterns within one block for
/// small error rates. Stored filters depend on this function, so it never changes.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ItemHash(ulong Low, ulong High)
{
    private const ulong Gamma = 0x9E3779B97F4A7C15;
    private const ulong WordsPerLayer = 256;

    public static ItemHash Of(ReadOnlySpan<byte> item)
    {
        var hash = XxHash128.HashToUInt128(item);
        return new((ulong)hash, (ulong)(hash >> 64));
    }

    public ItemHash InLayer(int layer) => new(Low + ((ulong)layer * WordsPerLayer * Gamma), High);

    public ulong Word(int index) => Mix(Mix(Low + ((ulong)index * Gamma)) ^ High);

    // The finalizer of SplitMix64.
    private static ulong Mix(ulong word)
    {
        word = (word ^ (word >> 30)) * 0xBF58476D1CE4E5B9;
        word = (word ^ (word >> 27)) * 0x94D049BB133111EB;
        return word ^ (word >> 31);
    }
}
