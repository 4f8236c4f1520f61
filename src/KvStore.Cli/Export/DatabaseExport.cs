using KvStore.Cli.Connections;
using KvStore.Client;
using KvStore.Commands.Families.Json;

namespace KvStore.Cli.Export;

/// <summary>Scans databases and writes their keys. With several groups, the node forwards the commands.</summary>
internal sealed class DatabaseExport
{
    private const string ScanCount = "1000";

    /// <summary>The size of the keys whose first pages are read together. A larger key is read alone.</summary>
    private const long BytesAtOnce = 8 * 1024 * 1024;

    /// <summary>A longer string is read in parts, each of which becomes a line.</summary>
    private const long LongestWholeBytes = 8 * 1024 * 1024;

    private const int PartBytes = 1024 * 1024;

    private readonly NodeConnection _connection;
    private readonly RecordWriter _writer;
    private readonly Action _onProgress;
    private readonly KeyReader _reader;
    private readonly MemberExport _members;
    private readonly StreamExport _streams;
    private long _unsupported;

    public DatabaseExport(NodeConnection connection, RecordWriter writer, Action onProgress)
    {
        (_connection, _writer, _onProgress) = (connection, writer, onProgress);
        _reader = new KeyReader(connection);
        _members = new MemberExport(_reader, writer, onProgress);
        _streams = new StreamExport(_reader, writer, onProgress);
    }

    /// <inheritdoc cref="KeyReader.WasRefusedDeadlines"/>
    public bool WasRefusedDeadlines => _reader.WasRefusedDeadlines;

    /// <summary>Sentences about data that is not in the export.</summary>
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

    /// <summary>Writes a database. Databases must be written in ascending order.</summary>
    public async Task WriteAsync(int database, string pattern)
    {
        if (database != 0)
            await _connection.AskAsync("SELECT", $"{database}");
        var cursor = "0";
        do
        {
            var page = (await _connection.AskAsync("SCAN", cursor, "MATCH", pattern, "COUNT", ScanCount)).Array(2);
            cursor = page[0].ToString();
            byte[][] names = [.. page[1].Items.Select(static key => key.Bytes.ToArray())];
            var sizes = Task.WhenAll(names.Select(SizeOfAsync));
            var types = await Task.WhenAll(names.Select(name => _reader.AskAsync("TYPE", name)));
            var keys = names.Zip(types, (name, type) => new ExportedKey(database, name, $"{type}", ExpiresAtMs: -1));
            var measured = await Task.WhenAll(keys.Zip(await sizes, MeasureAsync));
            foreach (var some in RecordWriter.Split(measured, static key => key.Bytes, BytesAtOnce))
            {
                foreach (var start in await Task.WhenAll(some.Select(ReadStartAsync)))
                    await WriteAsync(start.Key, start.Text, start.Page);
                _onProgress();
            }
        }
        while (cursor != "0");
    }

    // If the user may not ask, each key is read alone.
    private async Task<long> SizeOfAsync(byte[] name)
    {
        var usage = await _connection.SendAsync([KeyReader.Ascii("MEMORY"), KeyReader.Ascii("USAGE"), name]);
        return usage.IsError ? BytesAtOnce : usage.Integer;
    }

    // A sparse string takes much less memory than its reply.
    private async Task<ExportedKey> MeasureAsync(ExportedKey key, long memoryBytes)
    {
        var length = key.Type == "string" ? await _connection.SendAsync([KeyReader.Ascii("STRLEN"), key.Name]) : null;
        return key with { Bytes = length is null ? memoryBytes : length.IsError ? LongestWholeBytes : length.Integer };
    }

    private async Task<(ExportedKey Key, Reply? Text, MemberPage? Page)> ReadStartAsync(ExportedKey key)
    {
        var text = key is { Type: "string", Bytes: <= LongestWholeBytes } ? _reader.AskAsync("GET", key.Name)
            : key.Type == JsonType.TypeName ? _reader.AskAsync("JSON.GET", key.Name)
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
        var measured = await MeasureAsync(key, memoryBytes: 0);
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
            case not ("string" or JsonType.TypeName or "none"):
                _unsupported++;
                break;
        }
    }
}
