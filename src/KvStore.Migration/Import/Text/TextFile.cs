using System.Text;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>A seekable text file and its encoding: by its byte-order mark, by <c>--encoding</c>, or UTF-8.</summary>
internal sealed class TextFile
{
    private const int BufferBytes = 64 * 1024;

    private readonly Stream _file;
    private readonly Encoding _encoding;
    private readonly int _markBytes;
    private readonly bool _isNamed;

    /// <summary>A byte-order mark overrides <paramref name="encodingName"/>.</summary>
    /// <exception cref="UsageException">The encoding is unknown.</exception>
    public TextFile(Stream file, string? encodingName)
    {
        (_file, _isNamed) = (file, encodingName is not null);
        _encoding = Named(encodingName ?? "utf-8");
        file.Position = 0;
        // No mark stands for Latin-1, so the reader keeps it only if there is none.
        using var reader = new StreamReader(file, Encoding.Latin1, leaveOpen: true);
        _ = reader.Peek();
        if (reader.CurrentEncoding.Preamble.IsEmpty)
            return;
        _encoding = Named(reader.CurrentEncoding.WebName);
        _markBytes = _encoding.Preamble.Length;
    }

    public long Position => _file.Position;

    public long Length => _file.Length;

    /// <summary>True for UTF-8 without a byte order mark.</summary>
    public bool IsPlainUtf8 => _encoding is UTF8Encoding && _markBytes == 0;

    /// <summary>True if it has neither a mark nor a named encoding, and begins like ASCII in UTF-16.</summary>
    public bool LacksMark => IsPlainUtf8 && !_isNamed && ReadStart(2) is ['\0', not '\0'] or [not '\0', '\0'];

    /// <summary>The text of the first bytes, with replacements for those that are not valid.</summary>
    public string ReadStart(int maxBytes)
    {
        var start = new byte[Math.Min(maxBytes, Length)];
        _file.Position = _markBytes;
        var lenient = (Encoding)_encoding.Clone();
        lenient.DecoderFallback = DecoderFallback.ReplacementFallback;
        return lenient.GetString(start, 0, _file.ReadAtLeast(start, start.Length, throwOnEndOfStream: false));
    }

    /// <summary>Reads characters after some lines. If decoding fails, call <see cref="Invalid"/>.</summary>
    public StreamReader OpenText(int skippedLines)
    {
        _file.Position = 0;
        var text = new StreamReader(
            _file, _encoding, detectEncodingFromByteOrderMarks: false, BufferBytes, leaveOpen: true);
        // Not with ReadLine, because a line may exceed the longest string.
        for (var left = skippedLines; left > 0 && text.Read() is >= 0 and var next;)
        {
            if (next == '\n' || (next == '\r' && text.Peek() != '\n'))
                left--;
        }
        return text;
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
    public bool StartsLikeJson() =>
        ReadStart(256).Where(static c => c > ' ').ToArray() is ['{', '"', ..] or ['[', '{', '"', ..];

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
