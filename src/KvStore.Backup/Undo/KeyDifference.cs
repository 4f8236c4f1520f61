using System.IO.Hashing;
using System.Runtime.InteropServices;
using KvStore.Backup.Publishing;
using KvStore.Commands.Values;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Backup.Undo;

/// <summary>
/// Compares a backup of a moment with one of the present, and spools the writes that lead back. It is a partitioned
/// hash join: only the digests of one batch's keys are in memory. Contents and deadlines count, and versions do not.
/// </summary>
/// <param name="folder">Gets the temporary files.</param>
/// <param name="mode">Selects the writes. The counts do not depend on it.</param>
/// <param name="nowMs">The node's time. An entry that has expired by then is absent.</param>
public sealed class KeyDifference(string folder, UndoMode mode, long nowMs) : IDisposable
{
    private const int EntriesPerUpdate = 4096;

    private readonly SpoolWriter _deletions = new(folder);
    private readonly SpoolWriter _writes = new(folder);
    private readonly Dictionary<UInt128, KeyState> _keys = [];
    private byte[] _name = [];
    private Action? _report;

    private delegate void RecordAction(in EntryRecord record, ReadOnlySpan<byte> key, ref KeyState state);

    /// <summary>The keys of the moment that do not exist now.</summary>
    public KeyTally Missing { get; } = new();

    /// <summary>The keys that have other contents or another deadline now.</summary>
    public KeyTally Changed { get; } = new();

    /// <summary>The present keys that the moment lacks, or has with a deadline that has passed.</summary>
    public KeyTally Created { get; } = new();

    /// <summary>The keys that are as they were.</summary>
    public long Unchanged { get; private set; }

    /// <summary>The keys of the moment that stay absent, because their deadline has passed.</summary>
    public long Expired { get; private set; }

    /// <summary>The keys that the mode writes.</summary>
    public long Restored => Missing.Count + (mode >= UndoMode.Merge ? Changed.Count : 0);

    /// <summary>The keys that the mode deletes.</summary>
    public long Deleted => mode == UndoMode.Replace ? Created.Count : 0;

    /// <summary>The memory that the steps need, once they are known.</summary>
    internal MemoryGrowth Growth { get; private set; } = null!;

    /// <inheritdoc/>
    public void Dispose()
    {
        _deletions.Dispose();
        _writes.Dispose();
    }

    /// <summary>The keys to delete and to write. The created keys go first, which makes room.</summary>
    internal IEnumerable<KeyEntries> Steps(KeyPublisher publisher) =>
        from steps in new[] { _deletions, _writes }
        from range in Enumerable.Range(0, RangeSet.Ranges)
        from key in KeyGroups.Of(steps.Read(range), folder, publisher, expiredMs: 0)
        select key;

    internal void Compare(
        BackupReader moment, BackupReader present, KeyFilter filter, Func<int, string>? ownerOf, Action<string> report)
    {
        using SpoolWriter then = new(folder), now = new(folder);
        Sort(moment, then, filter, report);
        Sort(present, now, filter, report);
        Growth = new(present.Pins, ownerOf);
        for (var range = 0; range < RangeSet.Ranges; range++)
        {
            var progress = $"comparing: {100 * range / RangeSet.Ranges} %";
            _report = () => report(progress);
            foreach (var batch in KeyBatches.Of([then.Read(range), now.Read(range)], folder))
                Compare(batch[0], batch[1]);
        }
    }

    private static void Sort(BackupReader file, SpoolWriter sorted, KeyFilter filter, Action<string> report)
    {
        file.Rewind();
        for (var entries = 1L; file.TryRead(out var record); entries++)
        {
            if (filter.Includes(record.Key))
                sorted.Add(record);
            if (entries % EntriesPerUpdate == 0)
                report($"sorting: {entries} entries");
        }
    }

    private static UInt128 Hash(in EntryRecord record, long expiresAtMs) =>
        XxHash128.HashToUInt128(record.Value, (long)XxHash3.HashToUInt64(record.Key, expiresAtMs));

