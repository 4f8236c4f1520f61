using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability.Models;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// Where all clients ask for a quorum, what they see is linearizable, key by key, whatever node each of them talks to,
/// and whatever clocks, disks, networks and processes do.
/// <para>
/// A majority is promised to hold what was answered as long as a minority loses its data: memory with the process, a
/// disk that was replaced or damaged, contents that were given up. All of these are forgotten by the registry. Where
/// more voters are than a minority, since all had what the others have, the history is checked up to there. Before all
/// have for the first time, none may be. Machines that join may also found a cluster of their own, with as many voters
/// as the first had; those of them that give way count too.
/// </para>
/// </summary>
internal sealed class QuorumIsLinearizable(RunView view) : Invariant(view)
{
    private readonly Dictionary<Machine, ReplicaId> _data = [];
    private readonly HashSet<Machine> _gaveWay = [];
    private HashSet<ReplicaId> _voters = [];

    // An operator may take the vote from some, and then fewer have what was answered.
    private int _fewestVoters;
    private TimeSpan _lookedAt = TimeSpan.MinValue;
    private TimeSpan _soundAt;
    private bool _isOver;

    public override string Name => "a quorum is linearizable";

    private bool IsWanted => View.Plan.Workload.Level > ConsistencyLevel.Leader;

    public override void OnRebuildBegun(Machine machine) => _gaveWay.Add(machine);

    public override void AtCheckpoint(Machine machine)
    {
        if (!IsWanted || _isOver || View.Now == _lookedAt)
            return;
        _lookedAt = View.Now;
        var replicas = View.Cluster.Running
            .Where(static m => m.Process is { HasRecovered: true, Replica: not null })
            .Select(static m => m.Process!.Replica!)
            .ToList();
        _fewestVoters = replicas.Select(static r => CountVoters(r)).Append(_fewestVoters).Min();
        // Asked first: those that are left are soon sound again.
        _isOver = _voters.Count > 0
            ? Math.Max(CountLost(replicas), _gaveWay.Count) > (Math.Max(_fewestVoters, View.Plan.Nodes) - 1) / 2
            : HasLostAny();
        if (_isOver || !AreSound(replicas))
            return;
        (_voters, _soundAt) = ([.. replicas[0].Status.Registry.Current.Select(static e => e.ReplicaId)], View.Now);
        _fewestVoters = CountVoters(replicas[0]);
        _gaveWay.Clear();
    }

    public override string? WhatIsUnsettled() =>
        View.Cluster.Running.FirstOrDefault(
            static m => m.Process?.Replica is not { } r || !HasItsVote(r)) is { } machine
            ? $"{machine} does not vote"
            : null;

    public override void AtEnd()
    {
        if (!IsWanted)
            return;
        var end = _isOver ? _soundAt : TimeSpan.MaxValue;
        View.Coverage.Hit(_isOver ? "check quorums up to the loss of a majority" : "check quorums to the end");
        foreach (var (key, calls) in Split(View.History, end, IsConditional))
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

    /// <summary>Whether every voter is there, and has what the others have.</summary>
    private static bool AreSound(List<Replica> replicas) =>
        replicas.Count > 0
        && replicas.TrueForAll(r => HasItsVote(r) && r.Status.Registry.Hash == replicas[0].Status.Registry.Hash)
        && replicas[0].Status.Registry.Current.Count() == replicas.Count;

    private static bool HasItsVote(Replica replica) => replica.Quorum.IsVoting || replica.Quorum.HasLostVote;

    private static int CountVoters(Replica replica) => replica.Status.Registry.Current.Count(static e => e.Votes);

    private int CountLost(List<Replica> replicas)
    {
        var registries = replicas.Select(static r => r.Status.Registry).Where(static r => r.Entries.Count > 0).ToList();
        return _voters.Count(id => registries.Exists(r => r.Find(id) is null or { Forgotten: true }));
    }

    private bool HasLostAny()
    {
        foreach (var machine in View.Cluster.Running.Where(static m => m.Process?.Replica is not null))
        {
            var data = machine.Process!.Replica!.Status.ReplicaId;
            if (_data.TryAdd(machine, data) || _data[machine] == data)
                continue;
            return true;
        }
        return false;
    }

    /// <summary>The calls on each key and field, up to a time.</summary>
    public static IEnumerable<(string Key, List<KeyCall> Calls)> Split(
        ClientHistory history, TimeSpan end, bool isConditional)
    {
        var operations = history.Operations.Where(o => o.Call < end).ToList();
        var flushes = operations.Where(static o => o.Command is "FLUSHALL" or "FLUSHDB").ToList();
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
