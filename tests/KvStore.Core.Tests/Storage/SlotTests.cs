using System.Text;
using KvStore.Core.Storage;

namespace KvStore.Core.Tests.Storage;

public sealed class SlotTests
{
    // The check value is the CRC catalogue's for CRC-16/XMODEM; the others are what CLUSTER KEYSLOT of Redis 7 answers.
    [Theory]
    [InlineData("123456789", 0x31C3)]
    [InlineData("foo", 12182)]
    [InlineData("bar", 5061)]
    [InlineData("", 0)]
    public void A_slot_is_the_crc16_of_the_key(string key, int slot) => Of(key).ShouldBe(slot % Slot.Count);

    [Fact]
    public void Keys_of_any_length_have_the_remainder_of_their_polynomial()
    {
        var random = new Random(5);
        for (var length = 0; length < 50; length++)
        {
            var key = new byte[length];
            random.NextBytes(key);
            key.AsSpan().Replace((byte)'{', (byte)'(');
            var crc = 0;
            foreach (var bit in key.SelectMany(static b => Enumerable.Range(0, 8).Select(i => (b >> (7 - i)) & 1)))
                crc = (((crc << 1) & 0xFFFF) ^ (((crc >> 15) ^ bit) * 0x1021)) & 0xFFFF;
            Slot.Of(key).ShouldBe(crc % Slot.Count, $"{length} bytes");
        }
    }

    [Theory]
    [InlineData("{user1000}.following", "user1000")]
    [InlineData("foo{bar}{zap}", "bar")]
    [InlineData("foo{{bar}}zap", "{bar")]
    public void Only_what_stands_in_the_first_braces_counts(string key, string tag) => Of(key).ShouldBe(Of(tag));

    [Theory]
    [InlineData("foo{}{bar}")]
    [InlineData("foo{bar")]
    public void Empty_or_open_braces_do_not_count(string key) => Of(key).ShouldNotBe(Of("bar"));

    [Fact]
    public void A_tag_is_found_at_any_offset()
    {
        for (var i = 0; i < 400; i++)
            Of(new string('z', i % 20) + "{a}" + new string('\u00fb', i / 20)).ShouldBe(Of("a"));
    }

    [Fact]
    public void Shifts_give_the_quotient_of_a_long_division()
    {
        // Both are linear, so single bits cover all words.
        for (var bit = 0; bit < 64; bit++)
        {
            var (rest, quotient) = (UInt128.One << (bit + 16), 0UL);
            for (var at = bit; at >= 0; at--)
            {
                if (rest >> (at + 16) != 0)
                    (rest, quotient) = (rest ^ ((UInt128)0x11021 << at), quotient | (1UL << at));
            }
            Slot.QuotientByShifts(1UL << bit).ShouldBe(quotient);
        }
    }

    private static int Of(string key) => Slot.Of(Encoding.UTF8.GetBytes(key));
}
