using KvStore.Client;
using KvStore.DataTypes.Json;
using KvStore.Migration.Connections;
using KvStore.Migration.Import.Redis;

namespace KvStore.Migration.Export;

/// <summary>Scans databases and writes their keys. With several groups, the node forwards the commands.</summary>
internal sealed class DatabaseExport : IExport
{
    /// <summary>A longer string is read in parts, each of which becomes a line.</summary>
    private const long LongestWholeBytes = 8 * 1024 * 1024;

    private const int PartBytes = 1024 * 1024;

    private readonly KeyScan _scan;
    private readonly RecordWriter _writer;
    private readonly Action _onProgress;
    private readonly KeyReader _reader;
    private readonly MemberExport _members;
    private readonly StreamExport _streams;
    private long _unsupported;

    public DatabaseExport(NodeConnection connection, RecordWriter writer, Action onProgress)
    {
        (_scan, _writer, _onProgress) = (new KeyScan(connection), writer, onProgress);
        _reader = new KeyReader(connection);
        _members = new MemberExport(_reader, writer, onProgress);
        _streams = new StreamExport(_reader, writer, onProgress);
    }

    /// <inheritdoc cref="KeyReader.WasRefusedDeadlines"/>
    public bool WasRefusedDeadlines => _reader.WasRefusedDeadlines;

    /// <inheritdoc/>
    public long Keys => _writer.Keys;

    /// <inheritdoc/>
    public IEnumerable<string> Omissions
    {
        get
        {
            if (_unsupported > 0)
                yield return $"{_unsupported} keys of unsupported types were left out";
            if (_streams.RepeatedIds > 0)
                yield return $"{_streams.RepeatedIds} stream entries were left out, because others have the same IDs";
        }
    }

    /// <inheritdoc/>
    public async Task WriteAsync(int database, string pattern)
    {
        await foreach (var some in _scan.ReadAsync(database, pattern))
        {
            foreach (var start in await Task.WhenAll(some.Select(ReadStartAsync)))
                await WriteAsync(start.Key, start.Text, start.Page);
            _onProgress();
        }
    }

    /// <inheritdoc/>
    public Task CompleteAsync()
    {
        _writer.Complete();
        return Task.CompletedTask;
    }

    private static bool IsDumped(string type) =>
        type is not ("string" or "hash" or "list" or "set" or "zset" or "stream" or JsonType.TypeName or "none");

    private async Task<(ExportedKey Key, Reply? Text, MemberPage? Page)> ReadStartAsync(ExportedKey key)
    {
        var text = key is { Type: "string", Bytes: <= LongestWholeBytes } ? _reader.AskAsync("GET", key.Name)
            : key.Type == JsonType.TypeName ? _reader.AskAsync("JSON.GET", key.Name)
            : IsDumped(key.Type) ? _reader.AskAsync("DUMP", key.Name)
            : null;
        var page = key.Type is "hash" or "list" or "set" or "zset" ? _members.ReadAsync(key.Name, key.Type, "0") : null;
        var expiry = await _reader.AskAsync("PEXPIRETIME", key.Name);
        key = key with { ExpiresAtMs = expiry!.Integer };
        return (key, text is null ? null : await text, page is null ? null : await page);
    }

    private async Task WritePartsAsync(ExportedKey key)
    {
        for (var at = 0L; at < key.Bytes; at += PartBytes)
        {
            var end = Math.Min(at + PartBytes, key.Bytes);
            var part = await _reader.AskAsync("GETRANGE", key.Name, $"{at}", $"{end - 1}");
            // Only a deletion or a new value makes a string shorter.
            if (part is null || part.Bytes.Length < end - at)
            {
                if (at > 0)
                    _writer.WriteDeleted(key);
                await WriteAgainAsync(key);
                return;
            }
            _writer.Begin(key);
            _writer.WriteBytes(part);
            _writer.End(hasMore: end < key.Bytes);
            _onProgress();
        }
    }

    // A string that has grown again is read with one GET, so that this ends.
    private async Task WriteAgainAsync(ExportedKey key)
    {
        var measured = await _scan.MeasureAsync(key, memoryBytes: 0);
        var start = await ReadStartAsync(measured.Bytes < key.Bytes ? measured : key with { Bytes = 0 });
        await WriteAsync(start.Key, start.Text, start.Page);
    }

    private async Task WriteAsync(ExportedKey key, Reply? text, MemberPage? page)
    {
        // PEXPIRETIME answers -2 for a key that has gone since the scan.
        if (key.ExpiresAtMs == -2)
            return;
        switch (key.Type)
        {
            case "string" when text is not null:
            case var type when IsDumped(type) && text is not null && ModuleValues.IsPayload(text.Bytes.Span):
                _writer.Begin(key);
                _writer.WriteBytes(text);
                _writer.End(hasMore: false);
                break;
            case "string" when key.Bytes > LongestWholeBytes:
                await WritePartsAsync(key);
                break;
            case "hash" or "list" or "set" or "zset":
                await _members.WriteAsync(key, page);
                break;
            case "stream":
                await _streams.WriteAsync(key);
                break;
            case JsonType.TypeName when text is not null:
                _writer.Begin(key);
                // The validation would refuse more than 64 levels.
                _writer.Json.WriteRawValue(text.Bytes.Span, skipInputValidation: true);
                _writer.End(hasMore: false);
                break;
            case var type when IsDumped(type) && text is not null:
                _unsupported++;
                break;
        }
    }
}
