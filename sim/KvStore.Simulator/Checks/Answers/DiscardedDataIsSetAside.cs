using KvStore.Core.Backup;
using KvStore.Core.Log;
using KvStore.Core.TestKit;
using KvStore.Node.Log;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// Every acknowledged write is in the database, superseded by a later write, or set aside, unless all its copies were
/// destroyed. <see cref="AcknowledgedWritesSurvive"/> holds a machine to its writes until it begins a rebuild; this
/// takes over from there. Once the machine has loaded again, every value that it had must be in a backup that
/// survives a power cut. Only a replaced or damaged disk releases it. <see cref="ReturnsAreWhole"/> judges a replica
/// that the voters forgot.
/// </summary>
internal sealed class DiscardedDataIsSetAside(RunView view) : Invariant(view)
{
    private readonly Dictionary<Machine, (DiscardedEntries Entries, DiskPast Disk)> _discarded = [];

    public override string Name => "discarded data is set aside";

    public override bool Applies => View.Plan.Durability is not null;

    public override void OnRebuildBegun(Machine machine)
    {
        if (machine.Process!.WasComplete && DiskPast.Of(machine) is { } disk)
        {
            Check(machine);
            if (!machine.Process.Replica!.Returns.KnowsUnreplicated)
                _discarded[machine] = (new DiscardedEntries(machine.Process.Replica), disk);
        }
    }

    public override void OnRecovered(Machine machine)
    {
        if (_discarded.TryGetValue(machine, out var discarded)
            && !discarded.Entries.IsResumedBy(machine.Process!.Replica!))
            _discarded.Remove(machine);
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (machine.Process!.Replica!.Status.IsComplete)
            Check(machine);
    }

    /// <summary>Describes the entries that a power cut would leave in no backup, unless the disk has failed.</summary>
    public static string? FindLost(Invariant judge, Machine machine, DiscardedEntries entries, DiskPast? since)
    {
        if (machine.IsDamaged || DiskPast.Of(machine)?.HasKeptAllSince(since, isAlwaysSynced: true) != true)
        {
            judge.Omit(DamagedDisks);
            return null;
        }
        var left = machine.Disk!.AfterPowerCut(judge.View.Random, PowerLoss.All);
        foreach (var name in left.Files.Where(SetAsideBackups.IsBackup))
            Read(left, name, entries);
        return entries.FindLost(judge.View.LatestClockMs);
    }

    private void Check(Machine machine)
    {
        if (!_discarded.Remove(machine, out var discarded))
            return;
        if (FindLost(this, machine, discarded.Entries, discarded.Disk) is { } lost)
            Fail($"{machine} has discarded {lost}");
        Checked();
    }

    private static void Read(IDisk disk, string name, DiscardedEntries entries)
    {
        using var file = disk.Open(name);
        var backup = new BackupDecoder(file.Length, (offset, into) => file.Read(offset, into));
        while (backup.TryRead(out var records, out _))
            entries.Saved(records.Span);
    }
}
