using KvStore.Backup.Storage;
using KvStore.Core.Log;

namespace KvStore.Backup.Archive;

/// <summary>
/// Uploads one chain, and checks the records of each piece first. Its state changes only after an upload, so a failed
/// step can be repeated.
/// </summary>
internal sealed class ChainWriter(IObjectStore store, StartMark first)
{
    /// <summary>No piece crosses a multiple of this, which bounds the memory.</summary>
    public const int BlockBytes = 4 << 20;

    /// <summary>So many pieces of a block are merged, or a quiet log would take a request per write to read.</summary>
    private const int MaxPiecesPerBlock = 64;

    /// <summary>Bounds the time for which a snapshot delays the log.</summary>
    private const int SnapshotBlocksPerStep = 4;

    // The log's current block. A merge must not read it again, since the file may have been damaged meanwhile.
    private readonly byte[] _logBytes = new byte[BlockBytes];
    private readonly byte[] _snapshotBytes = new byte[BlockBytes];
    private readonly List<Piece> _block = [];

    // A listing alone does not show that a file's last piece is lost. Each check drops the pruned files.
    private readonly Dictionary<string, Piece> _lastPieces = new(StringComparer.Ordinal);
    private LogPosition _position = new(first.Segment, 0);
    private StartMark _start = first;
    private long _snapshotOffset;
    private bool _hasStart;

    // The next records to check.
    private LogPosition _checked = new(first.Segment, LogHeader.Size);
    private long _snapshotChecked = LogHeader.Size;

    // The last place at which the chain could end if damage follows.
    private (LogPosition Position, long TimeMs) _intact;

    public ChainId Chain => _start.Chain;

    /// <summary>Null until a moment can be restored from the chain.</summary>
    public EndMark? End { get; private set; }

    public bool IsUploadingSnapshot { get; private set; } = true;

    /// <summary>The objects to delete, in order. Each pruning replaces them, which bounds the queue.</summary>
    public Queue<ArchiveObject> Unneeded { get; set; } = new();

    /// <summary>False if the node has deleted a file that the chain cannot do without.</summary>
    public bool CanContinue(LocalLog log) =>
        log.Segments.ContainsKey(_position.Segment) && (_hasStart || HasSnapshot(log));

    /// <summary>Uploads the listed log, and a part of a snapshot.</summary>
    /// <exception cref="CorruptLogException">A file is damaged. The chain has the log before the damage.</exception>
    public async Task StepAsync(LocalLog log, CancellationToken cancellation)
    {
        try
        {
            await AppendAsync(log, until: new(long.MaxValue, 0), cancellation);
        }
        catch (CorruptLogException) when (_intact.TimeMs > End?.TimeMs && _intact.Position >= End.Position)
        {
            await AppendAsync(log, _intact.Position, cancellation);
            await MarkEndAsync(new(Chain, _intact.TimeMs, _intact.Position), cancellation);
            throw;
        }
        if (!(IsUploadingSnapshot && HasSnapshot(log)))
        {
            IsUploadingSnapshot = false;
            if (log.Snapshots.Keys is [.., var latest] && latest > _start.Snapshot)
            {
                _start = await log.StartAtAsync(Chain, latest, cancellation);
                (_snapshotOffset, _snapshotChecked, IsUploadingSnapshot) = (0, LogHeader.Size, true);
            }
        }
        if (IsUploadingSnapshot)
            await ContinueSnapshotAsync(log, cancellation);
        if (_hasStart)
            await MarkEndAsync(new(Chain, log.UntilMs, _position), cancellation);
    }

