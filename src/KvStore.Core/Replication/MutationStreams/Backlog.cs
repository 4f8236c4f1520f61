using System.Runtime.InteropServices;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// The latest mutations of every origin, this one's own and those received, from which gaps are backfilled: also those
/// of an origin that is gone. They lie in one ring of bytes, in the order in which they came; what came first goes
/// first.
/// </summary>
/// <remarks>
/// A ring, and no queue of messages: a node that answers one command at a time makes a message of each, and a hundred
/// thousand small objects that live for a minute are what a garbage collector is slowest with.
/// </remarks>
/// <param name="maxBytes">The full size of the ring. It has a sixteenth of that while little is kept.</param>
public sealed class Backlog(long maxBytes)
{
    private static readonly int HeaderBytes = Marshal.SizeOf<Header>();

    /// <summary><see cref="Trim"/> keeps this fraction of the ring, for commands that a new leader repeats.</summary>
    private const int KeptDivisor = 32;

    /// <summary>Oversized messages may take this many times the ring. The newest is kept at any size.</summary>
    private const int OversizedFactor = 4;

    /// <summary>The receipts of this many oversized entries outlast them, unless they are long.</summary>
    private const int MaxReceipts = 64;

    private const int MaxReceiptBytes = 64 * 1024;

    private readonly int _capacity = (int)Math.Min(maxBytes, Array.MaxLength);

    // Messages that are longer than the ring, oldest first. The ring has a header without records for each.
    private readonly List<Mutations> _oversized = [];
    private readonly Queue<Mutations> _receipts = new();
    private byte[] _ring = [];
    private int _oldest;
    private int _length;

    /// <summary>Bytes held.</summary>
    public long Bytes => _length;

    /// <summary>The number of messages that were ever added.</summary>
    public long Added { get; private set; }

    /// <summary>False while there is too little to be worth a <see cref="Trim"/>.</summary>
    public bool IsLarge => _length > SmallBytes || _oversized.Count > 0;

    private int SmallBytes => 2 * (_capacity / KeptDivisor);

    /// <summary>Keeps a copy of a message; none of one that is longer than the ring.</summary>
    public void Add(Mutations message)
    {
        var size = SizeOf(message.Records.Length);
        if (size > _capacity)
            return;
        Added++;
        if (_ring.Length < _capacity && _ring.Length - _length < size)
            Resize(size <= SmallBytes - _length ? SmallBytes : _capacity);
        while (_capacity - _length < size)
            RemoveOldest();
        var header = new Header(message.Origin, message.First, message.Count, message.Records.Length);
        Append(MemoryMarshal.AsBytes(new ReadOnlySpan<Header>(in header)));
        Append(message.Records.Span);
        Append(MemoryMarshal.AsBytes(new ReadOnlySpan<int>(in size)));
    }

    /// <summary>
    /// Keeps a message whose memory never changes, even if it is longer than the ring. A peer that has missed a large
    /// transaction then still gets it whole.
    /// </summary>
    public void AddAnySize(Mutations message)
    {
        var isOversized = SizeOf(message.Records.Length) > _capacity;
        Add(isOversized ? message with { Records = default } : message);
        if (!isOversized)
            return;
        _oversized.Add(message);
        while (_oversized.Count > 1 && _oversized.Sum(static m => (long)m.Records.Length) / OversizedFactor > _capacity)
            _oversized.RemoveAt(0);
        KeepReceipts(message);
    }

    /// <summary>Removes the oldest messages that a vector covers, and frees the ring if few are left.</summary>
    public void Trim(VersionVector covered)
    {
        _oversized.RemoveAll(message => message.Last <= covered[message.Origin].Number);
        while (_length > _capacity / KeptDivisor
            && HeaderAt(0) is var oldest
            && oldest.First + oldest.Count - 1 <= covered[oldest.Origin].Number)
            RemoveOldest();
        if (!IsLarge)
            Resize(SmallBytes);
    }

    /// <summary>
    /// The kept messages from the one that holds <paramref name="from"/> on, up to the first that is not kept.
    /// </summary>
    /// <remarks>Received messages may lie out of order where a backfill came behind what followed the gap.</remarks>
    public IEnumerable<Mutations> From(IncarnationId origin, long from)
    {
        for (var offset = 0; offset < _length;)
        {
            var header = HeaderAt(offset);
            offset += HeaderBytes;
            if (header.Origin == origin && header.First <= from && from < header.First + header.Count
                && MessageAt(offset, header) is { } message)
            {
                yield return message;
                from = header.First + header.Count;
            }
            offset += header.Length + sizeof(int);
        }
    }

