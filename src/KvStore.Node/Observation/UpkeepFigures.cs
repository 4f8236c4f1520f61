using KvStore.Commands.Views.Health;
using KvStore.Core.Replication.Entries;

namespace KvStore.Node.Observation;

/// <summary>The part of a node's status that is read to find problems. Null means unknown or unused.</summary>
public sealed record UpkeepFigures
{
    /// <summary>The voters of the node's group; null while it loads.</summary>
    public VoterFigures? Voters { get; init; }

    /// <summary>Why the node does not trust its clock.</summary>
    public string? ClockFault { get; init; }

    /// <summary>How peers that are fit to lead contradict its clock.</summary>
    public string? ClockContradiction { get; init; }

    /// <summary>The disks of its group, its own included, that are slow, hung or full.</summary>
    public IReadOnlyList<DiskProblem> Disks { get; init; } = [];

    /// <summary>True if the eviction policy may remove keys that have no expiry.</summary>
    public bool EvictsAnyKey { get; init; }

    /// <summary>The memory of the machine or container.</summary>
    public long? MachineMemoryBytes { get; init; }

    /// <summary>The tightest bound of the data: the limit, a node's memory, or a node's disk.</summary>
    public Bound Capacity { get; init; } = Bound.None;

    /// <summary>The writes that got <c>OOM</c> at a bound, since the start.</summary>
    public long CapacityRefusals { get; init; }

    /// <summary>The size at which a node without a memory limit refuses more data; 0 for none.</summary>
    public long CeilingBytes { get; init; }

    /// <summary>The node of the group whose memory sets that size.</summary>
    public string CeilingNode { get; init; } = "";

    /// <summary>The size of the data on disk, without tombstones.</summary>
    public long DiskDataBytes { get; init; }

    /// <summary>The size that the smallest disk of the group has room for; 0 if unknown.</summary>
    public long DiskCeilingBytes { get; init; }

    /// <summary>The node with that disk.</summary>
    public string DiskCeilingNode { get; init; } = "";

    /// <summary>The free space of the data folder's disk.</summary>
    public long? FreeDiskBytes { get; init; }

    /// <summary>The folders in which repairs have kept damaged files.</summary>
    public IReadOnlyList<string> DamagedFolders { get; init; } = [];

    /// <summary>The possible loss that a damaged node asks an operator to accept; null for none.</summary>
    internal string? DamageQuestion { get; init; }

    /// <summary>Some keys with a damaged cold value. Only INFO has them, since the status needs no login.</summary>
    internal IReadOnlyList<string> DamagedKeys { get; init; } = [];

    /// <summary>The address that <c>kv --at</c> reaches this node by; empty if it has none.</summary>
    internal string Gateway { get; init; } = "";

    /// <summary>Whether <see cref="OpenPeerPort"/> applies.</summary>
    internal bool HasOpenPeerPort { get; init; }

    /// <summary>The problems of the RDB file and its folder.</summary>
    internal IReadOnlyList<Concern> OfRdb { get; init; } = [];

    /// <summary>The scheduled backups.</summary>
    public BackupAge? Backup { get; init; }

    /// <summary>The certificates for clients and for peers, with their issuers.</summary>
    public IReadOnlyList<CertificateFigures> Certificates { get; init; } = [];
}

/// <summary>A disk that is slow, hung or full.</summary>
/// <param name="Node">The name of its node.</param>
/// <param name="Text">The problem as a clause, which names the node.</param>
/// <param name="IsFault">False for a slow disk if no peer has a better one.</param>
public sealed record DiskProblem(string Node, string Text, bool IsFault);

/// <summary>The voters of a group.</summary>
/// <param name="Count">How many replicas have a vote.</param>
/// <param name="Live">How many of these are heard from.</param>
/// <param name="Configured"><c>kv.consistency.voters</c>.</param>
public sealed record VoterFigures(int Count, int Live, int Configured)
{
    /// <summary>The forgotten voters that still count towards the size of a majority.</summary>
    public int Reserved { get; init; }

    /// <summary>The least number of voters that the database counts with.</summary>
    public int Stored { get; init; } = Configured;

    /// <summary>True if this node has lost its vote, is configured to have one, and is not being removed.</summary>
    public bool LacksOwn { get; init; }
}

/// <summary>A certificate that the node depends on.</summary>
/// <param name="Section">The settings that name its file.</param>
/// <param name="IsIssuer">False for the node's own.</param>
/// <param name="End">When it expires.</param>
/// <param name="Left">The time until then.</param>
public sealed record CertificateFigures(string Section, bool IsIssuer, DateTimeOffset End, TimeSpan Left);

/// <summary>The scheduled backups of a node.</summary>
/// <param name="IntervalSeconds">The time between two.</param>
/// <param name="AgeSeconds">The age of the last; -1 if there is none.</param>
/// <param name="UptimeSeconds">How long the node has had to take one.</param>
/// <param name="Error">Why the last attempt failed; empty if it did not.</param>
public sealed record BackupAge(long IntervalSeconds, long AgeSeconds, long UptimeSeconds, string Error);
