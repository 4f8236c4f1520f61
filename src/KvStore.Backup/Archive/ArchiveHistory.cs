using KvStore.Backup.Storage;
using KvStore.History;

namespace KvStore.Backup.Archive;

/// <summary>One chain of an archive, as it was when it was opened. One call runs at a time.</summary>
public sealed class ArchiveHistory : IHistorySource
{
    private readonly IObjectStore _store;
    private readonly Dictionary<string, List<Piece>> _pieces;
    private readonly HistoryFile[] _files;

    private ArchiveHistory(IObjectStore store, IGrouping<ChainId, ArchiveObject> chain)
    {
        (_store, Name) = (store, ObjectStore.Combine(store.Location, chain.Key.Pieces));
        var snapshots = chain.OfType<StartMark>().Select(static mark => mark.Snapshot).ToHashSet();
        var firstSegment = chain.OfType<StartMark>().Min(static mark => mark.Segment);
        var mark = chain.OfType<EndMark>().MaxBy(static mark => (mark.Position, mark.TimeMs))!;
        CompleteUntilMs = mark.TimeMs;
        // The log ends at the mark: later pieces may have half a record, and a lost piece must be an error.
        var end = new Piece(chain.Key, IsSnapshot: false, mark.Position.Segment, mark.Position.Offset, Length: 0);
        _pieces = chain.OfType<Piece>().Append(end)
            .Where(piece => piece.IsSnapshot
                ? snapshots.Contains(piece.Number)
                : piece.Number >= firstSegment && piece.Number <= end.Number)
            .GroupBy(static piece => piece.File, StringComparer.Ordinal)
            .ToDictionary(static file => file.Key, static file => file.ToList(), StringComparer.Ordinal);
        _files =
        [
            .. from file in _pieces.Keys.Order(StringComparer.Ordinal)
               select new HistoryFile(file, file == end.File ? end.End : _pieces[file].Max(static piece => piece.End)),
        ];
    }

    /// <inheritdoc/>
    public string Name { get; }

    /// <inheritdoc/>
    public long? CompleteUntilMs { get; }

    /// <summary>Opens the chains in an archive, or in one cluster's folder of it. Empty if it is neither.</summary>
    /// <exception cref="BackupException">It has several clusters.</exception>
    public static async Task<IReadOnlyList<IHistorySource>> OpenAsync(
        IObjectStore store, CancellationToken cancellation)
    {
        var objects = await ArchiveObject.ListAsync(store, "", cancellation);
        var chains = objects.GroupBy(static found => found.Chain)
            .Where(static chain => chain.OfType<StartMark>().Any() && chain.OfType<EndMark>().Any())
            .OrderByDescending(static chain => chain.Key.CreatedMs).ToList();
        var clusters = chains.ToLookup(
            static chain => string.Join('/', chain.Key.Group.Split('/')[..^2]), StringComparer.Ordinal);
        if (clusters.Count <= 1)
            return [.. chains.Select(chain => new ArchiveHistory(store, chain))];
        var choices =
            from cluster in clusters
            let endMs = ArchiveCoverage.Of(cluster.SelectMany(static chain => chain)).EndMs
            let end = DateTimeOffset.FromUnixTimeMilliseconds(endMs ?? 0)
            select $"\n  {ObjectStore.Combine(store.Location, cluster.Key)}  until {end:u}";
        throw new BackupException($"{store.Location} has several clusters; name one:{string.Concat(choices)}");
    }

    /// <inheritdoc/>
    public Task<IReadOnlyList<HistoryFile>> ListAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<HistoryFile>>(_files);

    /// <inheritdoc/>
    public async ValueTask<int> ReadAsync(string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        var listed = Array.Find(_files, known => known.Name == file)
            ?? throw new FileNotFoundException($"{Name} has no {file}");
        buffer = buffer[..(int)Math.Clamp(listed.Length - offset, 0, buffer.Length)];
        try
        {
            return buffer.IsEmpty ? 0 : await ReadPieceAsync(file, offset, buffer, cancellation);
        }
        catch (FileNotFoundException) when (_pieces[file] is [var piece, ..])
        {
            // The uploader may have merged the piece into a larger one.
            var current = await ArchiveObject.ListAsync(_store, piece.FilePrefix, cancellation);
            _pieces[file] = [.. current.OfType<Piece>()];
            return await ReadPieceAsync(file, offset, buffer, cancellation);
        }
    }

    private async Task<int> ReadPieceAsync(
        string file, long offset, Memory<byte> buffer, CancellationToken cancellation)
    {
        var piece = _pieces[file].Where(p => p.Offset <= offset && offset < p.End).MaxBy(static p => p.End)
            ?? throw new FileNotFoundException($"{Name} lacks the part of {file} at offset {offset}");
        var length = (int)Math.Min(buffer.Length, piece.End - offset);
        await _store.ReadAsync(piece.Key, offset - piece.Offset, buffer[..length], cancellation);
        return length;
    }
}
