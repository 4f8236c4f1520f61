using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability.Models;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// Where all clients ask for a quorum, what they see is linearizable, key by key, whatever node each of them talks to,
/// and whatever clocks, disks, networks and processes do, for as long as a majority keeps its data
/// (<see cref="MajorityWatch"/>).
/// </summary>
internal sealed class QuorumIsLinearizable(RunView view) : Invariant(view)
{
    private const int RepeatedFlushes = 3;

    public override string Name => "a quorum is linearizable";

    public override bool Applies => View.Plan.Workload.Level > ConsistencyLevel.Leader;

    public override void OnRebuildBegun(Machine machine) => View.Of(machine.Group).Majority.OnRebuildBegun(machine);

    public override void AtCheckpoint(Machine machine) => View.Of(machine.Group).Majority.Look();

    public override void AtEnd()
    {
        foreach (var (key, calls) in Split(View))
        {
            var end = EndOf(key);
            List<KeyCall> judged = [.. calls.Where(c => c.Call < end).Select(c => c.Until(end))];
            Check(new KeySegments(key, judged, MachineMs, View.EarlyMs));
        }
    }

    // A key depends on the groups that have had its slot, and after their fork on all groups.
    private TimeSpan EndOf(string key)
    {
        var holders = View.Forks.HoldersOf(Covering.SlotOf(key)).ToList();
        var isForked = holders.Exists(View.Forks.Affects);
        // The watch errs towards excusing, and within the fault model a majority always has its data.
        if (!isForked && View.Plan.IsWithinFaultModel)
            return TimeSpan.MaxValue;
        var end = (isForked ? View.Groups : holders.Select(View.Of)).Min(group => group.Majority.SoundUntil);
        if (isForked && !View.IsAtRest && View.Forks.At < end)
        {
            Excuse(View.Forks.Cause);
            return View.Forks.At;
        }
        if (end < TimeSpan.MaxValue)
            Excuse("a majority lost its data");
        return end;
    }

    private static long MachineMs => MachineClock.Beginning.ToUnixTimeMilliseconds();

    /// <summary>The calls on each key and field.</summary>
    public static IEnumerable<(string Key, List<KeyCall> Calls)> Split(RunView view)
    {
        var operations = view.History.Operations;
        // A group that gains a range during a flush is flushed again.
        var flushes = operations.Where(static o => o.Command is "FLUSHALL" or "FLUSHDB")
            .SelectMany(flush => Enumerable.Repeat(flush, view.Plan.Groups > 1 ? RepeatedFlushes : 1))
            .ToList();
        return operations.SelectMany(static o => IsOnHash(o.Arguments) ? KeyCall.OfFields(o) : KeyCall.Of(o))
            .GroupBy(static c => c.Key, StringComparer.Ordinal)
            .Select(group => (group.Key, Calls: group
                .Concat(flushes.SelectMany(flush => KeyCall.OfFlush(flush, group.Key)))
                .OrderBy(static c => c.Call)
                .ToList()));
    }

    private static bool IsOnHash(string[] command) =>
        command is [_, var key, ..] && key.StartsWith("hash:", StringComparison.Ordinal);
}
