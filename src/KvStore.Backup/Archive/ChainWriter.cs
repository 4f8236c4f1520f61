using KvStore.Backup.Storage;
using KvStore.Core.Log;

namespace KvStore.Backup.Archive;

/// <summary>Uploads one chain. Its state changes only after an upload, so a failed step can be repeated.</summary>
internal sealed class ChainWriter(IObjectStore store, StartMark first)
{
    /// <summary>No piece crosses a multiple of this, which bounds the memory.</summary>
    public const int BlockBytes = 4 << 20;

    /// <summary>So many pieces of a block are merged, or a quiet log would take a request per write to read.</summary>
    private const int MaxPiecesPerBlock = 64;

    /// <summary>Bounds the time for which a snapshot delays the log.</summary>
    private const int SnapshotBlocksPerStep = 4;

    private readonly byte[] _buffer = new byte[BlockBytes];
    private readonly List<Piece> _block = [];

    // A listing alone does not show that a file's last piece is lost. Each check drops the pruned files.
    private readonly Dictionary<string, Piece> _lastPieces = new(StringComparer.Ordinal);
    private LogPosition _position = new(first.Segment, 0);
    private StartMark _start = first;
    private long _snapshotOffset;
    private bool _hasStart;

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
    public async Task StepAsync(LocalLog log, CancellationToken cancellation)
    {
        foreach (var (segment, length) in log.Segments.Where(file => file.Key >= _position.Segment))
        {
            if (segment > _position.Segment)
                _position = new(segment, 0);
            while (_position.Offset < length)
                await AppendAsync(log, length, cancellation);
        }
        if (!(IsUploadingSnapshot && HasSnapshot(log)))
        {
            IsUploadingSnapshot = false;
            if (log.Snapshots.Keys is [.., var latest] && latest > _start.Snapshot)
            {
                _start = await log.StartAtAsync(Chain, latest, cancellation);
                (_snapshotOffset, IsUploadingSnapshot) = (0, true);
            }
        }
        if (IsUploadingSnapshot)
            await ContinueSnapshotAsync(log, cancellation);
        if (!_hasStart)
            return;
        var end = new EndMark(Chain, log.UntilMs, _position);
        await store.PutAsync(end.Key, new MemoryStream(), cancellation);
        if (End is not null && End != end)
            Unneeded.Enqueue(End);
        End = end;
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

    private async Task AppendAsync(LocalLog log, long length, CancellationToken cancellation)
    {
        var blockStart = _position.Offset - (_position.Offset % BlockBytes);
        if (_position.Offset == blockStart)
            _block.Clear();
        var offset = _block.Count < MaxPiecesPerBlock ? _position.Offset : blockStart;
        var end = Math.Min(length, blockStart + BlockBytes);
        var piece = new Piece(Chain, IsSnapshot: false, _position.Segment, offset, end - offset);
        await PutAsync(log, piece, cancellation);
        if (offset == blockStart)
        {
            _block.ForEach(Unneeded.Enqueue);
            _block.Clear();
        }
        _block.Add(piece);
        _position = _position with { Offset = end };
    }

    private async Task ContinueSnapshotAsync(LocalLog log, CancellationToken cancellation)
    {
        var length = log.Snapshots.GetValueOrDefault(_start.Snapshot);
        for (var blocks = 0; _snapshotOffset < length; blocks++)
        {
            if (blocks == SnapshotBlocksPerStep)
                return;
            var bytes = Math.Min(BlockBytes, length - _snapshotOffset);
            await PutAsync(log, new(Chain, IsSnapshot: true, _start.Snapshot, _snapshotOffset, bytes), cancellation);
            _snapshotOffset += bytes;
        }
        await store.PutAsync(_start.Key, new MemoryStream(), cancellation);
        (_hasStart, IsUploadingSnapshot) = (true, false);
    }

    private async Task PutAsync(LocalLog log, Piece piece, CancellationToken cancellation)
    {
        await log.ReadAsync(piece.File, piece.Offset, _buffer.AsMemory(0, (int)piece.Length), cancellation);
        await store.PutAsync(piece.Key, new MemoryStream(_buffer, 0, (int)piece.Length), cancellation);
        _lastPieces[piece.File] = piece;
    }
}
