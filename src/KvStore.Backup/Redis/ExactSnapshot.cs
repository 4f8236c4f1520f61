using KvStore.Core.Replication.Writes;
using KvStore.Core.Slots;

namespace KvStore.Backup.Redis;

/// <summary>The keys of all groups as an exact backup has them, for a writer that takes one key at a time.</summary>
public sealed class ExactSnapshot : IDisposable
{
    private readonly BackupCluster _cluster;
    private readonly SourceCheck _sources;
    private readonly ExactCopy _copy;
    private readonly string _folder;

    /// <summary>Creates an empty snapshot.</summary>
    /// <param name="cluster">The nodes.</param>
    /// <param name="folder">The folder for temporary files.</param>
    public ExactSnapshot(BackupCluster cluster, string folder)
    {
        (_cluster, _sources, _folder) = (cluster, new(cluster), folder);
        _copy = new(cluster, _sources, folder, static _ => { });
    }

    /// <inheritdoc cref="BackupRun.Staleness"/>
    public string? Staleness => _sources.Staleness;

    /// <summary>Whether search indexes are defined.</summary>
    public bool HasIndexes => _sources.Indexes.Count > 0;

    /// <summary>False if no field of a hash has a deadline.</summary>
    public bool MayHaveFieldDeadlines => _copy.Groups.Exists(static group => group.HasFieldDeadlines);

    /// <summary>The code of the function libraries.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Libraries { get; private set; } = [];

    /// <inheritdoc cref="BatchReplay.MaxKeyWeight"/>
    internal long MaxKeyWeight { get; init; } = KeyBatches.MaxWeight;

    /// <summary>Reads the cluster, which is not needed afterwards.</summary>
    /// <exception cref="BackupException">The cluster cannot give an exact copy now.</exception>
    public async Task ReadAsync()
    {
        if (await _copy.ReadAsync() is { } obstacle)
            throw new BackupException($"no copy of one moment can be made now: {obstacle}");
        Libraries = [.. LibraryReplies.CodeIn(await _cluster.AskAsync(null, "FUNCTION", "LIST", "WITHCODE"))];
    }

    /// <summary>Yields each key once, with data that has it until the next. Databases alternate.</summary>
    public IEnumerable<(ReplicaData Data, int Database, byte[] Key)> Keys()
    {
        using var replay = new BatchReplay(output: null, _folder) { MaxKeyWeight = MaxKeyWeight };
        for (var range = 0; range < RangeSet.Ranges; range++)
        {
            foreach (var (database, key) in _copy.Groups.SelectMany(group => group.Keys(replay, range)))
                yield return (replay.Data, database, key);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _copy.Dispose();
}