    /// <summary>The kept messages in reverse order of arrival.</summary>
    /// <param name="isWanted">Selects messages by their origin and last number, before they are copied.</param>
    public IEnumerable<Mutations> NewestFirst(Func<IncarnationId, long, bool> isWanted)
    {
        for (var offset = _length; offset > 0;)
        {
            offset -= SizeBefore(offset);
            var header = HeaderAt(offset);
            if (isWanted(header.Origin, header.First + header.Count - 1)
                && MessageAt(offset + HeaderBytes, header) is { } message)
                yield return message;
        }
    }

    /// <summary>
    /// The messages that lead up to a number without a gap, oldest first. Never send these: of an oversized one, only
    /// the receipts may be left.
    /// </summary>
    internal List<Mutations> EndingAt(IncarnationId origin, long last)
    {
        var kept = NewestFirst((from, _) => from == origin).Concat(_receipts.Where(m => m.Origin == origin));
        var messages = new List<Mutations>();
        // A peer may have the same mutations in single messages and in a combined one.
        foreach (var message in kept.OrderByDescending(static message => message.Last).ThenBy(static m => m.First))
        {
            if (message.Last != last)
                continue;
            messages.Add(message);
            last = message.First - 1;
        }
        messages.Reverse();
        return messages;
    }

    /// <summary>Whether <see cref="EndingAt"/> would find any, without copying them.</summary>
    internal bool HasEndingAt(IncarnationId origin, long last) =>
        NewestFirst((from, number) => from == origin && number == last).Any()
        || _receipts.Any(message => message.Origin == origin && message.Last == last);

    // Each message ends with its size, so that the ring can be read backwards.
    private static int SizeOf(int recordBytes) => HeaderBytes + recordBytes + sizeof(int);

    // All of them or none, because a request without a receipt counts as not run.
    private void KeepReceipts(Mutations message)
    {
        var receipts = new RecordBuffer();
        for (var rest = message.Records.Span; !rest.IsEmpty;)
        {
            var record = EntryRecord.Read(ref rest, message.Origin);
            if (record.Kind != RecordKind.Receipt)
                continue;
            if (receipts.Length + record.Value.Length > MaxReceiptBytes)
                return;
            receipts.Add(record, message.Origin);
        }
        _receipts.Enqueue(message with { Records = receipts.Take() });
        if (_receipts.Count > MaxReceipts)
            _receipts.Dequeue();
    }

    private Mutations? MessageAt(int offset, Header header)
    {
        if (header.Length == 0)
            return OversizedOf(header);
        var records = new byte[header.Length];
        Read(offset, records);
        return new(header.Origin, header.First, header.Count, records);
    }

    private Mutations? OversizedOf(Header header) =>
        _oversized.Find(m => (m.Origin, m.First, m.Count) == (header.Origin, header.First, header.Count));

    private int SizeBefore(int offset)
    {
        var size = 0;
        Read(offset - sizeof(int), MemoryMarshal.AsBytes(new Span<int>(ref size)));
        return size;
    }

    private void Resize(int size)
    {
        var ring = GC.AllocateUninitializedArray<byte>(size);
        if (_length > 0)
            Read(0, ring.AsSpan(0, _length));
        (_ring, _oldest) = (ring, 0);
    }

    private void RemoveOldest()
    {
        var header = HeaderAt(0);
        if (header.Length == 0 && OversizedOf(header) is { } message)
            _oversized.Remove(message);
        var size = SizeOf(header.Length);
        _oldest = PositionOf(size);
        _length -= size;
    }

    private Header HeaderAt(int offset)
    {
        var header = default(Header);
        Read(offset, MemoryMarshal.AsBytes(new Span<Header>(ref header)));
        return header;
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        var position = PositionOf(_length);
        var untilEnd = Math.Min(bytes.Length, _ring.Length - position);
        bytes[..untilEnd].CopyTo(_ring.AsSpan(position));
        bytes[untilEnd..].CopyTo(_ring);
        _length += bytes.Length;
    }

    private void Read(int offset, Span<byte> bytes)
    {
        var position = PositionOf(offset);
        var untilEnd = Math.Min(bytes.Length, _ring.Length - position);
        _ring.AsSpan(position, untilEnd).CopyTo(bytes);
        _ring.AsSpan(0, bytes.Length - untilEnd).CopyTo(bytes[untilEnd..]);
    }

    private int PositionOf(int offset) => (int)(((long)_oldest + offset) % _ring.Length);

    /// <summary>What stands before the records of a message.</summary>
    private readonly record struct Header(IncarnationId Origin, long First, int Count, int Length);
}
