using System.Runtime.InteropServices;
using KvStore.Commands.Values;

namespace KvStore.Sketches.Cuckoo;

/// <summary>The byte that stands for an item, and where it may be. These are Redis's, so they never change.</summary>
/// <param name="Value">From 1 to 255.</param>
/// <param name="Hash">Its low bits select one of the two buckets in each layer.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Fingerprint(byte Value, ulong Hash)
{
    /// <summary>Selects the other bucket.</summary>
    public ulong OtherHash => Hash ^ (Value * 0x5bd1e995UL);

    public static Fingerprint Of(ReadOnlySpan<byte> item)
    {
        var hash = MurmurHash.Of(item, seed: 0);
        return new((byte)((hash % 255) + 1), hash);
    }
}
