using KvStore.Core.Backup;
using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Versioning;
using KvStore.Node.Log;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// Every acknowledged write is in the database, superseded by a later write, or set aside, unless all its copies were
/// destroyed. <see cref="AcknowledgedWritesSurvive"/> holds a machine to its writes until it begins a rebuild; this
/// takes over from there. Once the machine has loaded again, every value that it had must be in a backup that
/// survives a power cut. Only a replaced or damaged disk releases it. A replica that the voters forgot owes only the
/// values that no other machine has applied.
/// </summary>
internal sealed class DiscardedDataIsSetAside(RunView view) : Invariant(view)
{
    private readonly Dictionary<Machine, (DiscardedEntries Entries, DiskPast Disk)> _discarded = [];
    private readonly Dictionary<Machine, VersionVector> _applied = [];

    public override string Name => "discarded data is set aside";

    public override bool Applies => View.Plan.Durability is not null;

    public override void OnRebuildBegun(Machine machine)
    {
        if (machine.Process!.WasComplete && DiskPast.Of(machine) is { } disk)
        {
            Check(machine);
            foreach (var peer in View.Recovered)
                NoteApplied(peer);
            _discarded[machine] = (new DiscardedEntries(machine.Process.Replica!), disk);
            if (machine.Process.Replica!.Persistence.KnowsUnreplicated)
                _discarded[machine].Entries.Replicated(version => HasReachedPeer(machine, version));
        }
    }

    public override void OnRecovered(Machine machine)
    {
        if (_discarded.TryGetValue(machine, out var discarded)
            && !discarded.Entries.IsResumedBy(machine.Process!.Replica!))
            _discarded.Remove(machine);
    }

    public override void OnEnding(Machine machine) => NoteApplied(machine);

    public override void AtCheckpoint(Machine machine)
    {
        NoteApplied(machine);
        if (machine.Process!.Replica!.Status.IsComplete)
            Check(machine);
    }

    private void NoteApplied(Machine machine) => _applied[machine] = VersionVector.Max(
        _applied.GetValueOrDefault(machine, VersionVector.Empty), machine.Process!.Replica!.Status.Vector());

    private bool HasReachedPeer(Machine machine, VersionStamp version) =>
        View.Ledger.Of(version.Incarnation).FirstOrDefault(w => w.Version == version) is { } written
        && _applied.Any(peer => peer.Key != machine && peer.Value[written.Origin].Number >= written.Number);

    private void Check(Machine machine)
    {
        if (!_discarded.Remove(machine, out var discarded)
            || machine.IsDamaged
            || DiskPast.Of(machine)?.HasKeptAllSince(discarded.Disk, isAlwaysSynced: true) != true)
            return;
        var left = machine.Disk!.AfterPowerCut(View.Random, PowerLoss.All);
        foreach (var name in left.Files.Where(SetAsideBackups.IsBackup))
            Read(left, name, discarded.Entries);
        if (discarded.Entries.FindLost(View.LatestClockMs) is { } lost)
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
