namespace KvStore.Migration.Import.Text;

/// <summary>Splits a stream into lines that end with LF, CRLF or CR.</summary>
internal sealed class LineReader(Stream input, int maxLineBytes)
{
    private byte[] _buffer = new byte[64 * 1024];
    private int _start;
    private int _end;
    private bool _isAfterCarriageReturn;

    /// <summary>The number of the line that was read last; the first is 1.</summary>
    public long Number { get; private set; }

    /// <summary>Reads a line without its end. It is valid until the next call.</summary>
    /// <exception cref="FormatException">The line is too long.</exception>
    public bool TryRead(out ReadOnlyMemory<byte> line)
    {
        Number++;
        if (_isAfterCarriageReturn && (_start < _end || Fill()) && _buffer[_start] == '\n')
            _start++;
        var length = 0;
        do
        {
            var found = _buffer.AsSpan((_start + length).._end).IndexOfAny((byte)'\n', (byte)'\r');
            if (found >= 0)
            {
                line = _buffer.AsMemory(_start, length + found);
                _start += line.Length + 1;
                _isAfterCarriageReturn = _buffer[_start - 1] == '\r';
                return true;
            }
            length = _end - _start;
        }
        while (Fill());
        line = _buffer.AsMemory(_start, length);
        _start = _end;
        Number -= length == 0 ? 1 : 0;
        return length > 0;
    }

    private bool Fill()
    {
        var length = _end - _start;
        if (length >= maxLineBytes)
            throw new FormatException($"the line is longer than {maxLineBytes} bytes");
        if (length == _buffer.Length)
            Array.Resize(ref _buffer, (int)Math.Min(2L * length, maxLineBytes));
        else if (_start > 0)
            _buffer.AsSpan(_start, length).CopyTo(_buffer);
        (_start, _end) = (0, length);
        _end += input.Read(_buffer.AsSpan(_end));
        return _end > length;
    }
}
