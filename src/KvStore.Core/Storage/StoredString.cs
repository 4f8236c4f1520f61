using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Storage;

// A large string that is changed in place becomes a collection of Chunks, which clients still see as a string. Commands
// read both forms through StoredString, and write through StringEdit. A conversion deletes the plain value and writes
// its chunks, in one log item.
//
// If a key has both forms, the plain value is the base, which shows where there is no chunk. Renewals and slot moves
// keep the base. Backups turn it into chunks, and so do renewals that must write a value again. BackupWalk copies a
// chunked string as one StringPart or several, and StringImport restores them.

/// <summary>
/// A string in either form: the value of its key's own entry, or <see cref="Chunks"/>. It has both if chunks were
/// written concurrently with an older SET, or have arrived before the deletion of the plain form. The chunks then lie
/// on top of that value, the <i>base</i>. It points into the keyspace, and is valid until the next write. The default
/// value is empty.
/// </summary>
public readonly ref struct StoredString
{
    // The longest run of zeros that is returned at once.
    private static readonly byte[] Zeros = new byte[16 * Chunks.Bytes];

    private readonly StoredValue _base;
    private readonly MemberList _chunks;
    private readonly StoredValue _last;
    private readonly int _lastNumber;

    /// <summary>A plain string.</summary>
    public StoredString(ReadOnlySpan<byte> value, long expiresAtMs)
    {
        _base = new(value);
        (Length, ExpiresAtMs) = (value.Length, expiresAtMs);
    }

    /// <summary>The plain string of an entry. A cold one is read only when its bytes are needed.</summary>
    public StoredString(scoped in EntryView entry)
    {
        _base = entry.Stored;
        (Length, ExpiresAtMs) = (entry.Length, entry.ExpiresAtMs);
    }

    /// <summary>At least one chunk, on top of a base that is usually empty.</summary>
    public StoredString(MemberList chunks, scoped in EntryView baseValue)
    {
        _chunks = chunks;
        _base = baseValue.Stored;
        var last = chunks.Forward(chunks.Count - 1, 1);
        last.MoveNext();
        _last = last.Stored;
        _lastNumber = Chunks.NumberOf(last.Name);
        Length = Math.Max(baseValue.Length, (_lastNumber * Chunks.Bytes) + _last.Length);
        ExpiresAtMs = chunks.ExpiresAtMs;
    }

    /// <summary>Its length. This and <see cref="ExpiresAtMs"/> stay valid after a write.</summary>
    public int Length { get; }

    /// <summary>When it expires, in Unix milliseconds; 0 for never.</summary>
    public long ExpiresAtMs { get; }

    /// <summary>False for a plain string.</summary>
    public bool IsChunked => _chunks.Count > 0;

    /// <summary>At most the bytes that it stores, without its gaps.</summary>
    public long StoredBytes => _base.Length + ((long)_chunks.Count * Chunks.Bytes);

    /// <summary>True if the plain form would take more than twice the memory.</summary>
    public bool IsSparse => 2 * StoredBytes < Length;

    /// <summary>All bytes. Chunks are copied into a new array, so prefer a method that reads a part.</summary>
    public ReadOnlySpan<byte> Value => IsChunked ? Slice(0, Length) : _base.Bytes;

    /// <summary>The first bytes, or all if there are fewer.</summary>
    public ReadOnlySpan<byte> Head(int maxLength) => Slice(0, Math.Min(Length, maxLength));

    /// <summary>A range within the string. Chunks are copied into a new array.</summary>
    public ReadOnlySpan<byte> Slice(int offset, int length)
    {
        if (!IsChunked)
            return _base.Bytes.Slice(offset, length);
        var copy = GC.AllocateUninitializedArray<byte>(length);
        CopyTo(offset, copy);
        return copy;
    }

    /// <summary>Whether it consists of these bytes.</summary>
    public bool Is(ReadOnlySpan<byte> bytes) => Length == bytes.Length && SequenceCompareTo(new(bytes, 0)) == 0;

    /// <summary>Compares the bytes of two strings, without a copy, and skips the gaps that both have.</summary>
    public int SequenceCompareTo(scoped in StoredString other)
    {
        var end = Math.Min(Length, other.Length);
        for (int offset = 0, length; offset < end; offset += length)
        {
            var mine = RunAt(offset, end - offset, out var myZeros);
            var theirs = other.RunAt(offset, end - offset, out var theirZeros);
            length = Math.Min(mine.IsEmpty ? myZeros : mine.Length, theirs.IsEmpty ? theirZeros : theirs.Length);
            var order = (mine.IsEmpty, theirs.IsEmpty) switch
            {
                (true, true) => 0,
                (true, false) => theirs[..length].ContainsAnyExcept((byte)0) ? -1 : 0,
                (false, true) => mine[..length].ContainsAnyExcept((byte)0) ? 1 : 0,
                _ => mine[..length].SequenceCompareTo(theirs[..length]),
            };
            if (order != 0)
                return order;
        }
        return Length.CompareTo(other.Length);
    }

    /// <summary>The number of bytes before the first zero.</summary>
    public int LengthBeforeZero()
    {
        for (var offset = 0; offset < Length;)
        {
            var run = RunAt(offset, int.MaxValue);
            if (run.IndexOf((byte)0) is >= 0 and var at)
                return offset + at;
            offset += run.Length;
        }
        return Length;
    }

    /// <summary>Fills a buffer with the bytes from an offset on, and with zeros beyond the end.</summary>
    public void CopyTo(int offset, scoped Span<byte> destination)
    {
        while (!destination.IsEmpty && offset < Length)
        {
            var run = RunAt(offset, destination.Length, out var zeros);
            run.CopyTo(destination);
            destination.Slice(run.Length, zeros).Clear();
            destination = destination[(run.Length + zeros)..];
            offset += run.Length + zeros;
        }
        destination.Clear();
    }

    /// <summary>The next bytes from an offset within the string, without a copy: at least one.</summary>
    public ReadOnlySpan<byte> RunAt(int offset, int maxLength) =>
        RunAt(offset, maxLength, out var zeros) is { IsEmpty: false } run
            ? run
            : Zeros.AsSpan(0, Math.Min(zeros, Zeros.Length));

    /// <summary>Of a chunked string, the next chunk that a copy needs; <see cref="int.MaxValue"/> if none.</summary>
    public int NextChunk(int from) => from < Chunks.CountFor(_base.Length) ? from : FirstStoredFrom(from, out _);

    /// <summary>Copies a chunk into a buffer of <see cref="Chunks.Bytes"/>, and returns the part to store.</summary>
    public ReadOnlySpan<byte> ReadChunk(int number, Span<byte> buffer)
    {
        CopyTo(number * Chunks.Bytes, buffer);
        return Chunks.Trim(buffer, number, Length);
    }

    // The next stored bytes, and how many zeros are known to follow them.
    private ReadOnlySpan<byte> RunAt(int offset, int maxLength, out int zeros)
    {
        var end = offset + Math.Min(Length - offset, maxLength);
        zeros = 0;
        if (!IsChunked)
            return _base.Bytes[offset..end];
        var (number, within) = Math.DivRem(offset, Chunks.Bytes);
        var next = FirstStoredFrom(number, out var rank);
        var length = (int)Math.Min(end, (long)Math.Max(next, number + 1) * Chunks.Bytes) - offset;
        var run = next == number ? ChunkAt(rank) is var stored && within < stored.Length ? stored[within..] : []
            : offset < _base.Length ? _base.Bytes[offset..]
            : [];
        zeros = Math.Max(length - run.Length, 0);
        return run[..(length - zeros)];
    }

    private ReadOnlySpan<byte> ChunkAt(int rank) => rank == _chunks.Count - 1 ? _last.Bytes : _chunks[rank].Value;

    private int FirstStoredFrom(int number, out int rank)
    {
        rank = _chunks.Count - 1;
        if (number >= _lastNumber)
            return number == _lastNumber ? number : int.MaxValue;
        // Without gaps the rank is the number, and no search is needed.
        if (_chunks.Count == _lastNumber + 1)
            return rank = number;
        rank = _chunks.LowerBound(Chunks.NameOf(number, stackalloc byte[Chunks.NameBytes]));
        return Chunks.NumberOf(_chunks.NameAt(rank));
    }
}
