using KvStore.Core.Log;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Backup;

/// <summary>A temporary file. Disposing frees its space, and a later write begins it again.</summary>
public interface ISpillFile : IDisposable
{
    /// <summary>Writes at an offset.</summary>
    /// <exception cref="IOException">The disk is full, or has failed.</exception>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Reads bytes that were written.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    void Read(long offset, Span<byte> destination);
}

/// <summary>
/// Keeps a large hash or string out of a scratch replica's memory: its long fields and chunks become cold values in a
/// temporary file. It stands in for the data folder, from which a node reads them.
/// </summary>
internal sealed class ValueSpill : IDisk, IDiskFile
{
    /// <summary>So much stays in memory, which is all unless a single key is large.</summary>
    private const int ResidentBytes = 16 << 20;

    /// <summary>As on a node; a stub and a read would not pay for less.</summary>
    private const int LeastBytes = 1024;

    private readonly Keyspace _keyspace;
    private readonly ISpillFile _file;
    private long _seenBytes;

    public ValueSpill(Keyspace keyspace, ISpillFile file)
    {
        (_keyspace, _file) = (keyspace, file);
        keyspace.Cold.Open(this, TimeProvider.System);
        keyspace.Cold.HasColdValues = true;
    }

    public string Name => "a temporary file";

    public long Length { get; private set; }

    IReadOnlyList<string> IDisk.Files => [Name];

    ulong IDisk.Boot => 0;

    long IDisk.FreeBytes => long.MaxValue;

    Action<DiskDone>? IDisk.Completed { get; set; }

    /// <summary>Takes an entry that was just written.</summary>
    public void OnApplied(ReadOnlySpan<byte> name, int length)
    {
        if (length < LeastBytes || (_seenBytes += length) <= ResidentBytes
            || StorageKey.Parse(name).Collection is not (KeyType.Hash or KeyType.Chunks)
            || !_keyspace.ColdEntries.TryFind(name, out var place, out var entry) || entry.Stored.IsCold)
            return;
        _file.Write(Length, entry.Value);
        var position = _keyspace.Cold.Files!.PositionOf(Name, Length);
        var cold = ColdEntries.Describe(place, entry.Stored.Hash, entry.Length) with { Position = position };
        Length += entry.Length;
        _keyspace.ColdEntries.Cool(ref place, name, entry, cold);
    }

    /// <summary>The keyspace is empty. The next file gets other positions, so no earlier read is reused.</summary>
    public void Clear()
    {
        _keyspace.Cold.Files!.Dispose();
        (_seenBytes, Length) = (0, 0);
    }

    public void Dispose() => _file.Dispose();

    IDiskFile IDisk.Open(string name) => this;

    void IDisk.Submit(DiskRequest request) => throw new NotSupportedException();

    void IDisk.Close() => Dispose();

    int IDiskFile.Read(long offset, Span<byte> destination)
    {
        _file.Read(offset, destination);
        return destination.Length;
    }

    void IDiskFile.Write(long offset, ReadOnlySpan<byte> bytes) => throw new NotSupportedException();

    void IDiskFile.Cut(long length) => throw new NotSupportedException();
}
