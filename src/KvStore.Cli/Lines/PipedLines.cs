using System.Text;

namespace KvStore.Cli.Lines;

/// <summary>
/// The lines of a stream, as bytes. They end in LF, and the last one may lack it. In input that has no LF and ends in
/// CR, they end at each CR outside quotes. Text with a byte order mark, such as the UTF-16 of Windows PowerShell,
/// becomes UTF-8. Without one, the bytes stay as they are, because a value may be binary.
/// </summary>
internal sealed class PipedLines(Stream input) : ILineSource
{
    // The protocol's bound on one argument.
    private const int MaxLineBytes = 512 * 1024 * 1024;

    // More than a pipe holds. After filling its buffer, the reader would wait for more before it returns a line.
    private const int ReadBytes = 128 * 1024;

    // Latin-1 has one character for each byte.
    private readonly StreamReader _reader = new(input, Encoding.Latin1, bufferSize: ReadBytes, leaveOpen: true);
    private char[] _buffer = new char[16 * 1024];
    private int _start;
    private int _end;
    private bool _hasEnded;
    private bool _hasLf;

    /// <inheritdoc/>
    /// <exception cref="IOException">A line is too long, or is not valid in the encoding of the mark.</exception>
    public async Task<byte[]?> ReadAsync(string prompt)
    {
        var searched = 0;
        while (!_hasEnded)
        {
            var newline = _buffer.AsSpan(_start + searched, _end - _start - searched).IndexOf('\n');
            _hasLf |= newline >= 0;
            if (newline >= 0)
                return Take(searched + newline);
            searched = _end - _start;
            MakeRoom();
            var count = await _reader.ReadAsync(_buffer.AsMemory(_end));
            (_end, _hasEnded) = (_end + count, count == 0);
        }
        if (_start == _end)
            return null;
        var rest = _buffer.AsSpan(_start, _end - _start);
        return Take(!_hasLf && rest[^1] == '\r' ? LengthBeforeCr(rest) : rest.Length);
    }

    // Quotes are those of TextTokenizer. The value of PUT is verbatim, so there a quote counts only at the start of a
    // word: "it's" opens none.
    private static int LengthBeforeCr(ReadOnlySpan<char> text)
    {
        var (words, isPut, followsBlank) = (0, false, true);
        var quote = '\0';
        for (var i = 0; i < text.Length; i++)
        {
            var b = text[i];
            if (quote != 0)
            {
                if (b == '\\' && (quote == '"' || text[(i + 1)..].StartsWith('\'')))
                    i++;
                else if (b == quote)
                    quote = '\0';
                continue;
            }
            if (b == '\r')
                return i;
            if (followsBlank && !IsBlank(b) && ++words == 1 && i + 3 < text.Length)
                isPut = Ascii.EqualsIgnoreCase(text.Slice(i, 3), "put") && IsBlank(text[i + 3]);
            if (b is '"' or '\'' && (followsBlank || !isPut || words <= 2))
                quote = b;
            followsBlank = IsBlank(b);
        }
        return text.Length;
    }

    private static bool IsBlank(char c) => c is ' ' or '\t' or '\v' or '\f';

    // Takes a line and the character that ends it, if there is one.
    private byte[] Take(int length)
    {
        var (start, encoding) = (_start, _reader.CurrentEncoding);
        _start = Math.Min(start + length + 1, _end);
        // The reader replaces invalid bytes.
        if (_buffer.AsSpan(start, length).Contains('\uFFFD'))
            throw new IOException($"the input is not valid {encoding.WebName.ToUpperInvariant()}; save it as UTF-8");
        return (encoding.Preamble.IsEmpty ? encoding : Encoding.UTF8).GetBytes(_buffer, start, length);
    }

    private void MakeRoom()
    {
        var held = _end - _start;
        if (held >= MaxLineBytes)
            throw new IOException($"a line of the input is longer than {MaxLineBytes} bytes");
        var grows = held * 2 > _buffer.Length && _buffer.Length < MaxLineBytes;
        var target = grows ? new char[_buffer.Length * 2] : _buffer;
        if (grows || _start > 0)
            Array.Copy(_buffer, _start, target, 0, held);
        _buffer = target;
        _start = 0;
        _end = held;
    }
}
