namespace KvStore.Core.Tests.Log;

/// <summary>The checksum of logs, snapshots, backups and frames.</summary>
public sealed class Crc32cTests
{
    [Fact]
    public void It_has_the_standard_check_value() => Crc32c.Of("123456789"u8).ShouldBe(0xE3069283);

    [Fact]
    public void Every_length_and_split_agrees_with_the_bitwise_definition()
    {
        var random = new Random(1);
        var bytes = new byte[2_500];
        random.NextBytes(bytes);
        var expected = Crc32c.Start;
        for (var length = 1; length <= bytes.Length; length++)
        {
            expected ^= bytes[length - 1];
            for (var bit = 0; bit < 8; bit++)
                expected = (expected >> 1) ^ ((expected & 1) * 0x82F63B78);
            var split = random.Next(length);
            Crc32c.Of(bytes.AsSpan(0, length)).ShouldBe(~expected);
            Crc32c.Add(Crc32c.Add(Crc32c.Start, bytes.AsSpan(0, split)), bytes.AsSpan(split..length))
                .ShouldBe(expected);
        }
    }
}
