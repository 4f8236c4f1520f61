using System.Globalization;
using KvStore.Client;
using KvStore.Migration.Connections;

namespace KvStore.Migration.Export;

/// <summary>Exports a hash, list, set or sorted set page by page.</summary>
internal sealed class MemberExport(KeyReader reader, RecordWriter writer, Action onProgress)
{
    /// <summary>Reads the page at a cursor, or for a list at an index. Null if the key is gone.</summary>
    public async Task<MemberPage?> ReadAsync(byte[] key, string type, string position)
    {
        if (type != "list")
        {
            var command = type switch { "hash" => "HSCAN", "set" => "SSCAN", _ => "ZSCAN" };
            var (scan, _) = await reader.PageAsync(command, key, count => [position, "COUNT", $"{count}"]);
            MemberPage? page = scan is null ? null : new(scan.Array(2)[1].Items, scan.Items[0].ToString());
            if (type != "hash" || page is not { Items.Count: > 0 })
                return page;
            var fields = page.Items.Chunk(2).Select(static pair => pair[0].Bytes.ToArray());
            return page with { Deadlines = await reader.DeadlinesAsync(key, [.. fields]) };
        }
        var start = long.Parse(position, CultureInfo.InvariantCulture);
        var (range, asked) = await reader.PageAsync("LRANGE", key, count => [position, $"{start + count - 1}"]);
        return range is null ? null : new(range.Items, range.Items.Count < asked ? "0" : $"{start + asked}");
    }

    /// <summary>Writes a collection whose first page has been read.</summary>
    public async Task WriteAsync(ExportedKey key, MemberPage? page)
    {
        if (page is null or { Items.Count: 0, IsLast: true })
            return;
        while (true)
        {
            Write(key, page);
            if (page.IsLast)
                return;
            onProgress();
            page = await ReadAsync(key.Name, key.Type, page.Next);
            // A missing key looks like the end of the collection.
            if (page is null || (page.IsLast && (await reader.AskAsync("TYPE", key.Name))?.ToString() != key.Type))
            {
                writer.WriteDeleted(key);
                return;
            }
        }
    }

    private void Write(ExportedKey key, MemberPage page)
    {
        var hasPairs = key.Type is "hash" or "zset";
        var all = page.Items.Chunk(hasPairs ? 2 : 1);
        // -1 is no deadline, and -2 a field that has expired or was deleted since the scan.
        if (page.Deadlines is { } deadlines)
        {
            all = all.Zip(deadlines).Where(static field => field.Second.Integer >= -1)
                .Select(static field => field.Second.Integer < 0 ? field.First : [.. field.First, field.Second]);
        }
        var lines = RecordWriter.Split(all, static m => m.Take(2).Sum(RecordWriter.SizeOf));
        foreach (var members in lines)
        {
            writer.Begin(key);
            if (hasPairs)
            {
                writer.WritePairs(members, key.Type == "hash" ? writer.WriteBytes : WriteScore);
            }
            else
            {
                writer.Json.WriteStartArray();
                members.ForEach(member => writer.WriteBytes(member[0]));
                writer.Json.WriteEndArray();
            }
            writer.End(hasMore: !page.IsLast || members != lines[^1]);
        }
    }

    private void WriteScore(Reply score)
    {
        if (double.TryParse(score.Bytes.Span, CultureInfo.InvariantCulture, out var number) && double.IsFinite(number))
            writer.Json.WriteRawValue(((KvValue)number).ToString());
        else
            writer.WriteBytes(score);
    }
}

/// <summary>Members, with their values or scores in turn, and the position of the next page.</summary>
internal sealed record MemberPage(IReadOnlyList<Reply> Items, string Next)
{
    /// <summary>Of a hash: the reply of HPEXPIRETIME for each field.</summary>
    public IReadOnlyList<Reply>? Deadlines { get; init; }

    public bool IsLast => Next == "0";
}
