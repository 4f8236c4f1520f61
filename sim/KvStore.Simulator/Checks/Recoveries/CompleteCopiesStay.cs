using KvStore.Core.Log.Reading;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.TestKit;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Recoveries;

/// <summary>
/// A node never gives up a complete copy before it has another. While it loads, its folder still has the old one. If
/// it founds a database instead, that has everything of a copy that it gave up.
/// </summary>
internal sealed class CompleteCopiesStay(RunView view) : Invariant(view)
{
    // A power cut can undo the end of a load, so every copy that a folder has had may be its last one.
    private readonly Dictionary<Machine, (DiskPast Disk, List<DiscardedEntries> Copies)> _given = [];

    public override string Name => "complete copies stay";

    public override bool Applies => View.Plan.Durability is not null;

    public override void OnRebuildBegun(Machine machine)
    {
        if (!machine.Process!.WasComplete || DiskPast.Of(machine) is not { } disk)
            return;
        var replica = machine.Process.Replica!;
        _given[machine] = (disk, replica.Data.EntryCount == 0 ? [] : [.. CopiesOf(machine), new(replica)]);
    }

    public override void AtCheckpoint(Machine machine)
    {
        var replica = machine.Process!.Replica!;
        if (replica.Status.IsComplete || CopiesOf(machine).Count == 0)
            return;
        Checked();
        if (NodeInspection.StageOf(replica).Source is not null && !HasCompleteCopy(machine))
            Fail($"{machine} is still loading, and its folder has no complete copy any more");
    }

    public override void OnFounded(Machine machine)
    {
        if (CopiesOf(machine) is not [.., var last] copies)
            return;
        Checked();
        View.Coverage.Hit("a node founded a database on its old copy");
        var replica = machine.Process!.Replica!;
        var nowMs = View.LatestClockMs;
        if (!copies.Exists(copy => copy.FindMissing(replica, nowMs) is null))
            Fail($"{machine} serves a database that lacks {last.FindMissing(replica, nowMs)} of its old copy");
    }

    private static bool HasCompleteCopy(Machine machine)
    {
        var disk = machine.Disk!.AfterKill(new Random(0));
        var items = new Completions();
        using var reader = new SalvageReader(disk.Files, disk.Open, machine.Process!.Replica!.Persistence.Folder);
        while (!items.HasAny && !reader.Step(int.MaxValue, items))
        {
        }
        return items.HasAny;
    }

    private List<DiscardedEntries> CopiesOf(Machine machine)
    {
        if (!_given.TryGetValue(machine, out var given) || !IsIntact(machine))
            return [];
        if (Omit(machine.WasFull ? "nodes whose disk was full" : null))
            return [];
        return DiskPast.Of(machine)?.HasKeptAllSince(given.Disk, isAlwaysSynced: true) == true ? given.Copies : [];
    }

    private sealed class Completions : LogItemSink
    {
        public bool HasAny { get; private set; }

        public override void Apply(LogItem item) => HasAny |= item is ReadyItem;
    }
}
