namespace KvStore.Core.Replication.Operations;

/// <summary>
/// Operator actions on a replica (limits, voters, repair), and the states that call for one.
/// </summary>
/// <remarks>Invariants: it has no state of its own, and each action is checked by the part that owns it.</remarks>
public sealed class Administration
{
    private readonly ReplicaContext _context;
    private readonly StatusBoard _board;
    private readonly SyncScheduler _scheduler;
    private readonly ReplicaLife _life;

    internal Administration(ReplicaContext context, StatusBoard board, Repairs repairs, ReplicaLife life)
    {
        (_context, _board, _scheduler, _life) = (context, board, repairs.Scheduler, life);
    }

    /// <summary>The current limits and intervals.</summary>
    public ReplicaSettings Settings => _context.Settings;

    /// <summary>The number of voters that a majority is counted from, even while fewer are registered.</summary>
    public int LeastVoters => _context.LeastVoters;

    /// <summary>The address that this node advertises for clients; empty if it has none.</summary>
    public string Gateway
    {
        get => GatewayAddress.Of(_board.Gateway, _context.Identity.Member);
        set => _board.Gateway = value;
    }

    /// <summary>The latest requested repair for each peer, ordered by name.</summary>
    public IReadOnlyList<RepairView> Repairs => _scheduler.Repairs;

    /// <summary>A second history in this cluster, for which an operator must choose; null if there is none.</summary>
    public RivalDatabase? Rival => _life.Disputes.Rival;

    /// <summary>The diverged histories that this replica found, or was told of, in the last hour.</summary>
    public IReadOnlyList<CommitFork> Forks => _life.Divergences.Forks;

    /// <summary>Why this replica waits for a majority, or for a node with data; null if it does not.</summary>
    public string? AwaitedMajority => _context.Stage.IsServing ? null : _life.Bootstrap.AwaitedMajority;

    /// <summary>True if it waits because it has no complete data, and may not found a database.</summary>
    public bool AwaitsCompleteCopy => AwaitedMajority is StartQuorum.NoCompleteCopy;

    /// <summary>Whether the reason is <see cref="ReplicaSettings.WaitsForSeeds"/>.</summary>
    public bool AwaitsSeeds => AwaitedMajority is { } reason && reason == _context.Founding.SeedObstacle;

    /// <summary>Whether the reason is that it sees only a minority of the voters.</summary>
    public bool AwaitsVoters =>
        AwaitedMajority?.EndsWith(StartQuorum.MajoritySetting, StringComparison.Ordinal) == true;

    /// <summary>Whether it waits for the voters that have forgotten it.</summary>
    public bool AwaitsReturn => AwaitedMajority is Bootstrap.MajorityOutOfReach;

    /// <summary>Whether it has only a part of a load, which it serves after <see cref="KeepGeneration"/>.</summary>
    public bool AwaitsConsent => _context.Founding.PartConsent == Consent.Asked;

    /// <summary>Why this replica last discarded its data; null if it never has.</summary>
    public string? RebuildReason => _life.Registrar.RebuildReason;

    /// <summary>The kind of that reason; null if this process has discarded nothing.</summary>
    public DiscardCause? RebuildCause => _life.Registrar.RebuildCause;

    /// <summary>
    /// Changes the memory limit until the process ends. Peers are told at once: while limits differ, the nodes in the
    /// minority reject writes.
    /// </summary>
    /// <param name="bytes">0 for no limit.</param>
    /// <param name="eviction">How a write behaves when the limit is exceeded.</param>
    public void ChangeMemoryLimit(long bytes, EvictionPolicy eviction)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(bytes);
        _context.Settings = _context.Settings with { MemoryLimitBytes = bytes, Eviction = eviction };
        _context.NextStatusMs = 0;
    }

    /// <summary>Sets <see cref="GroupSettings.IsFounder"/>, which is known only after recovery has begun.</summary>
    public void SetFounder(bool isFounder) =>
        _context.Settings = Settings with { Group = Settings.Group with { IsFounder = isFounder } };

    /// <summary>Schedules anti-entropy with every serving peer, one at a time. Returns their number.</summary>
    public int Repair() => _scheduler.Repair();

    /// <summary>
    /// Removes a dead replica for good, so that tombstones no longer wait for it. If it returns, it discards its data,
    /// unreplicated writes included, and joins again.
    /// </summary>
    /// <returns>Null on success, otherwise the reason.</returns>
    public string? Forget(string name) => _life.Changes.Forget(name);

    /// <summary>Keeps this replica's database, and makes the nodes of the <see cref="Rival"/> discard theirs.</summary>
    /// <returns>Null on success, otherwise the reason.</returns>
    public string? KeepGeneration() => _life.Disputes.Keep();

    /// <summary>Adds a voter, removes one, or both in one step. All present and past voters must be live.</summary>
    /// <param name="added">The name of the new voter; null for none.</param>
    /// <param name="removed">The name of the voter to remove; null for none.</param>
    /// <returns>Null on success, otherwise the reason.</returns>
    public string? ChangeVoters(string? added, string? removed) => _life.Registrar.ChangeVoters(added, removed);
}
