using KvStore.Migration.Connections;

namespace KvStore.Migration.Export;

/// <summary>Lists keys with their types and sizes, in portions that can be read at once.</summary>
internal sealed class KeyScan(NodeConnection connection)
{
    private const string ScanCount = "1000";

    /// <summary>The size of the keys whose first pages are read together. A larger key is read alone.</summary>
    private const long BytesAtOnce = 8 * 1024 * 1024;

    private readonly KeyReader _reader = new(connection);

    /// <summary>Selects and scans a database. Databases must be read in ascending order.</summary>
    public async IAsyncEnumerable<ExportedKey[]> ReadAsync(int database, string pattern)
    {
        if (database != 0)
            await connection.AskAsync("SELECT", $"{database}");
        var cursor = "0";
        do
        {
            var page = (await connection.AskAsync("SCAN", cursor, "MATCH", pattern, "COUNT", ScanCount)).Array(2);
            cursor = page[0].ToString();
            byte[][] names = [.. page[1].Items.Select(static key => key.Bytes.ToArray())];
            var sizes = Task.WhenAll(names.Select(SizeOfAsync));
            var types = await Task.WhenAll(names.Select(name => _reader.AskAsync("TYPE", name)));
            var keys = names.Zip(types, (name, type) => new ExportedKey(database, name, $"{type}", ExpiresAtMs: -1));
            var measured = await Task.WhenAll(keys.Zip(await sizes, MeasureAsync));
            foreach (var some in RecordWriter.Split(measured, static key => key.Bytes, BytesAtOnce))
                yield return [.. some];
        }
        while (cursor != "0");
    }

    // If the user may not ask, each key is read alone.
    private async Task<long> SizeOfAsync(byte[] name)
    {
        var usage = await connection.SendAsync([KeyReader.Ascii("MEMORY"), KeyReader.Ascii("USAGE"), name]);
        return usage.IsError ? BytesAtOnce : usage.Integer;
    }

    /// <summary>Sets a key's size. A sparse string takes much less memory than its reply.</summary>
    public async Task<ExportedKey> MeasureAsync(ExportedKey key, long memoryBytes)
    {
        var length = key.Type == "string" ? await connection.SendAsync([KeyReader.Ascii("STRLEN"), key.Name]) : null;
        return key with { Bytes = length is null ? memoryBytes : length.IsError ? BytesAtOnce : length.Integer };
    }
}
