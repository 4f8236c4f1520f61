namespace KvStore.History;

/// <summary>The snapshots and log segments of one node: in its folder, behind a connection, or in an archive.</summary>
public interface IHistorySource
{
    /// <summary>Its name in messages.</summary>
    string Name { get; }

    /// <summary>The last listing has all that the node logged up to this Unix time; null if unknown.</summary>
    long? CompleteUntilMs => null;

    /// <summary>The node's group, as of the last listing; null if only its log can tell.</summary>
    string? Group => null;

    /// <summary>Whether it is a node of a running cluster, whose peers are sources too.</summary>
    bool IsRunningNode => false;

    /// <summary>Lists the kept and the current files, in ordinal order.</summary>
    Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation);

    /// <summary>Returns the number of bytes read, which is 0 only at the end of the file.</summary>
    /// <exception cref="FileNotFoundException">The file has been pruned since it was listed.</exception>
    ValueTask<int> ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation);
}

/// <summary>A snapshot or a log segment.</summary>
/// <param name="Name">Its name in the node's folder.</param>
/// <param name="Length">The bytes that will not change. A stopped node's last segment may have a torn end.</param>
public sealed record HistoryFile(string Name, long Length);
