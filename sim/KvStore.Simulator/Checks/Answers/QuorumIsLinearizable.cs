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

    private readonly Dictionary<RunView, MajorityWatch> _majorities =
        view.Groups.ToDictionary(static group => group, static group => new MajorityWatch(group));

    public override string Name => "a quorum is linearizable";

    private bool IsWanted => View.Plan.Workload.Level > ConsistencyLevel.Leader;

    public override void OnRebuildBegun(Machine machine) => _majorities[View.Of(machine.Group)].OnRebuildBegun(machine);

    public override void AtCheckpoint(Machine machine)
    {
        if (IsWanted)
            _majorities[View.Of(machine.Group)].Look();
    }

    public override string? WhatIsUnsettled() =>
        View.Running.FirstOrDefault(
            static m => m.Process?.Replica is not { } r || !MajorityWatch.HasItsVote(r)) is { } machine
            ? $"{machine} does not vote"
            : null;

    public override void AtEnd()
    {
        if (!IsWanted)
            return;
        var end = _majorities.Values.Min(static majority => majority.SoundUntil);
        View.Coverage.Hit(
            end < TimeSpan.MaxValue ? "check quorums up to the loss of a majority" : "check quorums to the end");
        foreach (var (key, calls) in Split(View, end, IsConditional))
        {
            var segments = new KeySegments(key, calls, MachineMs, OneNodeIsLinearizable.EarlyMs(View.Plan));
            if (segments.Check() is { } violation)
                Fail(violation);
            View.Coverage.Hit("check keys of quorums found linearizable");
            View.Coverage.Hit("check calls on keys of quorums", segments.Checked);
            View.Coverage.Hit("check segments of keys undecided", segments.Undecided);
        }
    }

    private bool IsConditional => View.Plan.Workload.Level == ConsistencyLevel.Linearizable;

    private static long MachineMs => MachineClock.Beginning.ToUnixTimeMilliseconds();

    /// <summary>The calls on each key and field, up to a time.</summary>
    public static IEnumerable<(string Key, List<KeyCall> Calls)> Split(
        RunView view, TimeSpan end, bool isConditional)
    {
        var operations = view.History.Operations.Where(o => o.Call < end).ToList();
        // A group that gains a range during a flush is flushed again.
        var flushes = operations.Where(static o => o.Command is "FLUSHALL" or "FLUSHDB")
            .SelectMany(flush => Enumerable.Repeat(flush, view.Plan.Groups > 1 ? RepeatedFlushes : 1))
            .ToList();
        return operations.SelectMany(static o => IsOnHash(o.Arguments) ? KeyCall.OfFields(o) : KeyCall.Of(o))
            .Where(c => isConditional || !c.Key.StartsWith("counter:", StringComparison.Ordinal))
            .Select(c => isConditional ? c : WithoutCount(c))
            .GroupBy(static c => c.Key, StringComparer.Ordinal)
            .Select(group => (group.Key, Calls: group
                .Concat(flushes.SelectMany(flush => KeyCall.OfFlush(flush, group.Key)))
                .Select(c => c.Return < end ? c : c with { Return = null })
                .OrderBy(static c => c.Call)
                .ToList()));
    }

    private static bool IsOnHash(string[] command) =>
        command is [_, var key, ..] && key.StartsWith("hash:", StringComparison.Ordinal);

    // Two that delete a key at once both find it: how many were there is as of a moment, and not of the deletion.
    private static KeyCall WithoutCount(KeyCall call) =>
        call is { Arguments: ["DEL", var key], IsKnown: true } && call.Reply != KeyReply.Of(0)
            ? call with { Arguments = ["FLUSHALL", key], Reply = KeyReply.Ok }
            : call;
}
