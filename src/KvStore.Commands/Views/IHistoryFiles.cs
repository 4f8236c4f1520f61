using KvStore.Core.Log;

namespace KvStore.Commands.Views;

/// <summary>
/// A node's kept and current log files. It is called on the store's turn, and its tasks complete on that turn too, so a
/// suspended command can poll them. They fail with an <see cref="IOException"/> whose message is for the user.
/// </summary>
public interface IHistoryFiles
{
    /// <summary>Why the files have no time markers; null if they have.</summary>
    string? Refusal { get; }

    /// <summary>The end of the readable log.</summary>
    LogPosition Synced { get; }

    /// <summary>Lists the files in ordinal order, the last segment up to <see cref="Synced"/>.</summary>
    /// <param name="syncsFirst">Whether to sync the written log first, under any fsync policy.</param>
    Task<HistoryListing> ListAsync(bool syncsFirst);

    /// <summary>Reads up to 1 MiB, and nothing only at the file's end or at <see cref="Synced"/>.</summary>
    /// <exception cref="FileNotFoundException">The file has been pruned.</exception>
    Task<byte[]> ReadAsync(string file, long offset, int count);

    /// <summary>Replaces all files by a new snapshot and a new segment.</summary>
    Task PurgeAsync();
}

/// <summary>The files of a node.</summary>
/// <param name="Files">Their names and readable lengths.</param>
/// <param name="CompleteUntilMs">They have every item that the node logged up to this Unix time, inclusive.</param>
public sealed record HistoryListing(IReadOnlyList<StoredFile> Files, long CompleteUntilMs);
