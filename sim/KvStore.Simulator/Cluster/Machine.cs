using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Node;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Cluster;

/// <summary>
/// One machine: its name, its clock and its disk, which outlive the processes that run on it one after the other.
/// </summary>
internal sealed class Machine(int index, MachineClock clock, SimulatedDisk? disk)
{
    /// <summary>From 0.</summary>
    public int Index => index;

    /// <summary>The host, and the node's name.</summary>
    public string Name { get; } = $"n{index + 1}";

    /// <summary>The name of its group. It changes only when a spare is placed.</summary>
    public string Group { get; set; } = SlotMap.DefaultGroup;

    /// <summary>True while it waits to be placed in a group.</summary>
    public bool IsSpare => Group == SlotMap.SpareGroup;

    /// <summary>The wall clock.</summary>
    public MachineClock Clock => clock;

    /// <summary>Turns the plan's settings into its own, at each start.</summary>
    public Func<ReplicaSettings, ReplicaSettings> Configure { get; set; } = static settings => settings;

    /// <summary>Its settings at the next start, in place of the plan's; null for those.</summary>
    public NodeSettings? Settings { get; set; }

    /// <summary>Whether it starts as the first seed if there is no cluster.</summary>
    public bool MayFound { get; set; }

    /// <summary>The build of its process.</summary>
    public InstalledBuild Build { get; } = new();

    /// <summary>The disk; null where everything is in memory, as on a spare.</summary>
    public SimulatedDisk? Disk => IsSpare ? null : disk;

    /// <summary>The faults of its reads of cold values, also on a spare; null in a run without those.</summary>
    public ValueReads? Reads => disk?.Reads;

    /// <summary>The process that runs, or the last one that did; null before the first.</summary>
    public NodeProcess? Process { get; set; }

    /// <summary>True when a process runs.</summary>
    public bool IsRunning => Process is { Lifetime.IsAlive: true };

    /// <summary>Whether it is to be started again; false for one that has left for good.</summary>
    public bool IsWanted { get; set; } = true;

    /// <summary>
    /// What its processes have told others that a power cut would leave, since its disk was last empty.
    /// </summary>
    public VersionVector ReportedSynced { get; set; } = VersionVector.Empty;

    /// <summary>
    /// The last of these reports before something more was reported. The log says in what it wrote after it that this
    /// was synced, so that one changed bit may have a node refuse to start, but not start with less. Where not every
    /// reply waits for a sync, that goes for <see cref="ReportedSynced"/> itself.
    /// </summary>
    public VersionVector ReportedEarlier { get; set; } = VersionVector.Empty;

    /// <summary>When its last death or isolation as the leader ends; null if there was none.</summary>
    public TimeSpan? FailedUntil { get; set; }

    /// <summary>Its failures in a run with single losses, in the order of time.</summary>
    public List<Outage> Outages { get; } = [];

    /// <summary>When the last pause of an earlier process ended, if only with its death.</summary>
    public TimeSpan EarlierPauseEnd { get; set; }

    /// <summary>True once a fault has filled the disk, which may then have had no room for two copies.</summary>
    public bool WasFull { get; set; }

    /// <summary>How many bits of the disk have changed by themselves.</summary>
    public int RottenBits { get; set; }

    /// <summary>
    /// True when what was synced was damaged: a node may refuse to start from it, or start with less.
    /// </summary>
    public bool IsDamaged { get; set; }

    /// <summary>
    /// True when a node may refuse to start: the disk was damaged, or lost power while it wrote in any order and every
    /// reply waited for a sync.
    /// </summary>
    public bool MayRefuseStart { get => field || AcceptsDamage; set; }

    /// <summary>Whether it is started with <c>kv.log.accept-damage</c>, which stays set until it has served.</summary>
    public bool AcceptsDamage { get; set; }

    /// <summary>Its faults in a liveness run, known from the healing on.</summary>
    public List<LastingFault> LastingFaults { get; } = [];

    /// <summary>True if it belongs to the majority that such a run heals.</summary>
    public bool IsHealthy => LastingFaults.Count == 0;

    /// <inheritdoc/>
    public override string ToString() => Name;
}
