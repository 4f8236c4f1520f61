using System.Buffers;
using System.Runtime.InteropServices;

namespace KvStore.Client;

/// <summary>A whole request in a <see cref="RequestLog"/>.</summary>
/// <param name="End">The offset after its last byte.</param>
/// <param name="Verb">What it means for its connection.</param>
/// <param name="IsContinued">True if it is void without the next request, as within a transaction.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LoggedRequest(long End, Verb Verb, bool IsContinued);

/// <summary>The requests that may have to be sent again. Numbers and offsets count from the first ever.</summary>
internal sealed class RequestLog
{
    /// <summary>Redis's limit. The node reports a longer line.</summary>
    private const int MaxLineBytes = 64 * 1024;

    private readonly ByteQueue _bytes = new();
    private readonly List<LoggedRequest> _requests = [];
    private RespScanner _scanner;

    // The number of the list's first request, and the offsets of the queue's first byte and of the unframed ones.
    private long _listed;
    private long _startOffset;
    private long _framedOffset;
    private bool _isInTransaction;
    private bool _isOpaque;

    /// <summary>The number of the oldest request that it has.</summary>
    public long First { get; private set; }

    /// <summary>The number after its last whole request. An opaque one is the last, and has all later bytes.</summary>
    public long End => _listed + _requests.Count;

    public long EndOffset => _startOffset + _bytes.Length;

    public LoggedRequest this[long number] => _requests[(int)(number - _listed)];

    public long OffsetOf(long number) => number == First ? _startOffset : this[number - 1].End;

    public ReadOnlySpan<byte> BytesOf(long number) => Between(OffsetOf(number), this[number].End);

    public ReadOnlySpan<byte> Between(long from, long to) =>
        _bytes.Span.Slice((int)(from - _startOffset), (int)(to - from));

    public void Add(ReadOnlySpan<byte> bytes)
    {
        _bytes.Write(bytes);
        while (!_isOpaque && Between(_framedOffset, EndOffset) is { IsEmpty: false } rest)
        {
            var length = rest[0] == '*' ? _scanner.Scan(rest) : LengthOfLine(rest);
            if (length == RespScanner.Incomplete)
                return;
            if (length == RespScanner.Malformed)
                Add(Verb.Opaque, length: 0);
            else if (IsBlank(rest[..length]))
                Remove(length);
            else
                Add(Verbs.Of(rest[..length], _isInTransaction), length);
        }
    }

    /// <summary>Looks for no further requests.</summary>
    public void BecomeOpaque() => _isOpaque = true;

    /// <summary>Forgets the requests before one.</summary>
    public void DropBefore(long number)
    {
        DropBytesBefore(OffsetOf(number));
        First = number;
        if (2 * (number - _listed) < _requests.Count)
            return;
        _requests.RemoveRange(0, (int)(number - _listed));
        _listed = number;
    }

    public void DropBytesBefore(long offset)
    {
        _bytes.Drop((int)(offset - _startOffset));
        _bytes.Release();
        _startOffset = offset;
    }

    private static int LengthOfLine(ReadOnlySpan<byte> bytes)
    {
        var end = bytes.IndexOf((byte)'\n');
        return end < 0 && bytes.Length > MaxLineBytes ? RespScanner.Malformed : end + 1;
    }

    // These get no reply.
    private static bool IsBlank(ReadOnlySpan<byte> request) =>
        request is [(byte)'*', (byte)'-', ..] or [(byte)'*', (byte)'0', (byte)'\r', ..]
        || (request[0] != '*' && request.Trim(" \t\r\n"u8).IsEmpty);

    private void Add(Verb verb, int length)
    {
        _isInTransaction = verb == Verb.Multi || (_isInTransaction && verb is not (Verb.Exec or Verb.Unwatch));
        _isOpaque = verb == Verb.Opaque;
        _requests.Add(new(_framedOffset += length, verb, _isInTransaction || verb == Verb.Prefix));
    }

    private void Remove(int length)
    {
        var rest = MemoryMarshal.AsMemory(_bytes.Memory).Span[(int)(_framedOffset - _startOffset)..];
        rest[length..].CopyTo(rest);
        _bytes.Advance(-length);
    }
}