    /// <summary>The earliest start that needs a file with a missing piece, and that file; null for none.</summary>
    /// <param name="kept">The listed objects of this chain that are still needed.</param>
    public (StartMark Start, string File)? FindLoss(IReadOnlyList<ArchiveObject> kept)
    {
        var starts = kept.OfType<StartMark>().OrderBy(static mark => mark.Snapshot).ToList();
        if (starts.Count == 0)
            return (_start, "the start mark");
        if (IsUploadingSnapshot)
            starts.Add(_start);
        var files = kept.OfType<Piece>().OrderBy(static piece => piece.Offset)
            .ToLookup(static piece => piece.File, StringComparer.Ordinal);
        (StartMark Start, string File)? loss = null;
        foreach (var (file, last) in _lastPieces)
        {
            var start = starts.FindLast(s => last.IsSnapshot ? s.Snapshot == last.Number : s.Segment < last.Number)
                ?? starts.Find(s => !last.IsSnapshot && s.Segment == last.Number);
            if (start is null)
                _lastPieces.Remove(file);
            else if (ContiguousBytes(files[file]) < last.End && (loss is null || start.TimeMs < loss?.Start.TimeMs))
                loss = (start, file);
        }
        return loss;

        static long ContiguousBytes(IEnumerable<Piece> pieces) =>
            pieces.Aggregate(0L, static (end, piece) => piece.Offset <= end ? Math.Max(end, piece.End) : end);
    }

    private bool HasSnapshot(LocalLog log) => _start.Snapshot == 0 || log.Snapshots.ContainsKey(_start.Snapshot);

    private async Task MarkEndAsync(EndMark end, CancellationToken cancellation)
    {
        await store.PutAsync(end.Key, new MemoryStream(), cancellation);
        if (End is not null && End != end)
            Unneeded.Enqueue(End);
        End = end;
    }

    private async Task AppendAsync(LocalLog log, LogPosition until, CancellationToken cancellation)
    {
        foreach (var (segment, length) in log.Segments.Where(s => s.Key >= _position.Segment && s.Key <= until.Segment))
        {
            if (segment > _position.Segment)
                _position = new(segment, 0);
            var end = segment == until.Segment ? until.Offset : length;
            while (_position.Offset < end)
                await AppendPieceAsync(log, end, cancellation);
        }
    }

    private async Task AppendPieceAsync(LocalLog log, long length, CancellationToken cancellation)
    {
        var blockStart = _position.Offset - (_position.Offset % BlockBytes);
        if (_position.Offset == blockStart)
            _block.Clear();
        var offset = _block.Count < MaxPiecesPerBlock ? _position.Offset : blockStart;
        var end = Math.Min(length, blockStart + BlockBytes);
        var piece = new Piece(Chain, IsSnapshot: false, _position.Segment, offset, end - offset);
        var to = _position with { Offset = end };
        var next = _checked > to ? _checked
            : await log.CheckLogAsync(_checked, to, (record, timeMs) => _intact = (record, timeMs), cancellation);
        var bytes = _logBytes.AsMemory(0, (int)(end - blockStart));
        await log.ReadAsync(piece.File, _position.Offset, bytes[(int)(_position.Offset - blockStart)..], cancellation);
        await PutAsync(piece, _logBytes, (int)(offset - blockStart), cancellation);
        if (offset == blockStart)
        {
            _block.ForEach(Unneeded.Enqueue);
            _block.Clear();
        }
        _block.Add(piece);
        (_position, _checked) = (to, next);
    }

    private async Task ContinueSnapshotAsync(LocalLog log, CancellationToken cancellation)
    {
        var length = log.Snapshots.GetValueOrDefault(_start.Snapshot);
        for (var blocks = 0; _snapshotOffset < length; blocks++)
        {
            if (blocks == SnapshotBlocksPerStep)
                return;
            var bytes = (int)Math.Min(BlockBytes, length - _snapshotOffset);
            var piece = new Piece(Chain, IsSnapshot: true, _start.Snapshot, _snapshotOffset, bytes);
            var next = await log.CheckSnapshotAsync(piece.Number, _snapshotChecked, piece.End, cancellation);
            await log.ReadAsync(piece.File, piece.Offset, _snapshotBytes.AsMemory(0, bytes), cancellation);
            await PutAsync(piece, _snapshotBytes, 0, cancellation);
            (_snapshotOffset, _snapshotChecked) = (piece.End, next);
        }
        await store.PutAsync(_start.Key, new MemoryStream(), cancellation);
        (_hasStart, IsUploadingSnapshot) = (true, false);
    }

    private async Task PutAsync(Piece piece, byte[] buffer, int index, CancellationToken cancellation)
    {
        await store.PutAsync(piece.Key, new MemoryStream(buffer, index, (int)piece.Length), cancellation);
        _lastPieces[piece.File] = piece;
    }
}
