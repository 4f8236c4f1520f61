using KvStore.Core;
using KvStore.Core.Log;

namespace KvStore.Serving.Views;

/// <summary>A node's kept and current log files. Used on the store's turn.</summary>
public interface IHistoryFiles
{
    /// <summary>Why the files have no time markers; null if they have.</summary>
    string? Refusal { get; }

    /// <summary>The end of the readable log.</summary>
    LogPosition Synced { get; }

    /// <summary>Lists the files in ordinal order, the last segment up to <see cref="Synced"/>.</summary>
    /// <param name="syncsFirst">Whether to sync the written log first, under any fsync policy.</param>
    DiskResult<HistoryListing> List(bool syncsFirst);

    /// <summary>Reads up to 1 MiB, and nothing only at the file's end or at <see cref="Synced"/>.</summary>
    /// <remarks>It fails with a <see cref="FileNotFoundException"/> if the file has been pruned.</remarks>
    DiskResult<byte[]> Read(string file, long offset, int count);

    /// <summary>Replaces all files by a new snapshot and a new segment.</summary>
    DiskResult<bool> Purge();
}

/// <summary>The files of a node.</summary>
/// <param name="Files">Their names and readable lengths.</param>
/// <param name="CompleteUntilMs">They have every item that the node logged up to this Unix time, inclusive.</param>
/// <param name="Folder">The identity of the data folder.</param>
public sealed record HistoryListing(IReadOnlyList<StoredFile> Files, long CompleteUntilMs, ReplicaId Folder);
