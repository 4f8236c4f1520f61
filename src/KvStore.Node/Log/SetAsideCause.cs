using KvStore.Commands.Views.Health;
using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Replication.LogItems;

namespace KvStore.Node.Log;

/// <summary>
/// Why a backup was set aside, and the remedy for that. Merging is advised only if the file cannot have keys that the
/// database has deleted. An empty file, <c>cause-BACKUP.NAME</c>, stores the cause.
/// </summary>
/// <param name="Name">The stored name.</param>
/// <param name="Contents">Describes the backup.</param>
/// <param name="Mode">The option of <c>kv restore</c> that merges it; null if none is safe.</param>
internal sealed record SetAsideCause(string Name, string Contents, string? Mode = null)
{
    private const string Prefix = "cause-";
    private const string Newer = "--newer";

    public static readonly SetAsideCause Surplus = new("surplus", "all keys, with writes that a power cut has undone");

    private static readonly SetAsideCause Unknown = new("unknown", "its cause was not recorded");
    private static readonly SetAsideCause Outdated = new("outdated", "an outdated copy of this database");
    private static readonly SetAsideCause Forgotten = new("forgotten", "all keys of a forgotten replica");
    private static readonly SetAsideCause Forked = new("forked", "a history that has diverged from this database");
    private static readonly SetAsideCause Uncertain = new("uncertain", "writes that may have been deleted since");
    private static readonly SetAsideCause Other = new("other-database", "the keys of another database", Newer);
    private static readonly SetAsideCause Unmerged = new("unmerged", "writes that only this node had", Newer);
    private static readonly SetAsideCause Moved = new("moved", "writes whose slots have moved since", "--merge");
    private static readonly SetAsideCause Partial = new("partial", "a part of an interrupted load");
    private static readonly SetAsideCause[] Known =
        [Outdated, Forgotten, Forked, Uncertain, Other, Unmerged, Moved, Partial, Surplus];

    public static SetAsideCause Of(DiscardCause? cause) => cause switch
    {
        DiscardCause.Outdated => Outdated,
        DiscardCause.Forgotten => Forgotten,
        DiscardCause.Forked => Forked,
        DiscardCause.OtherDatabase => Other,
        DiscardCause.InterruptedLoad => Partial,
        _ => Unknown,
    };

    // An old protocol or a flush is reported even if the cutoff is unknown too.
    public static SetAsideCause Of(MergeObstacle obstacle) => obstacle switch
    {
        MergeObstacle.Setting or MergeObstacle.Memory => Unmerged,
        MergeObstacle.MovedSlots => Moved,
        MergeObstacle.OtherDatabase => Other,
        _ => Uncertain,
    };

    /// <summary>The stored cause of a backup among a folder's files.</summary>
    public static SetAsideCause Find(string backup, IReadOnlyList<string> files) =>
        Array.Find(Known, cause => files.Contains(cause.MarkerOf(backup), StringComparer.Ordinal)) ?? Unknown;

    /// <summary>The backup whose cause a file stores; null for any other file.</summary>
    public static string? BackupOf(string file) => file.StartsWith(Prefix, StringComparison.Ordinal)
        && Path.GetFileNameWithoutExtension(file[Prefix.Length..]) is var name && SetAsideBackups.IsBackup(name)
            ? name
            : null;

    public string MarkerOf(string backup) => $"{Prefix}{backup}.{Name}";

    /// <summary>The finding for the log, the doctor and the console.</summary>
    public Concern ToConcern(string path, string? gateway, bool isSharded)
    {
        var file = path.Contains(' ', StringComparison.Ordinal) ? $"\"{path}\"" : path;
        var at = string.IsNullOrEmpty(gateway) ? "" : $" --at {gateway}";
        var caveat = this == Moved ? "; moved keys need --merge, which also overwrites their later writes"
            : this == Unmerged && isSharded ? "; if slots have moved since, their keys need --merge instead"
            : "";
        var remedy = Mode is not null ? $"merge it back with kv restore {Mode} {file}{at}{caveat}"
            : "do not merge it, which would bring deleted keys back; "
                + (this == Outdated ? "only if this node took writes while it was cut off" : "to recover writes")
                + $", load it into an empty node with kv restore {file} --at SCRATCH; "
                + "copy the keys that you need with DUMP and RESTORE";
        return new("data", $"data was set aside: {Contents}", $"{remedy}; then move that file to other storage",
            Mode == Newer ? "merge" : null, Path.GetFileName(path));
    }
}