    private static EntryRecord Deletion(ReadOnlySpan<byte> key, VersionStamp version) =>
        new(RecordKind.Deleted, version, VersionStamp.None, 0, key, []);

    private void Compare(Records then, Records now)
    {
        Visit(then, (in record, _, ref state) => state.Then += DigestOf(record));
        Visit(now, (in record, _, ref state) =>
        {
            state.Now += DigestOf(record);
            state.IsUnfinished = StagedCommands.IsUnfinished(record.ExpiresAtMs);
            state.PresentBytes += Growth.Measure(record);
        });
        Visit(now, OnPresent);
        Visit(then, OnPast);
        _keys.Clear();
    }

    private void Visit(Records records, RecordAction visit)
    {
        foreach (var block in records.Blocks)
        {
            _report?.Invoke();
            for (var rest = block.Span; !rest.IsEmpty;)
            {
                var record = EntryRecord.Read(ref rest, IncarnationId.None);
                var key = StorageKey.Parse(record.Key).Owner.In(ref _name);
                var id = XxHash128.HashToUInt128(key);
                ref var state = ref CollectionsMarshal.GetValueRefOrAddDefault(_keys, id, out _);
                visit(record, key, ref state);
            }
        }
    }

    private void OnPresent(in EntryRecord record, ReadOnlySpan<byte> key, ref KeyState state)
    {
        if (state.IsCounted || state.Then != 0 || state.Now == 0)
            return;
        state.IsCounted = true;
        Created.Add(key);
        if (mode == UndoMode.Replace)
        {
            _deletions.Add(Deletion(key, record.Version));
            Growth.Delete(record.Key, state.PresentBytes);
        }
    }

    private void OnPast(in EntryRecord record, ReadOnlySpan<byte> key, ref KeyState state)
    {
        var isWritten = state.Then != state.Now && (state.IsMissing || mode >= UndoMode.Merge);
        if (!state.IsCounted)
        {
            state.IsCounted = true;
            Count(key, state);
            // Otherwise the members would join the present ones.
            if (isWritten && state.Now != 0 && StorageKey.Parse(record.Key).IsMember)
                _writes.Add(Deletion(key, record.Version));
        }
        if (isWritten && !HasExpired(record))
        {
            _writes.Add(record);
            Growth.Write(record, state.PresentBytes);
            state.PresentBytes = default;
        }
    }

    private void Count(ReadOnlySpan<byte> key, KeyState state)
    {
        if (state.Then == 0)
            Expired++;
        else if (state.Then == state.Now)
            Unchanged++;
        else
            (state.IsMissing ? Missing : Changed).Add(key);
    }

    private bool HasExpired(in EntryRecord record)
    {
        _ = ExpiringField.Split(record.Key, out var fieldMs);
        return RestorePlan.HasExpired(record, nowMs) || (fieldMs != 0 && fieldMs <= nowMs);
    }

    private UInt128 DigestOf(in EntryRecord record)
    {
        if (HasExpired(record))
            return 0;
        if (StorageKey.Parse(record.Key).Collection != KeyType.Chunks)
            return Hash(record, record.ExpiresAtMs);
        // A part contains versions, and its size depends on the writer's limits.
        UInt128 sum = 0;
        for (var rest = new StringPart(record.Value).Records; !rest.IsEmpty;)
            sum += Hash(EntryRecord.Read(ref rest, IncarnationId.None), record.ExpiresAtMs);
        return sum;
    }

    /// <summary>The sums of the digests of a key's entries, which are 0 where it is absent.</summary>
    [StructLayout(LayoutKind.Auto)]
    private record struct KeyState(UInt128 Then, UInt128 Now, MemoryUse PresentBytes, bool IsCounted, bool IsUnfinished)
    {
        public readonly bool IsMissing => Now == 0 || IsUnfinished;
    }
}
