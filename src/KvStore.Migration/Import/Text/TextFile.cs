using System.Text;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>A seekable text file and its encoding: by its byte-order mark, by <c>--encoding</c>, or UTF-8.</summary>
internal sealed class TextFile
{
    private const int BufferBytes = 64 * 1024;

    private static readonly Encoding StrictUtf8 = new UTF8Encoding(true, throwOnInvalidBytes: true);

    // UTF-32 comes first, because its mark starts like that of UTF-16.
    private static readonly Encoding[] Marked =
    [
        new UTF32Encoding(bigEndian: false, byteOrderMark: true, throwOnInvalidCharacters: true),
        new UnicodeEncoding(bigEndian: false, byteOrderMark: true, throwOnInvalidBytes: true),
        new UnicodeEncoding(bigEndian: true, byteOrderMark: true, throwOnInvalidBytes: true),
        StrictUtf8,
    ];

    private readonly Stream _file;
    private readonly Encoding _encoding;
    private readonly int _markBytes;

    /// <summary>Detects the encoding. A byte-order mark overrides <paramref name="encodingName"/>.</summary>
    /// <exception cref="UsageException">The encoding is unknown.</exception>
    public TextFile(Stream file, string? encodingName)
    {
        _file = file;
        var start = new byte[4];
        file.Position = 0;
        start = start[..file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)];
        var named = encodingName is null ? null : Named(encodingName);
        var marked = Array.Find(Marked, encoding => start.AsSpan().StartsWith(encoding.Preamble));
        _markBytes = marked?.Preamble.Length ?? 0;
        _encoding = marked ?? named ?? start switch
        {
            [not 0, 0, not 0, 0] => Marked[1],
            [0, not 0, 0, not 0] => Marked[2],
            _ => StrictUtf8,
        };
    }

    public long Position => _file.Position;

    public long Length => _file.Length;

    /// <summary>True for UTF-8 without a byte order mark.</summary>
    public bool IsPlainUtf8 => _encoding is UTF8Encoding && _markBytes == 0;

    /// <summary>The text of the first bytes, with replacements for those that are not valid.</summary>
    public string ReadStart(int maxBytes)
    {
        var start = new byte[Math.Min(maxBytes, Length)];
        _file.Position = _markBytes;
        var lenient = (Encoding)_encoding.Clone();
        lenient.DecoderFallback = DecoderFallback.ReplacementFallback;
        return lenient.GetString(start, 0, _file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false));
    }

    /// <summary>Reads characters from the start. If decoding fails, call <see cref="Invalid"/>.</summary>
    public StreamReader OpenText()
    {
        _file.Position = 0;
        return new(_file, _encoding, detectEncodingFromByteOrderMarks: false, BufferBytes, leaveOpen: true);
    }

    /// <summary>Reads UTF-8 from the start, which the caller has to validate. The stream need not be closed.</summary>
    public Stream OpenUtf8()
    {
        _file.Position = _markBytes;
        return _encoding is UTF8Encoding
            ? _file
            : Encoding.CreateTranscodingStream(_file, _encoding, Encoding.UTF8, leaveOpen: true);
    }

    /// <summary>Whether the text begins like a JSON object or an array of them. A key may begin with a brace.</summary>
    public bool StartsLikeJson()
    {
        var start = new byte[256];
        _file.Position = _markBytes;
        var length = _file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false);
        // Without the zeros of UTF-16, ASCII is the same in every encoding.
        return start.Take(length).Where(static b => b > ' ').ToArray()
            is [(byte)'{', (byte)'"', ..] or [(byte)'[', (byte)'{', (byte)'"', ..];
    }

    /// <summary>Finds the first line that is not valid in the encoding.</summary>
    public DamagedInputException Invalid()
    {
        var marking = (Encoding)_encoding.Clone();
        marking.DecoderFallback = new DecoderReplacementFallback("\uFFFF");
        _file.Position = 0;
        using var reader = new StreamReader(_file, marking, false, BufferBytes, leaveOpen: true);
        var line = 1L;
        for (int next = reader.Read(), last = 0; next is not (-1 or 0xFFFF); last = next, next = reader.Read())
            line += next == '\r' || (next == '\n' && last != '\r') ? 1 : 0;
        return DamagedInputException.AtLine(
            line,
            $"not valid {_encoding.WebName.ToUpperInvariant()}; save the file as UTF-8, or name its encoding, "
            + "as in --encoding windows-1252");
    }

    private static Encoding Named(string name)
    {
        var (encoder, decoder) = (EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name, encoder, decoder)
                ?? Encoding.GetEncoding(name, encoder, decoder);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            throw new UsageException($"--encoding takes a name such as windows-1252, not '{name}'");
        }
    }
}
