using System.Buffers;
using System.Text;
using KvStore.Protocol.Text;

namespace KvStore.Protocol.Resp;

/// <content>The parser's own bytes, and the text lines that are cut in them.</content>
public sealed partial class RequestParser
{
    // Scratch of up to this size is used again: fresh memory is in no cache, and the collector copies what is still
    // arriving. Of larger arrays the pool would keep too much.
    private const int MaxPooledBytes = 256 * 1024;

    private bool _hasSentArray;
    private bool _hasSentLine;
    private bool _hasSentBareLine;

    /// <summary>Returns the longest request that there is memory for. It is asked only about large ones.</summary>
    public Func<long> RoomBytes { get; init; } = static () => long.MaxValue;

    /// <summary>Lets go of the request in the making; the parser has <see cref="Failed"/> from then on.</summary>
    public void Abandon()
    {
        Failed = true;
        (_scratch, _partial) = (null, []);
        (_scratchUsed, _partialBytes, _partialCount) = (0, 0, 0);
    }

    // Before a batch is filled anew nothing points into the scratch but the request in the making.
    private void RewindScratch()
    {
        if (_scratchUsed == 0)
            return;
        if (_partialBytes > 0)
            Buffer.BlockCopy(_scratch!, _scratchUsed, _scratch!, 0, _partialBytes);
        _scratchUsed = 0;
    }

    // Appends to the request in the making. `expected` is what its argument still needs: growth stops there.
    private void Append(ReadOnlySpan<byte> bytes, long expected)
    {
        if (bytes.IsEmpty)
            return;
        if (_scratch is null || _scratch.Length - _scratchUsed - _partialBytes < bytes.Length)
            GrowScratch(bytes.Length, expected);
        bytes.CopyTo(_scratch.AsSpan(_scratchUsed + _partialBytes));
        _partialBytes += bytes.Length;
    }

    // The batch keeps the old array alive while it points into it.
    private void GrowScratch(int needed, long expected)
    {
        var size = GrownBytes(needed, expected);
        // A request that would fill more is refused.
        if (size > RequestLimits.LargeRequestBytes)
            size = (int)Math.Min(size, Math.Max(RoomBytes(), _partialBytes + Math.Max(expected, needed)));
        var grown = IsPooled(size) ? ArrayPool<byte>.Shared.Rent(size) : GC.AllocateUninitializedArray<byte>(size);
        _scratch.AsSpan(_scratchUsed, _partialBytes).CopyTo(grown);
        if (_scratchUsed == 0 && _scratch is not null && IsPooled(_scratch.Length))
            ArrayPool<byte>.Shared.Return(_scratch);
        _scratch = grown;
        _scratchUsed = 0;
    }

    // Doubles. Where one long argument makes up the rest it grows to that one's end, also if that is a little further:
    // a small rest would have it double once more. Always by a quarter at least, or a request of many short arguments
    // would be copied again and again.
    private int GrownBytes(int needed, long expected)
    {
        const int minimum = 1024;
        var arrived = (long)_partialBytes + needed;
        var doubled = Math.Max(Math.Max(2L * _partialBytes, minimum), arrived);
        var end = _partialBytes + Math.Max(expected, needed);
        // Options may follow a long value.
        if (end <= ReservedBytes && expected > _partialBytes)
            return (int)end + minimum;
        var reach = Math.Max(doubled + (doubled / 4) + 1, Math.Min(8 * arrived, MaxPooledBytes));
        return (int)(expected >= Math.Max(_partialBytes / 4, minimum) && end <= reach ? end : doubled);
    }

    private static bool IsPooled(int bytes) => bytes is > RetainedScratchBytes and <= MaxPooledBytes;

    private void AddPartialArgument(int length)
    {
        if (_partialCount == _partial.Length)
            Array.Resize(ref _partial, Math.Max(4, _partial.Length * 2));
        _partial[_partialCount++] = new ArgumentRange(_partialBytes, length);
    }

    private void ReleaseLargeBuffers()
    {
        if (_scratch is { Length: > RetainedScratchBytes })
        {
            _scratch = null;
            _scratchUsed = 0;
        }
        if (_partial.Length > RetainedScratchBytes / 8)
            _partial = [];
    }

    // Cuts a line, without its newline, into a command. Quoted lines are unescaped in place, hence on an own copy.
    private void TakeLine(byte[] buffer, int start, int length, bool isOwned, bool isText, CommandBatch batch)
    {
        if (length > 0 && buffer[start + length - 1] == '\r')
            length--;
        if (buffer.AsSpan(start, length) is [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..] or [> 0, 0, > 0, 0, ..])
        {
            Fail(RequestError.Utf16, batch);
            return;
        }
        if (BeginsAsHttp(buffer.AsSpan(start, length)))
        {
            Failed = IsHttp = true;
            return;
        }
        if (!isOwned && buffer.AsSpan(start, length).IndexOfAny((byte)'"', (byte)'\'') >= 0)
        {
            Append(buffer.AsSpan(start, length), length);
            buffer = _scratch!;
            start = _scratchUsed;
            _scratchUsed += length;
            _partialBytes = 0;
            ReleaseLargeBuffers();
        }
        var first = batch.ArgumentTotal;
        var tokens = new TextTokenizer(buffer.AsSpan(start, length));
        while (tokens.MoveNext())
            batch.AddArgument(start + tokens.Offset, tokens.Length);
        if (tokens.IsUnbalanced || tokens.HasStrayCr)
        {
            var error = tokens.HasStrayCr ? RequestError.CrLineEnds : RequestError.UnbalancedQuotes;
            if (isText && TypedCharacters.HintOnSpaces(buffer.AsSpan(start, length)) is { } hint)
                error = error with { Message = $"{error.Message}; hint: {hint}" };
            batch.DropArguments(first);
            batch.AddError(error, isText);
        }
        else if (batch.ArgumentTotal > first)
        {
            AddLine(buffer, first, isText, batch);
        }
    }

    private bool IsAnsweredAsText(bool endsInCrLf)
    {
        _hasSentLine = true;
        _hasSentBareLine |= !endsInCrLf;
        return _hasSentBareLine && !_hasSentArray && !IsRespOnly;
    }

    // No command has these names, and every request of a browser has one of them before its body.
    private static bool BeginsAsHttp(ReadOnlySpan<byte> line) =>
        line.Length >= 5
        && (Ascii.EqualsIgnoreCase(line[..5], "POST "u8) || Ascii.EqualsIgnoreCase(line[..5], "Host:"u8));

    private void AddLine(byte[] buffer, int first, bool isText, CommandBatch batch)
    {
        var arguments = batch.Arguments(first, batch.ArgumentTotal - first);
        var command = _commands.Find(buffer.AsSpan(arguments[0].Offset, arguments[0].Length));
        if (FirstRefusal(command, batch, first) is { } error)
        {
            batch.DropArguments(first);
            batch.AddError(error, isText);
            return;
        }
        batch.AddCommand(command, buffer, first, isText);
    }
}
