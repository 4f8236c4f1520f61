using System.Security.Cryptography;
using KvStore.Core.Binary;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Log;

public sealed class LogItemTests
{
    private static readonly VersionVector Vector =
        new([new(new(3), new OriginMark(1, 77)), new(new(1), new OriginMark(long.MaxValue, 77))]);

    public static TheoryData<LogItem> Items() =>
    [
        TestLog.Mutation(5),
        new EntriesItem(1, ((MutationsItem)TestLog.Mutation(6)).Message.Records),
        new EntriesItem(0, default),
        new FlushVersionItem(new VersionStamp(1, new(2))),
        new CoveredItem(Vector),
        new CoveredItem(VersionVector.Empty),
        new ClockReservationItem(ulong.MaxValue),
        new RebuildItem(),
        new IdentityItem(new(9), BeginsRebuild: true),
        new ReadyItem(),
        new BeyondItem(new(7), 5, 9, 1_234),
        new LoadingItem(new VersionVector([new(new(3), new OriginMark(4, 5))]), 6),
        new CollectedItem(Vector, 99),
        new RegistryItem(new byte[] { 1, 2, 3 }),
        new RegistryItem(default),
        new UsersItem(new byte[] { 1, 2, 3 }),
        new ExpiredItem(new(1_234, 99)),
        new PromiseItem(new VersionStamp(8, new(9))),
        new TailItem(new Proposal(new VersionStamp(8, new(9)), ((MutationsItem)TestLog.Mutation(7)).Message)),
        new FinalExpiryItem(new(1_234, 99)),
        new ClockStepItem(1_234, 99),
        new HeldWritesItem(2, new byte[] { 1, 2, 3 }),
        new ReturnItem(new(5), 3, Vector, VersionVector.Empty, ReturnPhase.Saving, MergeObstacle.Flush),
        new AcknowledgedItem(new(5), Vector, NeedsValues: true, Tail: null),
        new RenewalsItem(Vector, [new(1, new(2, new(3)), new(4, new(5)), 6)]),
        new IndexesItem(DefinitionSet.Empty.With(DefinitionKind.Index, 0, ("i", "x")).IndexTree, IsWhole: true),
        new TimeItem(1_234),
        new FlushMarkerItem(new(2, new(3)), Database: 4),
        new FlushMarkerItem(new(2, new(3)), Database: null),
        new CopyWaitItem(new(5), 1_234, [new(6), new(7)]),
        new RoomsItem(1, [new("n", 2, 3, 4)]),
        new BoundariesItem([new(new(1), 2, BoundaryPhase.Recorded, new(3, 4), 5) { Witnesses = [new(6)] }]),
        new TruncationItem(new(1), new(2, 3), IsLast: true, [[4, 5]]),
        new DatabaseFlushItem(new(2, new(3)), Database: 1_000),
        new TermItem(new(Generation: 1, Number: 2, new(3, new(4)))
        {
            Epoch = 5,
            Voters = new(6),
            LeaderVote = new(7),
            Start = new(8, 9),
            Boundaries = [new(new(10), 2, BoundaryPhase.Recorded, new(11, 12), 13)],
        }),
        new BootItem(5),
    ];

    [Theory]
    [MemberData(nameof(Items))]
    public void An_item_comes_back_as_it_was(LogItem item)
    {
        var bytes = Encode(item, item);
        var read = LogItemCodec.ReadAll(bytes).ToList();
        read.Select(static i => i.GetType()).ShouldBe([item.GetType(), item.GetType()]);
        read.Select(TestLog.Describe).ShouldBe([TestLog.Describe(item), TestLog.Describe(item)]);
        if (item is CoveredItem covered)
            ((CoveredItem)read[0]).Vector.ShouldBe(covered.Vector);
    }

