using KvStore.Core;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// No node ends for a reason of its own: only where its disk failed, or was damaged, may it refuse to go on.
/// </summary>
internal sealed class NodesRun(RunView view) : Invariant(view)
{
    public override string Name => "nodes run";

    public override void AtCheckpoint(Machine machine) => Look();

    public override void OnStarted(Machine machine) => Look();

    public override void AtEnd() => Look();

    private void Look()
    {
        Checked();
        foreach (var machine in View.Cluster.Machines)
        {
            if (machine.Process is not { HasFailed: true } process)
                continue;
            if (process.Failure is DiskFailedException && machine.Disk?.Counters.FailedSyncs > 0)
                continue;
            if (process.Failure is DataFolderException && machine.MayRefuseStart)
                continue;
            // A start fails at any read that fails, also that of a patch's base.
            if (process.HasFailedToRead && machine.Reads!.Explains(process.Failure!.Message))
                continue;
            // UpgradesAreSafe judges this.
            if (process.Failure is OutdatedBuildException)
                continue;
            Fail($"{machine} has ended: {process.Failure}");
        }
    }
}
