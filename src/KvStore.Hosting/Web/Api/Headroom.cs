using KvStore.Backup;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Web.Api;

/// <summary>Leaves a serving node half of a resource that was free when a restore began.</summary>
internal sealed class Headroom(string name, Func<long> freeBytes)
{
    private readonly long _reservedBytes = freeBytes() / 2;

    /// <summary>The resources that a restore takes outside the store's own limits.</summary>
    public static Headroom[] OfThisProcess() =>
    [
        new("memory", static () => MachineMemory.PhysicalBytes - Environment.WorkingSet),
        new("space in TMPDIR", static () => new DriveInfo(Path.GetTempPath()).AvailableFreeSpace),
    ];

    /// <summary>Throws if less than that half is left.</summary>
    public void Check()
    {
        if (freeBytes() < _reservedBytes)
        {
            throw new BackupException(
                $"nothing was changed: this node has too little free {name}; run kv restore on another machine");
        }
    }
}
