using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Backup;

/// <summary>
/// Turns the pages of a copy into the entries that clients saw at its cut. It merges them in a scratch replica, as
/// recovery does. The caller divides them into batches of whole keys from one range, which must fit in memory, and
/// into <see cref="ILargeKey"/>s.
/// </summary>
/// <param name="output">Receives the entries; null if only the keys are read.</param>
/// <param name="hashSeed">Secret from clients.</param>
public sealed partial class CopyReplay(IEntryVisitor? output, ulong hashSeed) : IDisposable
{
    private const int KeysPerScan = 1024;

    /// <summary>As the replaced version, marks a logged write whose tombstone may have been collected.</summary>
    internal static readonly VersionStamp OnlyIfPresent = new(ulong.MaxValue, IncarnationId.None);

    private readonly Replica _scratch = new(new ReplicaSettings(), new(1), hashSeed, "backup");

    /// <summary>The batch that was loaded last.</summary>
    public ReplicaData Data => _scratch.Data;

    /// <summary>Whether a record is applied only if its entry exists.</summary>
    public static bool IsConditional(in EntryRecord record) => record.Replaced == OnlyIfPresent;

    /// <summary>Replays a batch. It yields the cost of each step, in entries, so that the caller can pause.</summary>
    /// <param name="cut">The cut of the last page.</param>
    /// <param name="range">From 0 to 63.</param>
    /// <param name="blocks">The batch's records: those of the walk first, which keeps the order of fields.</param>
    public IEnumerable<int> Steps(CopyCut cut, int range, IEnumerable<ReadOnlyMemory<byte>> blocks) =>
        Load(cut, blocks).Concat(Walk(cut, range));

    /// <summary>Replays a batch without an output, and yields its keys in <see cref="Data"/>.</summary>
    /// <param name="cut">The cut of the last page.</param>
    /// <param name="blocks">The batch's records.</param>
    public IEnumerable<(int Database, byte[] Key)> Keys(CopyCut cut, IEnumerable<ReadOnlyMemory<byte>> blocks) =>
        KeysAfter(Load(cut, blocks), cut);

    /// <inheritdoc/>
    public void Dispose()
    {
        _scratch.Dispose();
        SpillFile?.Dispose();
    }

    private IEnumerable<int> Walk(CopyCut cut, int range)
    {
        var walk = new BackupWalk(Data, output!, range)
        {
            PartBytes = cut.LongestBytes,
            IsStill = true,
        };
        while (!walk.IsOver)
        {
            // This frees the buffers of the last step.
            _scratch.Data.Keyspace.Advance(cut.NowMs);
            yield return walk.Step();
        }
    }

    private IEnumerable<(int Database, byte[] Key)> KeysAfter(IEnumerable<int> load, CopyCut cut)
    {
        _ = load.Count();
        // The scan ends before the first read, which may change the tables and so make it repeat keys.
        var (keys, cursor) = (new KeyList(), 0UL);
        do
            cursor = Data.Keyspace.ScanKeys(cursor, KeysPerScan, Keyspace.AllDatabases, cut.NowMs, ref keys);
        while (cursor != 0);
        foreach (var key in keys.Names.OrderBy(static key => key.Database))
        {
            Data.Keyspace.Advance(cut.NowMs);
            yield return key;
        }
    }

    private IEnumerable<int> Load(CopyCut cut, IEnumerable<ReadOnlyMemory<byte>> blocks)
    {
        _scratch.Data.Keyspace.Clear();
        Detach();
        _scratch.Data.Keyspace.IsRecovering = true;
        _scratch.Data.Keyspace.Flush(new(cut.FlushVersion));
        foreach (var block in blocks)
        {
            _scratch.Advance(cut.NowMs);
            yield return Merge(block.Span, cut);
        }
    }

    private int Merge(ReadOnlySpan<byte> records, CopyCut cut)
    {
        var count = 0;
        for (; !records.IsEmpty; count++)
        {
            var record = EntryRecord.Read(ref records, IncarnationId.None);
            if (record.Kind == RecordKind.Flush)
                _scratch.Data.Keyspace.Flush(record.Flush);
            else if (cut.Owned.Contains(cut.Pins.PlaceOf(record.Key)))
                Apply(record, _scratch.Data.Keyspace);
        }
        // A log may fill and delete a collection many times.
        _scratch.Data.Keyspace.Reclaim(count);
        return count;
    }

    private void Apply(in EntryRecord record, Keyspace keyspace)
    {
        if (IsConditional(record)
            && (!keyspace.TryGet(record.Key, out var entry) || entry.WrittenClock > entry.Version.Clock))
            return;
        if (record.Kind != RecordKind.Patch)
            keyspace.Apply(record.Key, record.Entry, out _, out _);
        else if (keyspace.Documents.VersionOf(record.Key) < record.Version && PatchChain.PatchOf(record) is { } patch)
            keyspace.Documents.TryPatch(record.Key, record.Version, record.ExpiresAtMs, patch);
    }

    private sealed class KeyList : IKeyVisitor
    {
        public List<(int Database, byte[] Key)> Names { get; } = [];

        public void Visit(ReadOnlySpan<byte> key, KeyType type) =>
            Names.Add((StorageKey.DatabaseOf(key), StorageKey.ClientKey(key).ToArray()));
    }
}
