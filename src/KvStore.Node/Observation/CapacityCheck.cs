using KvStore.Core.Log;
using KvStore.Core.Replication.Entries;

namespace KvStore.Node.Observation;

/// <summary>Compares the settings and the data folder with this machine, without opening the folder.</summary>
public static class CapacityCheck
{
    /// <summary>A sentence for each bound that is below the limit or the data. A running node logs the same.</summary>
    public static IEnumerable<string> Warnings(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var settings = NodeSettings.From(config);
        var replica = settings.Replica;
        var ofMemory = MachineMemory.Check(replica.MemoryLimitBytes, MachineMemory.Bytes)?.Text;
        var hasPeers = settings.Discovery is not null || config.GetStringList("akka.cluster.seed-nodes", []).Count > 1;
        var folder = settings.Durability is { } durability ? Measure(durability.Folder) : null;
        var ofDisk = folder is null ? [] : Warnings(replica.MemoryLimitBytes, folder, hasPeers);
        return ofMemory is null ? ofDisk : ofDisk.Prepend(ofMemory);
    }

    internal static IEnumerable<string> Warnings(long limitBytes, FolderSize folder, bool hasPeers)
    {
        var disk = new Bound(BoundKind.Disk, DiskCeiling.Of(folder.DiskBytes, hasPeers), "this node");
        if (CapacityConcerns.OfLimit(limitBytes, disk) is { } unreached)
            yield return unreached.Text;
        if (folder.RecordBytes <= disk.Bytes)
            yield break;
        yield return $"the snapshot and the log have {folder.RecordBytes >> 20} MiB, which is more than {disk.Text}. "
            + $"If the data is that large, writes will evict as much as they add, or get OOM; {disk.Remedy}";
    }

    // A start explains a folder that cannot be read.
    internal static FolderSize? Measure(string path)
    {
        try
        {
            var folder = new DirectoryInfo(path);
            var existing = folder;
            while (existing is { Exists: false, Parent: { } parent })
                existing = parent;
            var files = OwnFiles(folder);
            var history = OwnFiles(new(Path.Combine(path, LogFormat.HistoryFolder)));
            var ownBytes = files.Concat(history).Sum(static file => file.Length);
            var recordBytes = files.Where(static file => LogFormat.HasRecords(file.Name)).Sum(WrittenBytes);
            return new(new DriveInfo(existing.FullName).AvailableFreeSpace + ownBytes, recordBytes);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    private static FileInfo[] OwnFiles(DirectoryInfo folder) =>
        folder.Exists ? [.. folder.EnumerateFiles().Where(static file => IsOwn(file.Name))] : [];

    private static bool IsOwn(string name) =>
        LogFormat.HasRecords(name) || LogFormat.TryUnfinishedSnapshot(name, out _);

    // A segment is created at its full size. A binary search finds about where its unused, zeroed end begins.
    private static long WrittenBytes(FileInfo file)
    {
        if (!LogFormat.TrySegment(file.Name, out _))
            return file.Length;
        using var handle = File.OpenHandle(file.FullName, share: FileShare.ReadWrite | FileShare.Delete);
        var block = new byte[64 * 1024];
        var (written, unused) = (0L, file.Length);
        while (unused - written > block.Length)
        {
            var middle = (written + unused) / 2;
            var hasData = block.AsSpan(0, RandomAccess.Read(handle, block, middle)).ContainsAnyExcept((byte)0);
            (written, unused) = hasData ? (middle, unused) : (written, middle);
        }
        return written;
    }
}

/// <summary>The sizes of a data folder.</summary>
/// <param name="DiskBytes">The free space and the node's own files.</param>
/// <param name="RecordBytes">The snapshot and the log. The data is smaller by what was overwritten or deleted.</param>
internal sealed record FolderSize(long DiskBytes, long RecordBytes);
