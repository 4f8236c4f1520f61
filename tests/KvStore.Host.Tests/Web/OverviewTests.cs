using KvStore.Core.Replication.Entries;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Hosting.Web;
using KvStore.Node.Observation;
using static KvStore.Host.Tests.Web.Statuses;

namespace KvStore.Host.Tests.Web;

public sealed class OverviewTests
{
    private static readonly RangeSet Upper = RangeSet.All.Highest(16);

    private static readonly SlotMap Growing = new()
    {
        Groups = [new("g1", RangeSet.All, RangeSet.All.Without(Upper)), new("g2", RangeSet.None, Upper)],
    };

    [Fact]
    public void Slots_are_split_into_those_that_stay_wait_and_move()
    {
        var move = new SlotMove(1, "g1", "g2", RangeSet.All.Highest(4), new(1), new(2), MovePhase.Copying);
        var overview = Overview.Of(With(Growing with { Move = move }, NodeTraits.Leader), TimeSpan.Zero, 0);
        overview.Slots.ShouldBe(
        [
            new SlotRun(0, 12287, "g1", "g1", IsMoving: false),
            new SlotRun(12288, 15359, "g1", "g2", IsMoving: false),
            new SlotRun(15360, 16383, "g1", "g2", IsMoving: true),
        ]);
        overview.Rebalance!.SlotsLeft.ShouldBe(4096);
        overview.Rebalance.Move.ShouldBe(new MoveLine("g1", "g2", 1024, "copying", 0, 0));

        var aborted = With(Growing with { Move = move with { Phase = MovePhase.Aborted } }, NodeTraits.Leader);
        Overview.Of(aborted, TimeSpan.Zero, 0).Slots.ShouldAllBe(static run => !run.IsMoving);
    }

    [Fact]
    public void Each_warning_names_its_action_and_target()
    {
        var failed = new SlotMap { Groups = SlotMap.Initial.Groups, Plan = new(1, new(1), 0, "out of memory") };
        (NodeStatus Status, string? Action, string? Target)[] cases =
        [
            (Well with { Replication = Well.Replication with { Diverged = 1 } }, "repair", null),
            (Well with { Replication = Well.Replication with { DigestMismatches = 1 } }, "leave", "n1"),
            (Well with { Replication = Well.Replication with { Away = [new("n3", 600)] } }, "forget", "n3"),
            (Well with { Rival = new(["n2"], IsPreferred: false) }, "keep", "n1"),
            (Well with { Log = Well.Log with { SetAsideConcerns = [new("data", "p", "r", "merge", "old.backup")] } },
                "merge", "old.backup"),
            (Well with { Log = Well.Log with { Scrub = new(1, 1, 1, IsDamaged: true, "a file") } }, null, null),
            (Well with { AwaitedMajority = "waiting for n2" }, null, null),
            (Well with { ClustersOutside = 1 }, "heal", null),
            (Well with { Members = [Well.Members[1] with { State = "unreachable" }] }, "down", "n2"),
            (Well with { SnapshotFailure = "disk full" }, "snapshot", null),
            (Well with { Upkeep = new() { Capacity = new(BoundKind.Limit, 99, "n1") { UsedBytes = 95 } } },
                "keys", null),
            (Well with { Clients = Well.Clients with { Connected = 95 } }, "clients", null),
            (With(Growing, NodeTraits.None), "cancel", null),
            (With(failed, NodeTraits.Leader), "rebalance", null),
        ];
        foreach (var (status, action, target) in cases)
        {
            var warning = Overview.Of(status, TimeSpan.Zero, 0).Warnings.ShouldHaveSingleItem(action);
            (warning.Action, warning.Target).ShouldBe((action, target));
        }
    }

    private static NodeStatus With(SlotMap map, NodeTraits second) => Well with
    {
        Shards = new(
            map, "g1", [Statuses.Node("n1", "g1", NodeTraits.Leader), Statuses.Node("n2", "g2", second)], groupSize: 1),
    };
}
