using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using KvStore.DataTypes.Json;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Text;

/// <summary>
/// Reads JSON Lines. A header line announces an end line with the number of keys, so a file that <c>kv export</c> wrote
/// is refused if lines are missing. Exports may be concatenated.
/// <code>
/// file = { record | header { record } end }
/// </code>
/// </summary>
internal sealed class JsonLinesSource(TextFile file) : IImportSource
{
    /// <summary>JSON takes up to six bytes for one, and a value just over the limit is only skipped.</summary>
    private const int LineBytesPerValueByte = 8;

    private const int LeastLineLimit = 64 * 1024 * 1024;
    private const int MostLineLimit = 1024 * 1024 * 1024;
    private const string Edited = "if you have edited it, remove its header line and its end line";

    private readonly JsonLine _line = new();
    private JsonCollection? _continued;
    private bool _awaitsEnd;
    private long _keys;

    /// <inheritdoc/>
    public bool CanReadTwice => true;

    /// <inheritdoc/>
    public long Position => file.Position;

    /// <inheritdoc/>
    public long Total => file.Length;

    /// <inheritdoc/>
    public Task ReadAsync(IRecordSink sink)
    {
        (_continued, _awaitsEnd, _keys) = (null, false, 0);
        var limit = Math.Clamp((long)sink.MaxValueBytes * LineBytesPerValueByte, LeastLineLimit, MostLineLimit);
        var lines = new LineReader(file.OpenUtf8(), (int)limit);
        try
        {
            while (lines.TryRead(out var text))
            {
                if (!Utf8.IsValid(text.Span))
                    throw file.Invalid();
                if (text.Span.ContainsAnyExcept((byte)' ', (byte)'\t'))
                    Read(text, sink);
            }
            if (_awaitsEnd || _continued is not null)
                throw new FormatException($"the file ends here, but is incomplete{(_awaitsEnd ? $"; {Edited}" : "")}");
        }
        catch (DecoderFallbackException)
        {
            throw file.Invalid();
        }
        catch (JsonException error)
        {
            throw DamagedInputException.AtLine(
                lines.Number,
                $"invalid JSON at byte {error.BytePositionInLine + 1}; each line must be one complete object");
        }
        catch (FormatException error)
        {
            throw DamagedInputException.AtLine(lines.Number, error.Message);
        }
        // The JSON reader reports an escape of half a surrogate pair in this way.
        catch (InvalidOperationException error)
            when (error.Source?.StartsWith("System.Text.Json", StringComparison.Ordinal) == true)
        {
            throw DamagedInputException.AtLine(lines.Number, "a \\u escape is not valid Unicode; use base64 for bytes");
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        // The caller closes the file.
    }

    private void Read(ReadOnlyMemory<byte> text, IRecordSink sink)
    {
        if (_continued is null && PlainStringLine.TryParse(text.Span, out var key, out var value))
        {
            _keys++;
            sink.String(key, value);
            return;
        }
        _line.Parse(text);
        // An export has the deadlines that its keys really had.
        if (!_awaitsEnd && _line.Key.ExpiresAtMs is { } deadline)
            UnixTime.CheckMs(deadline, "\"expiresAt\"");
        if (_continued?.IsContinuedBy(_line) == false)
            throw new FormatException("the previous line has \"more\", but this one has another key or type");
        if (_line.IsHeader || _line.IsEnd)
        {
            if (_line.IsHeader && _awaitsEnd)
                throw new FormatException("another export begins here, but the previous one has no end line");
            if (_line.IsEnd && _line.Keys != _keys)
                throw new FormatException($"the export had {_line.Keys} keys, but the file has {_keys}; {Edited}");
            (_awaitsEnd, _keys) = (_line.IsHeader, 0);
        }
        else if (_line.IsDocument || _line.IsDump)
        {
            _keys++;
            sink.Dump(_line.Key, _line.IsDump ? _line.Text : JsonDump.PayloadOf(_line.Value.Span));
        }
        else if (_line.Kind is not null || _line.HasMore || _line.IsDeleted || _continued is not null)
        {
            ReadCollection(_line.Kind ?? CollectionKind.String, sink);
        }
        else
        {
            _keys++;
            sink.String(_line.Key, _line.Text);
        }
    }

    private void ReadCollection(CollectionKind kind, IRecordSink sink)
    {
        if (_continued is null)
        {
            _continued = new JsonCollection(_line.Key, kind, sink);
            sink.Begin(_line.Key, kind);
        }
        if (_line.IsDeleted)
        {
            sink.Abandon(SkipReason.Deleted);
        }
        else
        {
            _continued.Read(_line.Value);
            if (_line.HasMore)
                return;
            _keys++;
            sink.End();
        }
        _continued = null;
    }
}
