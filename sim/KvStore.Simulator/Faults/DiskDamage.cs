using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Faults;

/// <summary>Damages and replaces disks, and applies the remedies of docs/operations/durability.md.</summary>
internal sealed class DiskDamage(SimulatedCluster cluster, FaultModel model, CoverageCounts coverage)
{
    /// <summary>Flips a bit; false if the disk has none that is synced.</summary>
    public bool Rot(Machine machine) => machine.Disk!.Rot() is not null && OnRotten(machine);

    /// <inheritdoc cref="SimulatedDisk.RotNewest"/>
    public bool RotNewest(Machine machine, bool inSnapshot) => machine.Disk!.RotNewest(inSnapshot) && OnRotten(machine);

    /// <summary>Flips a certain bit of a file's data.</summary>
    public void Rot(Machine machine, MountedFile file, long offset, int bit)
    {
        file.Content.Flip(new DiskRot(file.Name, offset, bit, RotPlace.Data));
        machine.Disk!.Counters.RottenBits++;
        OnRotten(machine);
    }

    public bool MayShorten(Machine machine) =>
        machine is { IsRunning: true, Disk: not null, AcceptsDamage: false, Process.Replica.Ready: true }
        && model.MayAcceptDamage(machine);

    /// <summary>Kills a node and takes the end of its log, or all of it; false beyond the fault model.</summary>
    public bool Shorten(Machine machine, Random random)
    {
        if (!MayShorten(machine))
            return false;
        cluster.Kill(machine);
        var disk = machine.Disk!;
        var current = disk.Files.Select(SegmentMarker.Parse).LastOrDefault(static m => m is not null) ?? default;
        var segment = LogFormat.SegmentName(current.Segment);
        switch (random.Next(3))
        {
            case 0:
                disk.Truncate(segment, current.SizeBytes, random);
                break;
            case 1:
                disk.Delete(name => LogFormat.TrySegment(name, out var number) && number >= current.Segment);
                break;
            default:
                var keepsMarker = random.Next(2) == 0;
                disk.Delete(name => IsLogFile(name) || (!keepsMarker && SegmentMarker.Parse(name) is not null));
                break;
        }
        // Such a node starts empty, and only its vote is in question.
        if (!disk.Files.Any(IsLogFile))
            machine.ReportedSynced = machine.ReportedEarlier = VersionVector.Empty;
        machine.IsDamaged = machine.MayRefuseStart = true;
        model.OnShortened(machine);
        return true;
    }

    public void Wipe(Machine machine)
    {
        machine.Disk?.Wipe();
        machine.ReportedSynced = machine.ReportedEarlier = VersionVector.Empty;
        machine.RottenBits = 0;
        machine.IsDamaged = machine.MayRefuseStart = machine.AcceptsDamage = false;
        model.OnDestroyed(machine);
    }

    /// <summary>Kills a node, and replaces its folder by an older copy.</summary>
    public void PutBack(Machine machine, SimulatedDisk copy)
    {
        cluster.Kill(machine);
        machine.Disk!.Restore(copy);
        machine.IsDamaged = machine.MayRefuseStart = true;
        machine.ReportedSynced = machine.ReportedEarlier = VersionVector.Empty;
    }

    /// <summary>Has a stopped machine start with whatever is left of its log.</summary>
    public void Accept(Machine machine)
    {
        machine.AcceptsDamage = true;
        machine.ReportedSynced = machine.ReportedEarlier = VersionVector.Empty;
        model.OnDamaged(machine);
    }

    /// <summary>
    /// Copies the folder of a node that serves. The result kills the node and puts the copy back, or returns false.
    /// </summary>
    public Func<bool>? Copy(Machine machine, Random random)
    {
        if (machine is not { IsRunning: true, Disk: { } disk, Process.Replica: { Ready: true } replica })
            return null;
        var (copy, id) = (disk.Clone(random), replica.Status.ReplicaId);
        return () => machine.Process is { Lifetime.IsAlive: true, HasRecovered: true }
            && machine.Process.Replica!.Status.ReplicaId == id
            && Restore(machine, copy);
    }

    /// <summary>Replaces a disk that its node has refused, or accepts the damage if its data is needed.</summary>
    public void RemedyRefusal(Machine machine)
    {
        if (machine.Process?.Failure is not DataFolderException || machine.Process.HasFailedToRead)
            return;
        coverage.Hit("a damaged folder was refused");
        if (machine.AcceptsDamage || (model.MayLoseData(machine) && !model.IsAwaitedAsDonor(machine)))
            Wipe(machine);
        else
            Accept(machine);
    }

    /// <summary>Runs <c>kv keep</c> at each damaged node that asks for it.</summary>
    public static void AnswerQuestions(SimulatedCluster cluster, EventQueue queue, CoverageCounts coverage)
    {
        foreach (var machine in cluster.Running)
        {
            if (machine.Process!.Replica?.Persistence.Salvage.Question is null)
                continue;
            coverage.Hit("an operator accepted a possible loss");
            machine.Process.Tell(queue, "KVDATA KEEP\n");
        }
    }

    private static bool IsLogFile(string name) =>
        LogFormat.TrySegment(name, out _) || LogFormat.TrySnapshot(name, out _);

    private bool OnRotten(Machine machine)
    {
        machine.IsDamaged = machine.MayRefuseStart = true;
        machine.RottenBits++;
        model.OnDamaged(machine);
        return true;
    }

    private bool Restore(Machine machine, SimulatedDisk copy)
    {
        if (!model.MayAcceptDamage(machine))
            return false;
        PutBack(machine, copy);
        Accept(machine);
        coverage.Hit("an older copy was restored");
        return true;
    }
}
