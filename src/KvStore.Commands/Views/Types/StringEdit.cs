using System.Buffers;
using KvStore.Core.Storage;

namespace KvStore.Commands.Views.Types;

/// <summary>
/// Changes a string in place, at a cost in proportion to the change. A short string is copied and written whole. Of a
/// long one only the chunks that change are, and a plain one is converted by its first edit. Nothing else may be
/// written before <see cref="Commit"/>. Dispose of it in any case.
/// </summary>
internal readonly ref struct StringEdit
{
    /// <summary>A table that has held more chunks is not kept for the next edit.</summary>
    private const int MaxSpareChunks = 8;

    [ThreadStatic]
    private static Dictionary<int, byte[]>? t_spare;

    private readonly IKeyspace _keyspace;
    private readonly ReadOnlySpan<byte> _key;
    private readonly StoredString _old;

    // One of these is null. The arrays are rented.
    private readonly byte[]? _whole;
    private readonly Dictionary<int, byte[]>? _chunks;

    /// <summary>Begins to change a key's string, which zeros extend to a length.</summary>
    public StringEdit(IKeyspace keyspace, ReadOnlySpan<byte> key, StoredString old, int minLength)
    {
        _keyspace = keyspace;
        _key = key;
        _old = old;
        Length = Math.Max(old.Length, minLength);
        if (!old.IsChunked && keyspace.EditsPlain(key, Length))
        {
            _whole = ArrayPool<byte>.Shared.Rent(Length);
            old.CopyTo(0, _whole.AsSpan(0, Length));
            return;
        }
        (_chunks, t_spare) = (t_spare ?? [], null);
    }

    /// <summary>The length of the result.</summary>
    public int Length { get; }

    /// <summary>A byte of the result, to read or change.</summary>
    public ref byte this[int offset] => ref CopyFrom(offset)[0];

    /// <summary>Reads a range within the result, as it is now.</summary>
    public void Read(int offset, scoped Span<byte> destination)
    {
        for (int length; !destination.IsEmpty; offset += length, destination = destination[length..])
        {
            length = Math.Min(destination.Length, Chunks.Bytes - (offset % Chunks.Bytes));
            if (_chunks?.ContainsKey(offset / Chunks.Bytes) == false)
                _old.CopyTo(offset, destination[..length]);
            else
                CopyFrom(offset)[..length].CopyTo(destination);
        }
    }

    /// <summary>Overwrites a range within the result.</summary>
    public void Write(int offset, scoped ReadOnlySpan<byte> bytes)
    {
        for (int length; !bytes.IsEmpty; offset += length, bytes = bytes[length..])
        {
            length = Chunks.Bytes;
            if (LeavesGap(offset, bytes))
                continue;
            var copy = CopyFrom(offset);
            length = Math.Min(bytes.Length, copy.Length);
            bytes[..length].CopyTo(copy);
        }
    }

    /// <summary>Writes the result, with the expiry that the string had.</summary>
    public void Commit()
    {
        if (_chunks is null)
        {
            _keyspace.Set(_key, _whole.AsSpan(0, Length), _old.ExpiresAtMs);
            return;
        }
        for (var offset = 0; !_old.IsChunked && offset < _old.Length; offset += Chunks.Bytes)
            CopyFrom(offset);
        // The last chunk carries the length. An edit that changes nothing is still a write, as in Redis.
        if (Length > _old.Length || _chunks.Count == 0)
            CopyFrom(Length - 1);
        _keyspace.SetChunks(_key, _chunks, Length, _old.ExpiresAtMs, replaces: !_old.IsChunked);
    }

    /// <summary>Gives its memory back.</summary>
    public void Dispose()
    {
        if (_chunks is null)
        {
            ArrayPool<byte>.Shared.Return(_whole!);
            return;
        }
        foreach (var (_, chunk) in _chunks)
            ArrayPool<byte>.Shared.Return(chunk);
        t_spare = _chunks.Count <= MaxSpareChunks ? _chunks : null;
        t_spare?.Clear();
    }

    // A whole chunk of zeros beyond the old end need not be stored.
    private bool LeavesGap(int offset, scoped ReadOnlySpan<byte> bytes) =>
        bytes.Length >= Chunks.Bytes && offset >= _old.Length && offset % Chunks.Bytes == 0
        && _chunks?.ContainsKey(offset / Chunks.Bytes) == false && !bytes[..Chunks.Bytes].ContainsAnyExcept((byte)0);

    // The writable copy, from an offset to the end of its chunk or of the whole string.
    private Span<byte> CopyFrom(int offset)
    {
        if (_chunks is null)
            return _whole.AsSpan(offset..Length);
        var (number, within) = Math.DivRem(offset, Chunks.Bytes);
        if (!_chunks.TryGetValue(number, out var chunk))
        {
            _chunks[number] = chunk = ArrayPool<byte>.Shared.Rent(Chunks.Bytes);
            _old.CopyTo(number * Chunks.Bytes, chunk.AsSpan(0, Chunks.Bytes));
        }
        return chunk.AsSpan(within..Chunks.Bytes);
    }
}
