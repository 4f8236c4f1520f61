using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// What a process has told others that it had synced is there when the machine comes back, whatever ended the process.
/// </summary>
internal sealed class SyncedHonesty(RunView view) : Invariant(view)
{
    public override string Name => "synced honesty";

    public override void AtCheckpoint(Machine machine) => Report(machine);

    public override void OnEnding(Machine machine) => Report(machine);

    // In memory it begins with nothing, as another store.
    public override void OnStarted(Machine machine)
    {
        if (machine.Disk is null)
            machine.ReportedSynced = machine.ReportedEarlier = VersionVector.Empty;
    }

    // It holds another's data from then on, and has said so.
    public override void OnRebuildBegun(Machine machine) =>
        machine.ReportedSynced = machine.ReportedEarlier = VersionVector.Empty;

    // The part that an operator has accepted begins another generation.
    public override void OnFounded(Machine machine)
    {
        if (View.Cluster.Operator.AcceptedParts.ContainsKey(machine.Process!))
            OnRebuildBegun(machine);
    }

    // No peer has those writes, so none relies on that report.
    public override void OnTruncating(Machine machine, TruncationItem truncation)
    {
        machine.ReportedSynced = UpTo(truncation, machine.ReportedSynced);
        machine.ReportedEarlier = UpTo(truncation, machine.ReportedEarlier);
    }

    public override void OnRecovered(Machine machine)
    {
        if (machine.Disk is null)
            return;
        // A node that has noticed the damage claims nothing until it is repaired, like one that an operator told.
        var isRepairing = machine.Process!.Replica!.Persistence is { NeedsDonor: true } or { Pool.IsAwaited: true };
        if (machine.MayRefuseStart && isRepairing)
            OnRebuildBegun(machine);
        if (IsIntact(machine))
            Look(machine.ToString(), machine, machine.Process!.Replica!);
        else if (machine.RottenBits <= 1 && !Covers(machine.Process!.Replica!.Status.Vector(), Known(machine)))
            Fail(
                $"{machine} has started from a damaged disk without what it is known to have synced, {Known(machine)}: it holds {machine.Process.Replica.Status.Vector()}");

        // The loss of the last record has now been judged, and must not look like an older one at the next start.
        machine.ReportedSynced = VersionVector.Min(machine.ReportedSynced, machine.Process!.Replica!.Status.Vector());
        machine.MayRefuseStart = machine.IsDamaged || isRepairing;
    }

    public override void OnLeft(string what, Machine machine, Replica left)
    {
        Report(machine);
        Look(what, machine, left);
    }

    public override void AtEnd()
    {
        foreach (var machine in View.Recovered.Where(IsIntact))
            Look(machine.ToString(), machine, machine.Process!.Replica!);
    }

    private void Look(string what, Machine machine, Replica replica)
    {
        if (machine.ReportedSynced.Any())
            Checked();
        if (!Covers(replica.Status.Vector(), machine.ReportedSynced))
            Fail($"{machine} has said that it synced {machine.ReportedSynced}, "
                + $"and {what} holds {replica.Status.Vector()}");
    }

    // But under Always, nothing is reported before a synced record says that it was synced.
    private VersionVector Known(Machine machine) =>
        View.Plan.Durability?.Fsync == FsyncPolicy.Always ? machine.ReportedEarlier : machine.ReportedSynced;

    private static void Report(Machine machine)
    {
        var synced = VersionVector.Max(machine.ReportedSynced, machine.Process!.Replica!.Status.Synced);
        if (!Covers(machine.ReportedSynced, synced))
            machine.ReportedEarlier = machine.ReportedSynced;
        machine.ReportedSynced = synced;
    }

    private static VersionVector UpTo(TruncationItem truncation, VersionVector reported) => new(reported.Select(entry =>
        entry.Key == truncation.Origin && entry.Value.Number > truncation.End.Number
            ? new(entry.Key, truncation.End)
            : entry));

    private static bool Covers(VersionVector held, VersionVector reported) =>
        reported.All(
            entry => held[entry.Key].Number >= entry.Value.Number
                && (held[entry.Key].IsClosed || !entry.Value.IsClosed));
}
