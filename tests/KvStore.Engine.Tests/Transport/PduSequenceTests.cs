using Google.Protobuf;
using KvStore.Engine.Transport;

namespace KvStore.Engine.Tests.Transport;

public sealed class PduSequenceTests
{
    [Theory]
    [InlineData(0, true)]
    [InlineData(PduSequence.Max, true)]
    [InlineData(ulong.MaxValue, true)]
    [InlineData(PduSequence.Max + 1, false)]
    [InlineData(int.MaxValue, false)]
    [InlineData(1UL << 63, false)]
    public void A_system_message_far_ahead_of_all_others_is_refused(ulong number, bool isAccepted) =>
        IsAccepted(Nested(1, Nested(2, Sequence(number)))).ShouldBe(isAccepted);

    [Fact]
    public void A_large_number_can_not_hide_in_a_repeated_envelope_or_after_a_group()
    {
        var (small, large) = (Nested(2, Sequence(0)), Nested(2, Sequence(int.MaxValue)));
        byte[] emptyGroup = [(9 << 3) | 3, (9 << 3) | 4];

        IsAccepted(Nested(1, [.. small, .. small])).ShouldBeTrue();
        IsAccepted(Nested(1, [.. small, .. large])).ShouldBeFalse();
        IsAccepted(Nested(1, [.. emptyGroup, .. large])).ShouldBeFalse();
    }

    private static bool IsAccepted(byte[] pdu)
    {
        try
        {
            PduSequence.RequireInRange(pdu);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private static byte[] Sequence(ulong number) =>
        [(byte)WireFormat.MakeTag(5, WireFormat.WireType.Fixed64), .. BitConverter.GetBytes(number)];

    private static byte[] Nested(int field, byte[] inner) =>
        [(byte)WireFormat.MakeTag(field, WireFormat.WireType.LengthDelimited), (byte)inner.Length, .. inner];
}
