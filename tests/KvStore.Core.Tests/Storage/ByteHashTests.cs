using KvStore.Core.Memory;

namespace KvStore.Core.Tests.Storage;

public sealed class ByteHashTests
{
    // Expired tombstones on disk keep the hash of their value, so the function is part of the stored format.
    [Theory]
    [InlineData(0, 0x958ee7da01a7dfedUL)]
    [InlineData(16, 0x69ce352fc9941c4bUL)]
    [InlineData(5_000, 0x61e305acf74dda97UL)]
    public void The_hash_is_that_of_earlier_builds(int length, ulong expected) =>
        ByteHash.Of([.. Enumerable.Range(0, length).Select(static i => (byte)i)], seed: 1).ShouldBe(expected);

    [Fact]
    public void A_copy_has_the_bytes_and_the_hash_of_its_source_and_writes_nothing_beyond()
    {
        var source = new byte[100];
        new Random(1).NextBytes(source);
        for (var length = 17; length < source.Length; length++)
        {
            var copy = new byte[source.Length];
            ByteHash.Copy(source.AsSpan(0, length), copy, seed: 7).ShouldBe(ByteHash.Of(source.AsSpan(0, length), 7));
            copy.ShouldBe([.. source[..length], .. new byte[source.Length - length]]);
        }
    }

    [Fact]
    public void Every_bit_of_every_length_and_the_length_itself_and_the_seed_count()
    {
        var hashes = new HashSet<ulong>();
        var expected = 0;
        var random = new Random(1);
        for (var length = 0; length <= 300; length++)
        {
            var bytes = new byte[length];
            random.NextBytes(bytes);
            hashes.Add(ByteHash.Of(bytes, 1));
            hashes.Add(ByteHash.Of(bytes, 2));
            expected += 2;
            for (var bit = 0; bit < length * 8; bit++)
            {
                bytes[bit / 8] ^= (byte)(1 << (bit % 8));
                hashes.Add(ByteHash.Of(bytes, 1));
                bytes[bit / 8] ^= (byte)(1 << (bit % 8));
                expected++;
            }
        }
        hashes.Count.ShouldBe(expected);
    }

    [Fact]
    public void Blocks_of_a_long_value_that_change_places_change_the_hash()
    {
        var hashes = new HashSet<ulong>();
        for (var first = 0; first < 16; first++)
        {
            for (var second = first; second < 16; second++)
            {
                var bytes = new byte[256];
                for (var i = 0; i < bytes.Length; i++)
                    bytes[i] = (byte)(i / 16);
                bytes.AsSpan(first * 16, 16).Fill((byte)second);
                bytes.AsSpan(second * 16, 16).Fill((byte)first);
                hashes.Add(ByteHash.Of(bytes, 1));
            }
        }
        // All 120 pairs, and the value as it was.
        hashes.Count.ShouldBe(121);
    }

    [Fact]
    public void Every_bit_changes_the_hash_in_lanes()
    {
        var bytes = new byte[300];
        HashSet<ulong> seen = [ByteHash.InLanes(bytes, seed: 0)];
        for (var bit = 0; bit < 8 * bytes.Length; bit++)
        {
            bytes[bit / 8] = (byte)(1 << (bit % 8));
            seen.Add(ByteHash.InLanes(bytes, seed: 0)).ShouldBeTrue($"bit {bit}");
            bytes[bit / 8] = 0;
        }
    }
}
