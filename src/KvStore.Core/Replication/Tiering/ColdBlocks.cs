using System.Runtime.InteropServices;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Replication.Tiering;

/// <summary>The bytes of a <see cref="HeldWritesItem"/>, which are in memory only until the log has them.</summary>
internal sealed class ColdBlock(ColdReader reader, ulong hash, int length)
{
    private ColdValue _stored = new(hash, length, KeyHash: 0, Position: 0, NextPosition: 0);
    private ReadOnlyMemory<byte> _bytes;

    /// <summary>False while it waits to be written.</summary>
    public bool IsLogged { get; set; }

    /// <summary>Keeps its bytes until they are written, or written again.</summary>
    public void AwaitLog(ReadOnlyMemory<byte> bytes) => (_bytes, IsLogged) = (bytes, false);

    /// <summary>Notes the position of its latest copy.</summary>
    public void Place(ValueFiles files, ulong position)
    {
        _stored = files.Place(_stored, position);
        if (files.FileAt(position) is not null)
            _bytes = default;
    }

    /// <summary>Reads all of it.</summary>
    /// <exception cref="UnreadableValueException">The disk fails, or has other bytes.</exception>
    public ReadOnlyMemory<byte> Read() => Read(offset: 0, length, hash);

    /// <summary>Reads a part, which must have a hash.</summary>
    /// <exception cref="UnreadableValueException">The disk fails, or has other bytes.</exception>
    public ReadOnlyMemory<byte> Read(int offset, int partLength, ulong partHash)
    {
        if (!_bytes.IsEmpty)
            return _bytes.Slice(offset, partLength);
        var position = reader.PositionOf(_stored) + (ulong)offset;
        var part = new ColdValue(partHash, partLength, KeyHash: 0, position, NextPosition: 0);
        return reader.Read(MemoryMarshal.AsBytes(new ReadOnlySpan<ColdValue>(in part))).ToArray();
    }
}

/// <summary>Finds the <see cref="ColdBlock"/>s in what is logged, replayed or copied into a snapshot.</summary>
internal sealed class ColdBlocks(Keyspace keyspace)
{
    private readonly Dictionary<(ulong Hash, int Length), ColdBlock> _blocks = [];

    /// <summary>False without a data folder.</summary>
    public bool IsOpen => keyspace.Cold.Files is not null;

    /// <summary>Takes the bytes of an item that is about to be logged, or is being replayed.</summary>
    public ColdBlock Add(ReadOnlyMemory<byte> bytes)
    {
        var id = IdOf(bytes.Span);
        if (!_blocks.TryGetValue(id, out var block))
            _blocks[id] = block = new(keyspace.Cold, id.Hash, id.Length);
        block.AwaitLog(bytes);
        return block;
    }

    /// <summary>No later snapshot will copy any of them.</summary>
    public void Clear() => _blocks.Clear();

    /// <inheritdoc cref="Log.StoredItems"/>
    /// <exception cref="IOException">The file can't be opened.</exception>
    public void Place(string file, long offset, ReadOnlyMemory<byte> items)
    {
        if (_blocks.Count == 0 || keyspace.Cold.Files is not { } files)
            return;
        var found = new List<(ColdBlock Block, int At)>();
        foreach (var page in LogItemCodec.ReadAll(items).OfType<HeldWritesItem>())
        {
            if (!_blocks.TryGetValue(IdOf(page.Writes.Span), out var block))
                continue;
            block.IsLogged = true;
            items.Span.Overlaps(page.Writes.Span, out var at);
            found.Add((block, at));
        }
        foreach (var (block, at) in found)
            block.Place(files, files.PositionOf(file, offset + at));
    }

    private static (ulong Hash, int Length) IdOf(ReadOnlySpan<byte> bytes) =>
        (ContentHash.OfValue(bytes), bytes.Length);
}
