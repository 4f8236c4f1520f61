namespace KvStore.Core.Log;

/// <summary>
/// A data folder that can keep the files that a snapshot has replaced. They are not among its <see
/// cref="IDisk.Files"/>, count as <see cref="IDisk.FreeBytes"/>, and are deleted before a write fails for lack of space.
/// </summary>
public interface IHistoryDisk : IDisk
{
    /// <summary>The kept files.</summary>
    IHistoryFolder History { get; }
}

/// <summary>The kept files of a data folder. Only a <see cref="HistoryRequest"/> calls its methods.</summary>
public interface IHistoryFolder
{
    /// <summary>Their total size. Any thread may read it.</summary>
    long Bytes { get; }

    /// <summary>Lists the kept and the current segments and snapshots, in any order.</summary>
    IReadOnlyList<StoredFile> List();

    /// <summary>Opens a current file for reading, or else the kept one of that name.</summary>
    /// <exception cref="FileNotFoundException">Neither exists.</exception>
    IDiskFile Open(string name);

    /// <summary>Durably deletes kept files, never current ones.</summary>
    void Delete(IEnumerable<string> names);
}

/// <summary>A segment or a snapshot.</summary>
/// <param name="Name">Its name, without a folder.</param>
/// <param name="Length">Its size in bytes.</param>
/// <param name="KeptAtMs">The Unix time at which a snapshot replaced it; null for a current file.</param>
public sealed record StoredFile(string Name, long Length, long? KeptAtMs = null);

/// <summary>Work on the files of an <see cref="IHistoryDisk"/>, which runs on the disk's thread.</summary>
public sealed record HistoryRequest(Action<IHistoryFolder> Run) : DiskRequest;
