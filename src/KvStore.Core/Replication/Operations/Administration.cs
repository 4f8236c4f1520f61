namespace KvStore.Core.Replication.Operations;

/// <summary>
/// Operator actions on a replica (settings, users, voters, repair), and the states that call for one.
/// </summary>
public sealed class Administration
{
    private readonly ReplicaContext _context;
    private readonly ReplicatedUsers _users;
    private readonly StatusBoard _board;
    private readonly SyncScheduler _scheduler;
    private readonly ReplicaLife _life;

    internal Administration(
        ReplicaContext context, ReplicatedUsers users, StatusBoard board, Repairs repairs, ReplicaLife life)
    {
        (_context, _users, _board, _scheduler, _life) = (context, users, board, repairs.Scheduler, life);
    }

    /// <summary>The current limits and intervals.</summary>
    public ReplicaSettings Settings => _context.Settings;

    /// <summary>The address that this node advertises for clients; empty if it has none.</summary>
    public string Gateway
    {
        get => _board.Gateway;
        set => _board.Gateway = value;
    }

    /// <summary>The users that were created at run time.</summary>
    public IEnumerable<RegisteredUser> Users => _users.Registry.Users;

    /// <summary>The users, settings and function libraries. Another instance after each change.</summary>
    public UserRegistry Registry => _users.Registry;

    /// <summary>True while the log is replayed, so that <see cref="Users"/> may be missing or outdated.</summary>
    public bool IsRestoringUsers => _context.Stage.IsRecovering;

    /// <summary>True within <see cref="UsersChanged"/> if the users are those of a cluster just joined.</summary>
    public bool IsReplacingUsers => _users.IsReplacing;

    /// <summary>Called when <see cref="Users"/> changes, on this node or another.</summary>
    public Action? UsersChanged
    {
        get => _users.Changed;
        set => _users.Changed = value;
    }

    /// <summary>The settings that have a value for the whole cluster.</summary>
    public IEnumerable<(string Name, string Value)> ClusterSettings => _users.Registry.Settings;

    /// <summary>Called when a result of <see cref="FindSetting"/> may have changed.</summary>
    public Action? SettingsChanged
    {
        get => _users.SettingsChanged;
        set => _users.SettingsChanged = value;
    }

    /// <summary>The latest requested repair for each peer, ordered by name.</summary>
    public IReadOnlyList<RepairView> Repairs => _scheduler.Repairs;

    /// <summary>A second established database in this cluster; null if there is none.</summary>
    public RivalDatabase? Rival => _life.Generations.Rival;

    /// <summary>The diverged histories that this replica found, or was told of, in the last hour.</summary>
    public IReadOnlyList<CommitFork> Forks => _life.Forks.Recent;

    /// <summary>Why this replica waits for a majority, or for a node with data; null if it does not.</summary>
    public string? AwaitedMajority => _context.Stage.IsServing ? null : _life.Bootstrap.AwaitedMajority;

    /// <summary>True if it waits because it has no complete data, and may not found a database.</summary>
    public bool AwaitsCompleteCopy => AwaitedMajority is StartQuorum.NoCompleteCopy;

    /// <summary>Whether it waits for the voters that have forgotten it.</summary>
    public bool AwaitsReturn => AwaitedMajority is Bootstrap.MajorityOutOfReach;

    /// <summary>Why this replica last discarded its data; null if it never has.</summary>
    public string? RebuildReason => _life.Registrar.RebuildReason;

    /// <summary>The value that a setting was given for the whole cluster; null for none.</summary>
    public string? FindSetting(string name) => _users.Registry.FindSetting(name);

    /// <summary>Gives settings their values for the whole cluster, or none. Returns null, or an error.</summary>
    public string? PutSettings(IEnumerable<(string Name, string? Value)> changes) =>
        _users.Put([.. changes.Select(static change => UserRegistry.OfSetting(change.Name, change.Value))]);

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

    /// <summary>Creates or changes users on all replicas, all or none. Empty rules delete a user.</summary>
    /// <returns>Null on success, otherwise a complete error line.</returns>
    public string? PutUsers(params IReadOnlyList<(string Name, string Rules)> changes) => _users.Put(changes);

    /// <summary>Stores function libraries on all replicas, all or none. Empty code deletes one.</summary>
    /// <returns>Null on success, otherwise a complete error line.</returns>
    public string? PutLibraries(params IReadOnlyList<(string Name, string Code)> changes) =>
        _users.PutLibraries(changes);

    /// <summary>Schedules anti-entropy with every serving peer, one at a time. Returns their number.</summary>
    public int Repair() => _scheduler.Repair();

    /// <summary>
    /// Removes a dead replica for good, so that tombstones no longer wait for it. If it returns, it discards its data,
    /// unreplicated writes included, and joins again.
    /// </summary>
    /// <returns>Null on success, otherwise the reason.</returns>
    public string? Forget(string name) => _life.Registrar.Forget(name);

    /// <summary>Keeps this replica's database, and makes the nodes of the <see cref="Rival"/> discard theirs.</summary>
    /// <returns>Null on success, otherwise the reason.</returns>
    public string? KeepGeneration() => _life.Generations.Keep();

    /// <summary>Adds a voter, removes one, or both in one step. All present and past voters must be live.</summary>
    /// <param name="added">The name of the new voter; null for none.</param>
    /// <param name="removed">The name of the voter to remove; null for none.</param>
    /// <returns>Null on success, otherwise the reason.</returns>
    public string? ChangeVoters(string? added, string? removed) => _life.Registrar.ChangeVoters(added, removed);
}
