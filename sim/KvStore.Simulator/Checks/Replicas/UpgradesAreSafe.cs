using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Cluster.InstalledBuild;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// The new protocol is activated only when no registered replica can go back. Until then no node gets a message that it
/// cannot read, and none ever gets such a folder. The active version never falls, and in the end it rises.
/// </summary>
internal sealed class UpgradesAreSafe(RunView view) : Invariant(view)
{
    private readonly HashSet<ulong> _activated = [];
    private readonly HashSet<(ReplicaId Replica, ulong Cluster)> _using = [];
    private readonly HashSet<Machine> _upgraded = [];

    public override string Name => "upgrades are safe";

    public override bool Applies => View.Plan.HasUpgrades;

    public override void OnStarted(Machine machine)
    {
        if (machine.Build.Protocol == New)
            _upgraded.Add(machine);
        else if (_upgraded.Remove(machine))
            View.Coverage.Hit("a node went back to the old build");
    }

    public override void AfterEvent()
    {
        foreach (var machine in View.Machines)
        {
            // A node that was forgotten, or joins, may find the cluster ahead of it.
            if (machine.Process?.Failure is { } failure && (failure.InnerException is OutdatedBuildException
                || (failure is OutdatedBuildException && _activated.Count == 0)))
                Fail($"{machine} has ended: {failure.Message}");
            if (machine.Process?.LastReplica?.Upgrades is not { } upgrades)
                continue;
            if (upgrades.Item is { Active: New } item && _activated.Add(item.Cluster))
                CheckActivation(machine, item.Cluster);
            if (upgrades.Unreadable is { } message && _activated.Count == 0)
                Fail($"{machine} has the old build, and was sent {message}");
        }
    }

    public override void OnRecovered(Machine machine) => AtCheckpoint(machine);

    public override void OnEnding(Machine machine) => AtCheckpoint(machine);

    public override void AtCheckpoint(Machine machine) => OnLeft($"{machine}", machine, machine.Process!.Replica!);

    public override void OnLeft(string what, Machine machine, Replica left)
    {
        var own = left.Upgrades.Own;
        var key = (left.Status.ReplicaId, own.Cluster);
        if (own.Active < New && _using.Contains(key) && IsIntact(machine))
            Fail($"{what}: the active protocol has fallen to {own.Active}");
        if (own.Active == New && left == machine.Process!.Replica)
            _using.Add(key);
    }

    public override string? WhatIsUnsettled() =>
        View.Forks.Cause is null
        && View.Running.All(static m => m.Build.Protocol == New)
        && View.Recovered.FirstOrDefault(static m => !m.IsSpare && m.Process!.Replica!.Upgrades.Active < New)
            is { } late
            ? $"all nodes have the new build, and {late} does not use its protocol"
            : null;

    private void CheckActivation(Machine first, ulong cluster)
    {
        Checked();
        View.Coverage.Hit("the new protocol was activated");
        var serving = View.Recovered.Select(static m => m.Process!.Replica!)
            .Where(replica => replica.Ready && replica.Upgrades.Own.Cluster == cluster).ToList();
        foreach (var machine in View.Machines.Where(m => m != first))
        {
            var replica = machine.Process?.LastReplica;
            if (replica is not { Status.IsComplete: true, Persistence.IsRecovering: false })
                continue;
            var peers = serving.FindAll(peer => peer.Groups.Name == machine.Group);
            if (peers.Count > 0
                && peers.TrueForAll(p => p.Status.Registry.Find(replica.Status.ReplicaId) is { Forgotten: false })
                && replica.Upgrades.Own.Required < New
                && IsIntact(machine)
                && IsKnown(machine, first.Process!))
                FailUnlessForked($"{first} activated protocol {New} while {machine} could go back", machine.Group);
        }
    }

    // Nothing records a group before the slot map does. After a restart, it joins like a new one.
    private bool IsKnown(Machine machine, NodeProcess to)
    {
        var groups = to.LastReplica!.Groups;
        var isKnown = groups.Name == machine.Group
            || groups.Map.Groups.Any(group => group.Name == machine.Group)
            || to.Membership.State.Members.Any(member => member.Address.Host == machine.Name);
        return !Omit(isKnown ? null : "absent groups that are not in the slot map");
    }
}
