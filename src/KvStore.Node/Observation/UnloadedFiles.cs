using KvStore.Commands.Views.Health;
using KvStore.Node.Disk;

namespace KvStore.Node.Observation;

/// <summary>Names the files of Redis that someone has put beside a database, as one restores a Redis.</summary>
public static class UnloadedFiles
{
    /// <summary>The check of all findings about Redis's files.</summary>
    public const string Check = "redis-files";

    /// <summary>Redis's default names.</summary>
    public static IReadOnlyList<string> UsualNames { get; } = ["appendonlydir", "appendonly.aof", "dump.rdb"];

    /// <summary>Finds those in a node's folder and its parent that are newer than its database.</summary>
    /// <param name="dataFolder">The node's folder; null for none.</param>
    /// <param name="settings">The folder of <c>kv.rdb.file</c> is left to whoever saves that.</param>
    /// <param name="address">The address at which <c>kv</c> reaches the node; empty if unknown.</param>
    public static List<Concern> Near(string? dataFolder, NodeSettings settings, string address)
    {
        ArgumentNullException.ThrowIfNull(settings);
        if (dataFolder is null || FolderIdentity.CreatedAt(dataFolder) is not { } createdAt)
            return [];
        return
        [
            .. from folder in new[] { dataFolder, Path.Combine(dataFolder, "..") }.Select(Path.GetFullPath)
               where folder != Path.GetDirectoryName(settings.Rdb.File)
               from path in UsualNames.Select(name => Path.Combine(folder, name))
               where Path.Exists(path) && File.GetLastWriteTimeUtc(path) > createdAt
               select ConcernFor(path, address),
        ];
    }

    /// <summary>The finding for one file or folder, with the command that loads it.</summary>
    public static Concern ConcernFor(string path, string address)
    {
        ArgumentNullException.ThrowIfNull(path);
        var at = string.IsNullOrEmpty(address) ? "" : $" --at {address}";
        var quoted = path.Contains(' ', StringComparison.Ordinal) ? $"\"{path}\"" : path;
        var how = Directory.Exists(path) || Path.GetExtension(path) == ".aof"
            ? $"back up the database, empty it with FLUSHALL and FUNCTION FLUSH, and run: kv import {quoted}{at}"
            : $"run: kv import {quoted} --replace{at}";
        return new(
            Check, $"{path} is a file of Redis that this node has not loaded",
            $"to load it, {how} (afterwards, or if it is not needed, move it elsewhere)");
    }
}
