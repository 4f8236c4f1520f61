using KvStore.Core.Binary;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;

namespace KvStore.Core.Tests.Sharding;

public sealed class PinPlanTests
{
    private static readonly string[] Prefixes = ["", "a", "ab", "abc", "b"];

    [Theory]
    [InlineData(0, 32)]
    [InlineData(500, 16)]
    [InlineData(5_000, 1)]
    public void Balance_counts_the_size_of_a_pin(long pinnedKeys, int ranges)
    {
        var map = PinPlanner.Place(SlotMap.Initial, 0, "q:", "g1");
        var node = new NodeHeartbeat(new(1), 1, "m", "n1", "g1")
        {
            Keys = 1_000 + pinnedKeys, PinnedKeys = [pinnedKeys], MemoryBytes = (1_000 + pinnedKeys) << 20,
        };
        var target = RebalancePlanner.Balance(map.With(map["g2"]), [node])["g1"].Target;
        (target.Unpinned.Count, target[1]).ShouldBe((ranges, RangeSet.All));
    }

    [Fact]
    public void A_change_of_the_pins_gives_no_key_another_owner_and_survives_the_log()
    {
        var random = new Random(1);
        var map = RebalancePlanner.Balance(SlotMap.Initial.With(SlotMap.Initial["g2"], SlotMap.Initial["g3"]), []);
        for (var step = 0; step < 300; step++)
        {
            map = map.With(map.Groups.Select(static g => g with { Owned = g.Target }));
            var next = map.Dissolved is { } gone
                ? map.WithPins(new(map.Pins.All.Where(pin => pin != gone)))
                : PinPlanner.Place(
                    map, random.Next(2), Prefixes[random.Next(Prefixes.Length)],
                    random.Next(4) is > 0 and var n ? $"g{n}" : "");
            OwnersIn(next).ShouldBe(OwnersIn(map));
            var bytes = new ByteWriter();
            bytes.Map(map = next);
            var from = new ByteReader(bytes.ToArray(), "map");
            var read = from.Map();
            read.Groups.ShouldBe(map.Groups);
            read.Pins.ShouldBe(map.Pins);
        }
    }

    [Fact]
    public void A_map_with_a_moving_pin_is_read_as_log_format_5_has_it()
    {
        const string stored =
            "0700000000000000" + "0900000000000000" + "026731" + "026731" + "0000000000000000"
            + "0000"
            + "0200" + "026731" + "FFFFFFFFFFFFFFFF" + "FFFFFFFFFFFFFFFF" + "02" + "0000000000000000"
            + "01FFFFFFFFFFFFFFFF" + "00"
            + "026732" + "0000000000000000" + "0000000000000000" + "02" + "0000000000000000"
            + "00" + "01FFFFFFFFFFFFFFFF"
            + "0100000000000000" + "0400000000000000" + "00000000" + "0000" + "00" + "03"
            + "0800000000000000" + "026731" + "026732" + "0000000000000000" + "0400000000000000" + "0500000000000000"
            + "01" + "01" + "01" + "03" + "02713A" + "026732" + "01FFFFFFFFFFFFFFFF";
        var from = new ByteReader(Convert.FromHexString(stored), "map");
        var map = from.Map();
        map.Pins.All.ShouldBe([new(1, 3, "q:", "g2")]);
        (map.Fenced, map["g2"].Target).ShouldBe((KeyRegion.Of(1, RangeSet.All), KeyRegion.Of(1, RangeSet.All)));
        map["g1"].Owned.ShouldBe(map.Pins.Everything);
    }

    private static List<string> OwnersIn(SlotMap map) =>
    [
        .. from database in Enumerable.Range(0, 3)
           from prefix in Prefixes
           from number in Enumerable.Range(0, 8)
           select map.OwnerOf(map.Pins.PlaceOf(database, System.Text.Encoding.ASCII.GetBytes(prefix + number))).Name,
    ];
}
