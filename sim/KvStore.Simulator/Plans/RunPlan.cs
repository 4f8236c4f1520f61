using System.Text.Json.Serialization;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Node.Disk;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;

namespace KvStore.Simulator.Plans;

/// <summary>
/// Everything that is drawn for a run before it begins: sizes, settings, and the ranges and the schedule of faults.
/// </summary>
internal sealed record RunPlan
{
    /// <summary>The threshold in all runs: the checks of APPEND need the whole value in each mutation.</summary>
    public const int ChunkedAboveBytes = 1 << 20;

    /// <summary>The seed.</summary>
    public required long Seed { get; init; }

    /// <summary>Nodes at the beginning, 3 to 7.</summary>
    public required int Nodes { get; init; }

    /// <summary>What every node is told of replication.</summary>
    public required ReplicaSettings Replica { get; init; }

    /// <summary>The logs; null in memory.</summary>
    public DurabilitySettings? Durability { get; init; }

    /// <summary>How long a split must stand before the resolver decides.</summary>
    public required TimeSpan StableAfter { get; init; }

    /// <summary>How long faults come.</summary>
    public required TimeSpan Faulty { get; init; }

    /// <summary>What the network does meanwhile.</summary>
    public required LinkFaults Links { get; init; }

    /// <summary>What the disks do meanwhile.</summary>
    public required DiskFaults Disks { get; init; }

    /// <summary>What goes wrong, in the order of time.</summary>
    public required IReadOnlyList<Fault> Schedule { get; init; }

    /// <summary>The lasting faults that follow the schedule; null if all faults end with it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LivenessPlan? Liveness { get; init; }

    /// <summary>The heavy clients and the bandwidths; null for no such clients, and no limit.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public OverloadPlan? Overload { get; init; }

    /// <summary>The limits and faults of cold values; null if all values stay in memory.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ColdPlan? Cold { get; init; }

    /// <summary>When the last fault ends, and the operator begins.</summary>
    [JsonIgnore]
    public TimeSpan VerdictAt => Faulty + (Liveness?.Duration ?? TimeSpan.Zero);

    /// <summary>How far each machine's clock is ahead at the beginning; machines beyond its length are not.</summary>
    public required IReadOnlyList<TimeSpan> Skews { get; init; }

    /// <summary>By how much two wall clocks can differ, jumps apart. Two milliseconds are for rounding.</summary>
    [JsonIgnore]
    public long ClockErrorMs => 2
        + (2 * (long)Skews.Max(static skew => Math.Abs(skew.TotalMilliseconds)))
        + Schedule.Where(static f => f.Kind == FaultKind.ClockStep).Sum(static f => Math.Abs((long)f.Value))
        + (Liveness?.Faults.Sum(static f => f.Kind == LastingKind.WrongClock ? Math.Abs(f.Value) : 0) ?? 0)
        + (long)Schedule.Sum(static f => f.LostTime.TotalMilliseconds);

    /// <summary>What clients do.</summary>
    public required WorkloadPlan Workload { get; init; }

    /// <summary>True when there are no faults and the timeouts are the defaults: no command may fail.</summary>
    public bool IsCalm { get; init; }

    /// <summary>True if a calm run has resets and loss after all. Commands may then get errors.</summary>
    public bool HasBadLinks { get; init; }

    /// <summary>True if replies wait for a copy, and the only faults are losses of one node at a time.</summary>
    public bool HasOnlySingleLosses { get; init; }

    /// <summary>
    /// True if a lost node's next process overtakes the late messages of its last one. Otherwise it is mute until they
    /// have arrived, which is a partition.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool ReconnectsAfterLoss { get; init; }

    /// <summary>The number of groups. Machines are dealt to them in turn.</summary>
    public int Groups { get; init; } = 1;

    /// <summary>True if a run with groups or quorums may exceed the fault model.</summary>
    public bool HasDisasters { get; init; }

    /// <summary>True if the nodes begin with the previous protocol, and may change builds at each start.</summary>
    public bool HasUpgrades { get; init; }

    /// <summary>True if all nodes speak protocol 21, in which only a majority acknowledges.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasTerms { get; init; }

    /// <summary>True if the plan is a <see cref="RecoveryPlan"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasRecoveries { get; init; }

    /// <summary>True if the plan is a <see cref="DamagePlan"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasSectorDamage { get; init; }

    /// <inheritdoc cref="Node.NodeSettings.MinReplicasToWrite"/>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int MinReplicasToWrite { get; init; }

    /// <summary>For how long a peer counts for that; null for the default.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? MinReplicasMaxLag { get; init; }

