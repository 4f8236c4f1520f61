using System.Buffers.Binary;

namespace KvStore.Commands.Values;

/// <summary>Austin Appleby's MurmurHash64A, which is in the public domain.</summary>
internal static class MurmurHash
{
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong seed)
    {
        const ulong multiplier = 0xc6a4a7935bd1e995;
        var hash = seed ^ ((ulong)bytes.Length * multiplier);
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
        {
            var word = Fold(BinaryPrimitives.ReadUInt64LittleEndian(bytes) * multiplier) * multiplier;
            hash = (hash ^ word) * multiplier;
        }
        if (!bytes.IsEmpty)
        {
            Span<byte> padded = stackalloc byte[sizeof(ulong)];
            bytes.CopyTo(padded);
            hash = (hash ^ BinaryPrimitives.ReadUInt64LittleEndian(padded)) * multiplier;
        }
        return Fold(Fold(hash) * multiplier);

        static ulong Fold(ulong value) => value ^ (value >> 47);
    }
}
