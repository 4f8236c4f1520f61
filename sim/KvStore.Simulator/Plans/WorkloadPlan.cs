using System.Text.Json.Serialization;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Simulator.Plans;

/// <summary>What clients do in a run.</summary>
internal sealed record WorkloadPlan
{
    /// <summary>How many there are, 1 to 12.</summary>
    public required int Clients { get; init; }

    /// <summary>How many keys they share.</summary>
    public required int Keys { get; init; }

    /// <summary>What a client waits between operations, on average.</summary>
    public required TimeSpan Think { get; init; }

    /// <summary>Bytes of a value at most.</summary>
    public required int MaxValueBytes { get; init; }

    /// <summary>How long a client waits for a reply before it tries another node.</summary>
    public required TimeSpan Patience { get; init; }

    /// <summary>One write in so many is a FLUSHALL; 0 for none.</summary>
    public int FlushRarity { get; init; }

    /// <summary>True when all talk to one node alone: then its history has to be linearizable.</summary>
    public bool OneNode { get; init; }

    /// <summary>Whether clients at level one also send commands that both delete and write, such as RENAME.</summary>
    public bool Compounds { get; init; }

    /// <summary>How many voters stand behind each answer: above one, the history of all nodes has to be
    /// linearizable.</summary>
    public ConsistencyLevel Level { get; init; }

    /// <summary>True when clients above level one work on fields of hashes, and not on strings alone.</summary>
    public bool Fields { get; init; }

    /// <summary>True if clients use the other collections; with <see cref="Fields"/>, large ones.</summary>
    public bool Collections { get; init; }

    /// <summary>True if half of the commands on strings change large ones in place.</summary>
    public bool Chunks { get; init; }

    /// <summary>True if clients also use the commands that <see cref="BulkPlan"/> is for.</summary>
    public bool Bulk { get; init; }

    /// <summary>True if clients also use sketches and time series.</summary>
    public bool Modules { get; init; }

    /// <summary>True if clients also write to other databases, and most flushes are of one database.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Databases { get; init; }

    /// <summary>True if clients at level leader or above also pipeline transactions.</summary>
    public bool Pipelines { get; init; }

    /// <summary>True for <see cref="RunPlan.LockClients"/>.</summary>
    [JsonIgnore]
    public bool TakesLocks { get; init; }

    /// <summary>True if the run has <see cref="RunPlan.RenewingClients"/>.</summary>
    public bool HasRenewingClients { get; init; }

    /// <summary>True for those.</summary>
    [JsonIgnore]
    public bool Renews { get; init; }

    /// <summary>True if the run has <see cref="RunPlan.IndexClients"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasIndexClients { get; init; }

    /// <summary>True for those.</summary>
    [JsonIgnore]
    public bool ChangesIndexes { get; init; }

    /// <summary>True if a run at level leader asks for <see cref="HasMultiKeyHistories"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WantsMultiKeyHistories { get; init; }

    /// <summary>True if its clients resume their sessions, as the client library does.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Resumes { get; init; }

    /// <summary>True if two more clients read the same keys at the lower levels, and write some of them.</summary>
    public bool HasWeakClients { get; init; }

    /// <summary>True for those two.</summary>
    [JsonIgnore]
    public bool IsWeak { get; init; }

    /// <summary>The number of hash tags that keys are spread over; 0 if keys have none.</summary>
    public int Tags { get; init; }

    /// <summary>True if only read-modify-write commands need <see cref="Level"/>; the rest have level one.</summary>
    public bool HasDefaultLevels { get; init; }

    /// <summary>The level of the rest that read, if it is not one.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ConsistencyLevel PlainReads { get; init; }

    /// <summary>The same for those that write.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ConsistencyLevel PlainWrites { get; init; }

    /// <summary>Which of the rest stay on their node. A saved plan that does not say so keeps them all there.</summary>
    public LocalCommands Local { get; init; } = LocalCommands.All;

    /// <summary>True if commands may run on another node than their client's.</summary>
    [JsonIgnore]
    public bool UsesLeader => Level >= ConsistencyLevel.Leader;

    /// <summary>True if commands run by consensus.</summary>
    [JsonIgnore]
    public bool IsStrong => Level > ConsistencyLevel.Leader;

    /// <summary>True if clients also use a bank and lists that only grow, which a flush would empty.</summary>
    [JsonIgnore]
    public bool HasMultiKeyHistories => (IsStrong || WantsMultiKeyHistories) && FlushRarity == 0;

    /// <summary>True if some plain commands stay on their node even while it has a leader.</summary>
    [JsonIgnore]
    public bool HasLocalCommands => HasDefaultLevels && Local != LocalCommands.Off;

    /// <summary>True if some commands run outside the leader's order.</summary>
    [JsonIgnore]
    public bool HasLevelOneCommands => !UsesLeader || HasLocalCommands || HasWeakClients;

    /// <summary>True if plain writes go to the leader, and may run again when that is lost.</summary>
    [JsonIgnore]
    public bool RepeatsPlainWrites => (HasDefaultLevels || HasWeakClients) && Local != LocalCommands.All;

    /// <summary>The levels of a client's connection.</summary>
    [JsonIgnore]
    public ConsistencyLevels Levels =>
        HasDefaultLevels ? new(PlainReads, PlainWrites, Level) { Local = Local } : new(Level, Level);
}
