using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Node.Forming;
using static KvStore.Node.Tests.Forming.Heartbeats;

namespace KvStore.Node.Tests.Forming;

public sealed class PlacementTests
{
    private static readonly NodeHeartbeat[] G1 = FullGroup("g1", 1);

    [Theory]
    [InlineData(1, "g1")]
    [InlineData(5, "g1 g1 g1 spare spare")]
    [InlineData(10, "g1 g1 g1 g2 g2 g2 g3 g3 g3 spare")]
    public void New_nodes_form_full_groups_before_any_of_them_is_registered(int nodes, string groups) =>
        PlaceAll([.. Enumerable.Range(1, nodes).Select(static node => Of(node))]).ShouldBe(groups);

    [Fact]
    public void A_spare_that_waits_for_a_majority_founds_no_cluster_alone()
    {
        Next(View(Of(4)) with { WaitsForMajority = true }).ShouldBeNull();
        Next(View(Of(4), Of(5)) with { WaitsForMajority = true }).ShouldBe("n4 g1");
    }

    [Fact]
    public void A_group_gets_nodes_of_different_zones() =>
        PlaceAll([.. "aabbcc".Select(static (zone, i) => Of(i + 1, zone: $"{zone}"))]).ShouldBe("g1 g2 g1 g2 g1 g2");

    [Fact]
    public void A_node_that_is_down_is_replaced_only_once_it_is_forgotten()
    {
        Next(View(Of(1, "g1", registered: 3), Of(2, "g1", registered: 3), Of(4))).ShouldBeNull();
        Next(View(Of(1, "g1", registered: 2), Of(2, "g1", registered: 2), Of(4))).ShouldBe("n4 g1");
    }

    [Fact]
    public void A_node_that_has_lost_its_folder_returns_to_its_group() =>
        Next(View([.. G1, Of(4, "g2", registered: 3) with { Missing = "n6" }, Of(5), Of(6)])).ShouldBe("n6 g2");

    [Fact]
    public void Spares_wait_while_the_size_of_a_group_is_unknown()
    {
        Next(View(Of(1, "g1") with { Traits = NodeTraits.Recovering }, Of(4))).ShouldBeNull();
        Next(View(Of(4)) with { Members = ["g1"], Seen = ["g1"] }).ShouldBeNull();
    }

    [Fact]
    public void A_group_that_is_down_is_not_founded_again()
    {
        NodeHeartbeat[] spares = [Of(7), Of(8), Of(9)];
        var map = SlotMap.Initial.With(new GroupSlots("g2", RangeSet.None, RangeSet.None)) with { Epoch = 5 };
        Next(View(spares) with { Seen = ["g1"] }).ShouldBeNull();
        Next(View(spares) with { Map = map }).ShouldBeNull();
        Next(View([.. G1, .. spares]) with { Map = map }).ShouldBe("n7 g3");
        Next(View([.. G1.Select(static heartbeat => heartbeat with { Epoch = 5 }), .. spares])).ShouldBeNull();
    }

    [Fact]
    public void A_draining_group_is_not_filled()
    {
        var map = SlotMap.Initial.With(new GroupSlots("g2", RangeSet.None, RangeSet.None, IsDraining: true));
        Next(View([.. G1, Of(4, "g2", registered: 1), Of(5)]) with { Map = map }).ShouldBeNull();
    }

    private static Placement View(params NodeHeartbeat[] heartbeats)
    {
        string[] members = [.. heartbeats.Select(static c => c.Group).Where(static g => g != SlotMap.SpareGroup)];
        return new Placement(3, SlotMap.Initial, heartbeats, members, members);
    }

    private static string? Next(Placement view) => view.Next() is var (spare, group) ? $"{spare.Name} {group}" : null;

    private static string PlaceAll(NodeHeartbeat[] heartbeats)
    {
        while (View([.. Enumerable.Reverse(heartbeats)]).Next() is var (spare, group))
            heartbeats[Array.IndexOf(heartbeats, spare)] = spare with { Group = group };
        return string.Join(' ', heartbeats.Select(static heartbeat => heartbeat.Group));
    }
}
