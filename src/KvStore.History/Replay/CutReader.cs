using System.Buffers;
using KvStore.Core;
using KvStore.Core.Backup;
using KvStore.Core.Log;
using KvStore.Core.Replication.Expiry;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.History.Replay;

/// <summary>Turns a snapshot and the log up to a cut into the records that <see cref="CopyReplay"/> takes.</summary>
/// <param name="momentMs">The moment.</param>
/// <param name="isBeforeFlush">Whether it names a flush.</param>
/// <param name="add">Gets blocks of records.</param>
/// <param name="discard">Forgets the blocks so far.</param>
internal sealed class CutReader(long momentMs, bool isBeforeFlush, Action<ReadOnlyMemory<byte>> add, Action discard)
{
    /// <summary>A block is sorted into 64 ranges, each of which is one write.</summary>
    private const int BlockBytes = 1 << 20;

    private readonly ArrayBufferWriter<byte> _block = new();

    // The truncations before the cut. Their writes are left out from the start, which brings back what they replaced.
    private readonly Dictionary<IncarnationId, TruncationItem> _truncations = [];
    private Dictionary<IncarnationId, TruncationItem> _leftOut = [];
    private LoggedState _state = new();
    private bool _isEmitting;

    public DefinitionSet Definitions => _state.Definitions;

    /// <summary>Reads from the newest usable snapshot. Returns false if there is none.</summary>
    public async Task<bool> TryReadAsync(LogCut cut)
    {
        foreach (var from in cut.Log.Bases.Where(from => from.Position <= cut.Last.Record).Reverse())
        {
            var isRead = false;
            if (await cut.Log.TryAsync(async () => isRead = await ReadAsync(from, cut), () => _isEmitting) && isRead)
                return true;
        }
        return false;
    }

    private async Task<bool> ReadAsync(ReplayBase from, LogCut cut)
    {
        _truncations.Clear();
        var isRead = await ReplayAsync(from, cut);
        return isRead && (_truncations.Count == 0 || await ReplayAsync(from, cut));
    }

    private async Task<bool> ReplayAsync(ReplayBase from, LogCut cut)
    {
        Discard();
        _leftOut = new(_truncations);
        _state = new() { UndoneFlushMs = isBeforeFlush ? momentMs : null };
        await cut.Log.ReadSnapshotAsync(from, item =>
        {
            _state.ApplyFromSnapshot(item);
            Add(item);
        });
        // A snapshot is fuzzy: it may show any write up to its end.
        if (_state.SnapshotEndMs >= cut.UntilMs || _state.SnapshotEndMs > momentMs)
            return false;
        var hasArrived = (from.Position, -1) == cut.Last;
        if (!hasArrived)
            await cut.Log.ReadAsync(from.Position, from.Header.Replica, Take);
        Emit();
        return hasArrived && _state.HasOnlyWholeTransactions;

        bool Take(LogItem item, LogPosition record, int index)
        {
            _state.Apply(item);
            Add(item);
            hasArrived = (record, index) == cut.Last;
            return !hasArrived;
        }
    }

    // A TailItem is not committed. If it ever is, it is logged again as mutations.
    private void Add(LogItem item)
    {
        switch (item)
        {
            case MutationsItem { Message: var message }:
                foreach (var record in new SingleRecords(message.Records.Span, message.Origin))
                    Add(record, mayBeCollected: record.WrittenClock <= _state.CollectedClock);
                break;
            case EntriesItem entries:
                foreach (var record in new SingleRecords(entries.Records.Span, IncarnationId.None))
                    Add(record, mayBeCollected: false);
                break;
            case FlushVersionItem { Version.Clock: > 0 } flush:
                Add(EntryRecord.Of(flush.Flush), mayBeCollected: false);
                break;
            case TruncationItem step:
                _truncations[step.Origin] = step;
                // A peer that had those writes after all may send them again.
                if (step.IsLast)
                    _leftOut.Remove(step.Origin);
                break;
            case RebuildItem:
                Discard();
                break;
        }
    }

    private void Add(scoped EntryRecord record, bool mayBeCollected)
    {
        if (record.Kind == RecordKind.Receipt || !_state.IsPossible(record.WrittenClock)
            || PatchBases.IsAlias(record.Key))
            return;
        if (_leftOut.TryGetValue(record.Version.Incarnation, out var truncation)
            && truncation.Drops(record.Version.Incarnation, record.WrittenClock))
            return;
        var replaced = mayBeCollected ? CopyReplay.OnlyIfPresent : VersionStamp.None;
        var room = _block.GetSpan(EntryRecord.MaxSize(record.Key.Length, record.Value.Length));
        var copy = new EntryRecord(record.Kind, record.Version, replaced, record.ExpiresAtMs, record.Key, record.Value);
        _block.Advance(copy.Write(room, IncarnationId.None));
        if (_block.WrittenCount >= BlockBytes)
            Emit();
    }

    private void Emit()
    {
        _isEmitting = true;
        add(_block.WrittenMemory);
        _isEmitting = false;
        _block.ResetWrittenCount();
    }

    private void Discard()
    {
        _block.ResetWrittenCount();
        discard();
    }
}
