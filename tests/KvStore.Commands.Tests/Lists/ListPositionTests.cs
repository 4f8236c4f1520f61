using KvStore.Commands.Views.Types;
using KvStore.Core.Versioning;

namespace KvStore.Commands.Tests.Lists;

public sealed class ListPositionTests
{
    // The longest insert between two pushes of one node: a path of 10 bytes, a run and a stamp.
    private const int FirstInsertBytes = 30;

    private readonly Random _random = new(TestSeed.Value);
    private ulong _clock = (ulong)TestStore.StartMs << HybridClock.CounterBits;

    [Fact]
    public void The_stored_format_does_not_change()
    {
        var stamp = new VersionStamp(0x0102, new(7));
        var head = Beyond([], ListEnd.Head, stamp);
        var tail = Beyond(head, ListEnd.Tail, stamp with { Clock = 0x0103 });
        var between = ListPosition.Between(head, tail, stamp with { Clock = 0x0104 })!;

        Convert.ToHexStringLower(head).ShouldBe("7ffffffffffffefd" + "0000000000000007");
        Convert.ToHexStringLower(tail).ShouldBe("8000000000000103" + "0000000000000007");
        Convert.ToHexStringLower(between)
            .ShouldBe("8000000000000000" + "ffffffff" + "8000000000000104" + "0000000000000007");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Inserts_in_one_direction_lengthen_positions_logarithmically(bool ascends) =>
        LongestAfter(20_000, _ => ascends).ShouldBeLessThanOrEqualTo(FirstInsertBytes + 4);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(0)]
    public void Inserts_that_change_direction_add_less_than_two_bits_each(int period) =>
        LongestAfter(250, i => (period == 0 ? _random.Next() : i / period) % 2 == 0)
            .ShouldBeLessThanOrEqualTo(FirstInsertBytes + (250 * 2 / 8));

    [Fact]
    public void A_position_is_in_order_and_ends_in_its_stamp_whatever_the_neighbours_are()
    {
        for (var i = 0; i < 3_000; i++)
        {
            var (lower, upper, stamp) = (Malformed(), Malformed(), Stamp());
            var (head, tail) = (Beyond(lower, ListEnd.Head, stamp), Beyond(lower, ListEnd.Tail, stamp));
            if (head.Length > 0)
                ShouldAscend(head, lower);
            if (tail.Length > 0)
            {
                ShouldAscend(lower, tail);
                tail[^16..].ShouldBe(ListPosition.Next(stamp));
            }
            if (ListPosition.Between(lower, upper, stamp) is not { } between)
                continue;
            ShouldAscend(lower, between, upper);
            between[^16..].ShouldBe(ListPosition.Next(stamp));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Pushes_beyond_a_clock_that_was_ahead_do_not_grow(bool atTail)
    {
        var end = atTail ? ListEnd.Tail : ListEnd.Head;
        var last = Beyond([], end, new VersionStamp(_clock * 2, new(9)));
        for (var i = 0; i < 100; i++)
        {
            var next = Beyond(last, end, Stamp());
            ShouldAscend(atTail ? [last, next] : [next, last]);
            next.Length.ShouldBe(24);
            last = next;
        }
    }

    private static byte[] Beyond(byte[] outermost, ListEnd end, VersionStamp stamp)
    {
        var position = new byte[ListPosition.MaxBytes];
        return position[..ListPosition.Beyond(outermost, end, stamp, position)];
    }

    private static void ShouldAscend(params byte[][] positions)
    {
        for (var i = 1; i < positions.Length; i++)
        {
            if (positions[i - 1].AsSpan().SequenceCompareTo(positions[i]) >= 0)
                Assert.Fail($"not ascending: {string.Join(' ', positions.Select(Convert.ToHexString))}");
        }
    }

    private int LongestAfter(int inserts, Func<int, bool> ascends)
    {
        var (lower, upper, longest) = (ListPosition.Next(Stamp()), ListPosition.Next(Stamp()), 0);
        for (var i = 0; i < inserts; i++)
        {
            var position = ListPosition.Between(lower, upper, Stamp())!;
            ShouldAscend(lower, position, upper);
            (lower, upper) = ascends(i) ? (position, upper) : (lower, position);
            longest = Math.Max(longest, position.Length);
        }
        return longest;
    }

    private VersionStamp Stamp() => new(++_clock, new(7));

    private byte[] Malformed()
    {
        var bytes = new byte[_random.Next(1, 40)];
        Array.Fill(bytes, _random.GetItems<byte>([0, 0x80, 0xFF], 1)[0]);
        _random.NextBytes(bytes.AsSpan(_random.Next(bytes.Length + 1)));
        return bytes;
    }
}
