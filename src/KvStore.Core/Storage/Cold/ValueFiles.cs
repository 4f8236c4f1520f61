using KvStore.Core.Log;

namespace KvStore.Core.Storage.Cold;

/// <summary>
/// The segments and snapshots in which cold values may lie. A position is the id of a file (20 bits) and an offset
/// (44 bits). Each file stays open until a snapshot replaces it, so renaming or deleting it breaks no read.
/// </summary>
internal sealed class ValueFiles(IDisk disk) : IDisposable
{
    private const int OffsetBits = 44;
    private const uint MaxId = (1 << (64 - OffsetBits)) - 1;

    private readonly Dictionary<uint, IDiskFile> _files = [];
    private readonly Dictionary<string, uint> _ids = new(StringComparer.Ordinal);
    private uint _lastId;

    // The snapshot that is being written, or 0. Nothing may depend on it, because it may fail.
    private uint _unfinished;

    public IDisk Disk => disk;

    /// <summary>The name of the scratch file that was begun since the last snapshot began; null for none.</summary>
    public string? Scratch { get; set; }

    public static long OffsetOf(ulong position) => (long)(position & ((1UL << OffsetBits) - 1));

    /// <summary>Returns the position of an offset in a file, which it opens if that is its first.</summary>
    /// <exception cref="IOException">The file can't be opened.</exception>
    public ulong PositionOf(string name, long offset)
    {
        if (!_ids.TryGetValue(name, out var id))
        {
            var file = name == Scratch ? disk.CreateScratch(name) : disk.OpenForValues(name);
            do
                _lastId = (_lastId % MaxId) + 1;
            while (!_files.TryAdd(_lastId, file));
            _ids[name] = id = _lastId;
            _unfinished = LogFormat.TryUnfinishedSnapshot(name, out _) ? id : _unfinished;
        }
        return ((ulong)id << OffsetBits) | (ulong)offset;
    }

    /// <summary>The file of a position; null if it is gone or unfinished.</summary>
    public IDiskFile? FileAt(ulong position) =>
        IdOf(position) == _unfinished ? null : _files.GetValueOrDefault(IdOf(position));

    /// <summary>The position from which a value is read.</summary>
    public ulong Locate(in ColdValue value) =>
        value.NextPosition != 0 && FileAt(value.NextPosition) is not null ? value.NextPosition : value.Position;

    /// <summary>A value with the position of its latest copy.</summary>
    public ColdValue Place(in ColdValue value, ulong position) => IdOf(position) == _unfinished
        ? value with { Position = Locate(value), NextPosition = position }
        : value with { Position = position, NextPosition = 0 };

    /// <summary>Closes the files that a snapshot has replaced. It has a copy of each value that was in them.</summary>
    public void OnPublished(long firstSegment)
    {
        foreach (var (name, id) in _ids)
        {
            var isReplayed = LogFormat.TrySegment(name, out var number) && number >= firstSegment;
            if (id != _unfinished && !isReplayed && name != Scratch)
                Close(name, id);
        }
        _unfinished = 0;
    }

    /// <summary>Closes a snapshot that has failed or was abandoned.</summary>
    public void OnUnpublished()
    {
        foreach (var (name, id) in _ids.Where(file => file.Value == _unfinished))
            Close(name, id);
        _unfinished = 0;
    }

    public void Dispose()
    {
        foreach (var (name, id) in _ids)
            Close(name, id);
    }

    private static uint IdOf(ulong position) => (uint)(position >> OffsetBits);

    private void Close(string name, uint id)
    {
        _files[id].Dispose();
        _files.Remove(id);
        _ids.Remove(name);
    }
}
