using KvStore.Core.Log;

namespace KvStore.Simulator.Disk;

/// <summary>A process's view of the kept files.</summary>
internal sealed class MountedHistory(DiskMount mount, SimulatedDisk disk) : IHistoryFolder
{
    public long Bytes => disk.HistoryBytes;

    public IReadOnlyList<StoredFile> List() =>
    [
        .. disk.Files.Where(LogFormat.HasRecords).Select(name => new StoredFile(name, disk.Find(name)!.Length)),
        .. disk.History.Select(static kept => new StoredFile(kept.Key, kept.Value.Content.Length, kept.Value.AtMs)),
    ];

    public IDiskFile Open(string name) => disk.Find(name) is null && disk.History.TryGetValue(name, out var kept)
        ? new MountedFile(mount, name, kept.Content)
        : mount.Open(name);

    public void Delete(IEnumerable<string> names) => disk.History = disk.History.RemoveRange(names);
}