    /// <summary>Folders that exist are read by every later build.</summary>
    [Fact]
    public void The_bytes_of_items_are_what_they_were()
    {
        LogItem[] items = [.. Items().Cast<object[]>().Select(static row => (LogItem)row[0])];
        Convert.ToHexString(SHA256.HashData(Encode(items[..17])))[..16].ShouldBe("7B3EA429F4E0C541");
        Convert.ToHexString(SHA256.HashData(Encode(items[17..19])))[..16]
            .ShouldBe("2DB443E28B3DC63C", "since format 5");
        Convert.ToHexString(Encode(items[19])).ShouldBe("13D2040000000000006300000000000000", "since format 6");
        Convert.ToHexString(Encode(items[20])).ShouldBe("1CD2040000000000006300000000000000", "since protocol 16");
        Convert.ToHexString(SHA256.HashData(Encode(items[24])))[..16].ShouldBe("FDA1E3BB30ED3854", "protocol 17");
        Convert.ToHexString(Encode(items[25])).ShouldBe("200100000001000000000000000169010000007801", "protocol 17");
        Convert.ToHexString(Encode(items[26])).ShouldBe("21D204000000000000", "protocol 17");
        Convert.ToHexString(Encode(items[27])).ShouldBe("22020000000000000003000000000000000104", "protocol 17");
        Convert.ToHexString(Encode(items[29])).ShouldBe(
            "230500000000000000D2040000000000000200000006000000000000000700000000000000", "protocol 19");
        Convert.ToHexString(Encode(items[30])).ShouldBe(
            "24010000000000000001000000016E020000000000000003000000000000000400000000000000", "protocol 20");
        Convert.ToHexString(Encode(items[31])).ShouldBe(
            "2501000000" + "0100000000000000" + "0200000000000000" + "01" + "0300000000000000" + "0400000000000000"
                + "0500000000000000" + "010000000600000000000000",
            "protocol 20");
        Convert.ToHexString(Encode(items[32])).ShouldBe(
            "260100000000000000020000000000000003000000000000000101000000020000000405", "protocol 20");
        Convert.ToHexString(Encode(items[33])).ShouldBe("2702000000000000000300000000000000FFE803", "protocol 20");
        Convert.ToHexString(Encode(items[34])).ShouldBe(
            "28" + Longs(1, 2, 3, 4, 5) + "06000000" + Longs(7, 8, 9) + "01000000" + Longs(10, 2, 11, 12, 13),
            "protocol 21");
        Convert.ToHexString(Encode(items[35])).ShouldBe("29" + Longs(5), "protocol 21");

        static string Longs(params long[] values) =>
            Convert.ToHexString([.. values.SelectMany(BitConverter.GetBytes)]);
    }

    [Theory]
    [MemberData(nameof(Items))]
    public void An_item_that_is_cut_short_is_refused(LogItem item)
    {
        var bytes = Encode(item);
        for (var length = 1; length < bytes.Length; length++)
            Should.Throw<FormatException>(() => LogItemCodec.ReadAll(bytes.AsMemory(0, length)).ToList());
    }

    [Fact]
    public void Any_bytes_are_items_or_refused()
    {
        var tags = Enumerable.Range(0, 256).Select(static tag => (byte)tag)
            .Where(static tag => !RefusalOf([tag]).Contains("unknown kind", StringComparison.Ordinal))
            .ToList();
        tags.Count.ShouldBe(typeof(LogItem).Assembly.GetTypes().Count(static t => t.IsSubclassOf(typeof(LogItem))));
        var random = new Random(1);
        for (var i = 0; i < 50_000; i++)
        {
            var bytes = new byte[random.Next(1, 60)];
            random.NextBytes(bytes);
            bytes[0] = tags[i % tags.Count];
            Should.NotThrow(() => RefusalOf(bytes), Convert.ToHexString(bytes));
        }
    }

    // Random bytes seldom get past an item's first length.
    [Theory]
    [MemberData(nameof(Items))]
    public void An_item_with_a_flipped_bit_is_read_or_refused(LogItem item)
    {
        var intact = Encode(item);
        for (var bit = 0; bit < intact.Length * 8; bit++)
        {
            byte[] bytes = [.. intact];
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            Should.NotThrow(() => RefusalOf(bytes), $"bit {bit}");
        }
    }

    [Theory]
    [InlineData(0UL, 1L, 1)]
    [InlineData(7UL, 0L, 1)]
    [InlineData(7UL, 1L, 0)]
    [InlineData(7UL, 1L, 2)]
    [InlineData(7UL, long.MaxValue, 1)]
    public void Mutations_that_can_not_be_are_refused(ulong origin, long first, int count)
    {
        var records = ((MutationsItem)TestLog.Mutation(1)).Message.Records;
        var bytes = Encode(new MutationsItem(new Mutations(new(origin), first, count, records)));
        Should.Throw<FormatException>(() => LogItemCodec.ReadAll(bytes).ToList());
    }

    [Theory]
    [InlineData(1UL, 5L, 2UL, -1L)]
    [InlineData(2UL, 5L, 1UL, 5L)]
    [InlineData(1UL, 5L, 1UL, 6L)]
    public void A_vector_that_can_not_be_is_refused(ulong first, long number, ulong second, long secondNumber)
    {
        var bytes = Encode(
            new CoveredItem(new VersionVector([new(new(1), new OriginMark(1, 0)), new(new(2), new OriginMark(1, 0))])));
        BitConverter.TryWriteBytes(bytes.AsSpan(5), first);
        BitConverter.TryWriteBytes(bytes.AsSpan(13), number);
        BitConverter.TryWriteBytes(bytes.AsSpan(29), second);
        BitConverter.TryWriteBytes(bytes.AsSpan(37), secondNumber);
        Should.Throw<FormatException>(() => LogItemCodec.ReadAll(bytes).ToList());
    }

    private static string RefusalOf(byte[] bytes)
    {
        try
        {
            _ = LogItemCodec.ReadAll(bytes).ToList();
            return "";
        }
        catch (FormatException refusal)
        {
            return refusal.Message;
        }
    }

    private static byte[] Encode(params LogItem[] items)
    {
        var buffer = new ByteWriter();
        foreach (var item in items)
            LogItemCodec.Write(buffer, item);
        return [.. buffer.Bytes];
    }
}
