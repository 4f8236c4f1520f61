namespace KvStore.Node;

/// <summary>The schedule of a node's backups. From <c>kv.backup</c>.</summary>
public sealed record BackupSettings
{
    /// <summary>The names of the files have whole seconds.</summary>
    private static readonly TimeSpan LeastInterval = TimeSpan.FromSeconds(1);

    /// <summary>The folder of the files; empty for no schedule.</summary>
    public string Folder { get; init; } = "";

    /// <summary>The time from the start of one backup to that of the next.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromDays(1);

    /// <summary>How many of its files the node keeps.</summary>
    public int Keep { get; init; } = 7;

    /// <summary>Whether the backups have the users.</summary>
    public bool IncludesUsers { get; init; } = true;

    /// <summary>Whether they have the cluster's settings.</summary>
    public bool IncludesSettings { get; init; } = true;

    internal static BackupSettings From(Config config) => new()
    {
        Folder = config.GetString("kv.backup.folder") ?? "",
        Interval = config.ReadDuration("kv.backup.interval") is var interval && interval >= LeastInterval
            ? interval
            : throw new NodeSettingsException(
                $"kv.backup.interval is {config.GetString("kv.backup.interval")}; it must be at least 1s."),
        Keep = config.ReadNumber("kv.backup.keep") is var keep && keep > 0
            ? keep
            : throw new NodeSettingsException($"kv.backup.keep is {keep}; it must be at least 1."),
        IncludesUsers = config.ReadSwitch("kv.backup.users"),
        IncludesSettings = config.ReadSwitch("kv.backup.settings"),
    };
}
