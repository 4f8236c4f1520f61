using System.Text;

namespace KvStore.Cli.Lines;

/// <summary>
/// The lines of a stream, as bytes. They end in LF, and the last one may lack it. In input that has no LF and ends in
/// CR, they end at each CR outside quotes. A stream that begins with the byte order mark of UTF-16, as Windows
/// PowerShell writes, becomes UTF-8.
/// </summary>
internal sealed class PipedLines(Stream input) : ILineSource
{
    // The protocol's bound on one argument.
    private const int MaxLineBytes = 512 * 1024 * 1024;

    private const int MarkBytes = 2;

    private byte[] _buffer = new byte[16 * 1024];
    private int _start;
    private int _end;
    private Stream? _source;
    private bool _hasEnded;
    private bool _hasLf;

    /// <inheritdoc/>
    /// <exception cref="IOException">A line is too long, or the input is not valid UTF-16 after its mark.</exception>
    public async Task<byte[]?> ReadAsync(string prompt)
    {
        _source ??= await OpenAsync();
        var searched = 0;
        while (!_hasEnded)
        {
            var newline = _buffer.AsSpan(_start + searched, _end - _start - searched).IndexOf((byte)'\n');
            _hasLf |= newline >= 0;
            if (newline >= 0)
                return Take(searched + newline);
            searched = _end - _start;
            MakeRoom();
            _hasEnded = !await FillAsync(_source);
        }
        if (_start == _end)
            return null;
        var rest = _buffer.AsSpan(_start, _end - _start);
        return Take(!_hasLf && rest[^1] == '\r' ? LengthBeforeCr(rest) : rest.Length);
    }

    // Quotes are those of TextTokenizer. The value of PUT is verbatim, so there a quote counts only at the start of a
    // word: "it's" opens none.
    private static int LengthBeforeCr(ReadOnlySpan<byte> text)
    {
        var (words, isPut, followsBlank) = (0, false, true);
        byte quote = 0;
        for (var i = text.StartsWith("\uFEFF"u8) ? "\uFEFF"u8.Length : 0; i < text.Length; i++)
        {
            var b = text[i];
            if (quote != 0)
            {
                if (b == '\\' && (quote == '"' || text[(i + 1)..].StartsWith("'"u8)))
                    i++;
                else if (b == quote)
                    quote = 0;
                continue;
            }
            if (b == '\r')
                return i;
            if (followsBlank && !IsBlank(b) && ++words == 1 && i + 3 < text.Length)
                isPut = Ascii.EqualsIgnoreCase(text.Slice(i, 3), "put"u8) && IsBlank(text[i + 3]);
            if (b is (byte)'"' or (byte)'\'' && (followsBlank || !isPut || words <= 2))
                quote = b;
            followsBlank = IsBlank(b);
        }
        return text.Length;
    }

    private static bool IsBlank(byte b) => b is (byte)' ' or (byte)'\t' or (byte)'\v' or (byte)'\f';

    private async Task<Stream> OpenAsync()
    {
        _end = await input.ReadAtLeastAsync(_buffer.AsMemory(0, MarkBytes), MarkBytes, throwOnEndOfStream: false);
        if (_buffer is not ([0xFF, 0xFE, ..] or [0xFE, 0xFF, ..]))
            return input;
        _end = 0;
        var utf16 = new UnicodeEncoding(bigEndian: _buffer[0] == 0xFE, byteOrderMark: false, throwOnInvalidBytes: true);
        return Encoding.CreateTranscodingStream(input, utf16, Encoding.UTF8, leaveOpen: true);
    }

    private async Task<bool> FillAsync(Stream source)
    {
        try
        {
            var count = await source.ReadAsync(_buffer.AsMemory(_end));
            _end += count;
            return count > 0;
        }
        catch (DecoderFallbackException error)
        {
            throw new IOException("the input begins as UTF-16 but is not valid UTF-16; save it as UTF-8", error);
        }
    }

    // Takes a line and the byte that ends it, if there is one.
    private byte[] Take(int length)
    {
        var line = _buffer.AsSpan(_start, length).ToArray();
        _start = Math.Min(_start + length + 1, _end);
        return line;
    }

    private void MakeRoom()
    {
        var held = _end - _start;
        if (held >= MaxLineBytes)
            throw new IOException($"a line of the input is longer than {MaxLineBytes} bytes");
        var grows = held * 2 > _buffer.Length && _buffer.Length < MaxLineBytes;
        var target = grows ? new byte[_buffer.Length * 2] : _buffer;
        if (grows || _start > 0)
            Buffer.BlockCopy(_buffer, _start, target, 0, held);
        _buffer = target;
        _start = 0;
        _end = held;
    }
}
