using KvStore.Core.Backup;
using KvStore.Core.Replication.Backups;
using KvStore.Core.Replication.Writes;
using KvStore.Core.Storage;

namespace KvStore.Backup;

/// <summary>
/// Gives a <see cref="CopyReplay"/> what it cannot get itself: randomness, a file, and batches that fit in memory.
/// </summary>
/// <param name="output">Receives the entries of <see cref="Steps"/>; null if that is not used.</param>
/// <param name="folder">Gets the temporary files.</param>
internal sealed class BatchReplay(IEntryVisitor? output, string folder) : IDisposable
{
    private readonly CopyReplay _replay = new(output, KeyBatches.NewSeed()) { SpillFile = new TemporaryFile(folder) };

    /// <summary>A heavier key is replayed in parts.</summary>
    public long MaxKeyWeight { get; init; } = KeyBatches.MaxWeight;

    /// <inheritdoc cref="CopyReplay.Data"/>
    public ReplicaData Data => _replay.Data;

    /// <summary>Replays the records of a range into the output, and yields the cost of each step.</summary>
    public IEnumerable<int> Steps(CopyCut cut, int range, Records records) =>
        Run(records, blocks => _replay.Steps(cut, range, blocks), key => _replay.Steps(cut, range, key));

    /// <summary>Replays the records of a range, and yields each key while <see cref="Data"/> has it.</summary>
    public IEnumerable<(int Database, byte[] Key)> Keys(CopyCut cut, Records records) =>
        Run(records, blocks => _replay.Keys(cut, blocks), key => _replay.Keys(cut, key));

    public void Dispose() => _replay.Dispose();

    private IEnumerable<T> Run<T>(
        Records records, Func<IEnumerable<ReadOnlyMemory<byte>>, IEnumerable<T>> replayWhole,
        Func<LargeKey, IEnumerable<T>> replayInParts) =>
        KeyBatches.Of(records, folder).SelectMany(batch =>
        {
            var large = LargeKey.AllIn(batch, folder, MaxKeyWeight);
            var others = large.Aggregate(batch, static (rest, key) => rest.Where((in record) => !key.Owns(record)));
            return replayWhole(others.Blocks).Concat(large.SelectMany(replayInParts));
        });
}
