using KvStore.Backup.Redis;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Startup;

/// <summary>A start's work in Redis's folder, after the <see cref="FirstImport"/> has committed.</summary>
/// <param name="Folder">Null for a node that saves no RDB file.</param>
/// <param name="Warnings">For the log.</param>
/// <param name="IsForValkey">Whether the node's RDB files follow Valkey where that differs from Redis.</param>
internal sealed record Takeover(RedisFolder? Folder, IReadOnlyList<string> Warnings, bool IsForValkey)
{
    /// <summary>Moves Redis's files away. If it cannot, the node starts anyway, and its doctor names them.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="dataFolder">Its folder; null if it has none.</param>
    /// <param name="wasNew">Whether that had no database before the import.</param>
    /// <param name="unimported">The import's warning.</param>
    public static Takeover Run(NodeSettings settings, string? dataFolder, bool wasNew, string? unimported)
    {
        var rdb = settings.Rdb;
        var warnings = UnloadedFiles.Near(dataFolder, settings, address: "").ConvertAll(static file => file.Text);
        if (rdb.File.Length == 0)
            return new(null, unimported is null ? warnings : [.. warnings, unimported], rdb.IsForValkey ?? false);
        var createdAt = dataFolder is null ? null : FolderIdentity.CreatedAt(dataFolder);
        var folder = new RedisFolder(new(rdb.File), rdb.AofFolder, rdb.AofFile)
        {
            DataFolder = dataFolder is null ? null : Path.GetFullPath(dataFolder),
            CreatedAt = createdAt,
        };
        var isForValkey = rdb.IsForValkey;
        try
        {
            var hadAof = settings.Import.Aof.Length > 0 && rdb.AofFile.Length > 0;
            folder.TakeOver(hasImported: wasNew && createdAt is not null, hadAof, (from, to) =>
            {
                warnings.Add($"moved {from} to {to}, so that no backup job takes it for current data");
                unimported = unimported?.Replace(from, to, StringComparison.Ordinal);
            });
            isForValkey ??= folder.WasValkey;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            warnings.Add($"Redis's files in {folder.Rdb.Folder} are not kept current: {error.Message}");
        }
        return new(folder, unimported is null ? warnings : [.. warnings, unimported], isForValkey ?? false);
    }
}
