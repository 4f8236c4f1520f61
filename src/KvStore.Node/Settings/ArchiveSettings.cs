namespace KvStore.Node;

/// <summary>The continuous backup of the log. From <c>kv.archive</c>.</summary>
public sealed record ArchiveSettings
{
    /// <summary>A folder, or <c>s3://bucket/prefix</c>; empty for no archive.</summary>
    public string Folder { get; init; } = "";

    /// <summary>How far back moments stay restorable.</summary>
    public TimeSpan Keep { get; init; } = TimeSpan.FromDays(1);

    internal static ArchiveSettings From(Config config) => new()
    {
        Folder = config.GetString("kv.archive.folder") ?? "",
        // A number without a unit means milliseconds, and would delete the history.
        Keep = config.ReadDuration("kv.archive.keep") is var keep && keep >= TimeSpan.FromMinutes(1)
            ? keep
            : throw new NodeSettingsException(
                $"kv.archive.keep is {config.GetString("kv.archive.keep")}; it must be at least 1 minute."),
    };
}