    /// <summary>The index of a machine that takes no vote; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? NonVoter { get; init; }

    /// <summary>True if clients also mirror the database with KVWATCH.</summary>
    public bool HasWatchers { get; init; }

    /// <summary>True if faults that would exceed the fault model are left out.</summary>
    [JsonIgnore]
    public bool IsWithinFaultModel =>
        !IsCalm && !HasDisasters && (Groups > 1 || MayUseTerms || Workload.IsStrong);

    /// <summary>True if protocol 21 is active from the start, or may become so.</summary>
    [JsonIgnore]
    public bool MayUseTerms => HasTerms || HasUpgrades;

    /// <summary>True if its clients are at the default level or at leader, and every reply needs a majority.</summary>
    [JsonIgnore]
    public bool AcknowledgesByMajority =>
        HasTerms && HasCopies && Workload is { IsStrong: false, HasLevelOneCommands: false };

    /// <summary>True if the cluster behaves as one node for as long as a majority keeps its data.</summary>
    [JsonIgnore]
    public bool NeedsMajority => Workload.IsStrong || AcknowledgesByMajority;

    /// <summary>The groups at the beginning, and the one that may join.</summary>
    [JsonIgnore]
    public IEnumerable<string> GroupNames => Enumerable
        .Range(1, Groups + (Schedule.Any(static fault => fault.Kind == FaultKind.AddGroup) ? 1 : 0))
        .Select(static number => $"g{number}");

    /// <summary>The nodes of each group at the beginning.</summary>
    [JsonIgnore]
    public int GroupSize => Nodes / Groups;

    /// <summary>True if commands may run on another node than their client's, for either reason.</summary>
    [JsonIgnore]
    public bool Forwards => Workload.UsesLeader || Groups > 1;

    /// <summary>More clients, which pass data on under locks in calm runs of groups at level one.</summary>
    [JsonIgnore]
    public WorkloadPlan? LockClients =>
        this is { IsCalm: true, Groups: > 1, Workload: { Level: ConsistencyLevel.One, OneNode: false } }
            ? Workload with
            {
                Clients = 3,
                Think = TimeSpan.FromMilliseconds(30),
                Level = ConsistencyLevel.Leader,
                HasDefaultLevels = true,
                TakesLocks = true,
            }
            : null;

    /// <summary>More clients, which renew hashes and fields above level leader. A flush would delete those.</summary>
    [JsonIgnore]
    public WorkloadPlan? RenewingClients => Workload is { HasRenewingClients: true, IsStrong: true, FlushRarity: 0 }
        ? Workload with { Clients = 2, Think = TimeSpan.FromMilliseconds(60), Renews = true }
        : null;

    /// <summary>More clients, which create, drop and list search indexes.</summary>
    [JsonIgnore]
    public WorkloadPlan? IndexClients => Workload.HasIndexClients
        // Their changes run on their own node and leave no receipt, so resuming would not help them.
        ? Workload with { Clients = 2, Think = TimeSpan.FromMilliseconds(100), ChangesIndexes = true, Resumes = false }
        : null;

    /// <summary>True unless <c>wait-for-copy</c> is off.</summary>
    [JsonIgnore]
    public bool HasCopies => Replica.CopyMode != CopyMode.Off;

    /// <summary>True if the replies to all commands of its clients wait for a copy.</summary>
    [JsonIgnore]
    public bool CopiesAllCommands => Replica.CopyMode == CopyMode.On || (HasCopies && !Workload.HasLevelOneCommands);

    /// <summary>True if all commands at the surviving nodes must behave as on one node, whichever node fails.</summary>
    [JsonIgnore]
    public bool HidesLosses => HasOnlySingleLosses && !Workload.HasLocalCommands;

    /// <summary>Every client, by its number. The weak ones are at the default levels and at level leader.</summary>
    [JsonIgnore]
    public IEnumerable<WorkloadPlan> Clients => Enumerable.Repeat(Workload, Workload.Clients)
        .Concat(LockClients is { } locking ? Enumerable.Repeat(locking, locking.Clients) : [])
        .Concat(Workload.HasWeakClients ? [Weak with { HasDefaultLevels = true }, Weak] : [])
        .Concat(RenewingClients is { } renewing ? Enumerable.Repeat(renewing, renewing.Clients) : [])
        .Concat(IndexClients is { } indexing ? Enumerable.Repeat(indexing, indexing.Clients) : []);

    private WorkloadPlan Weak => Workload with { Level = ConsistencyLevel.Leader, IsWeak = true };
}
