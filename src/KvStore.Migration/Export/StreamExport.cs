using System.Text.Json;
using KvStore.Client;
using KvStore.Migration.Connections;
using static KvStore.Migration.Export.KeyReader;

namespace KvStore.Migration.Export;

/// <summary>
/// Exports a stream: its entries, then its counters and groups. Those are read first, and later entries are left out,
/// so that the counters are valid for the entries even if the stream grows meanwhile.
/// </summary>
internal sealed class StreamExport(KeyReader reader, RecordWriter writer, Action onProgress)
{
    private const string MaxId = "18446744073709551615-18446744073709551615";

    private ExportedKey _key = null!;

    // The last part's line stays open, because it is not known yet whether another follows.
    private bool _hasOpenLine;

    /// <summary>Entries that were left out for repeating an ID, which a partition can cause.</summary>
    public long RepeatedIds { get; private set; }

    private Utf8JsonWriter Json => writer.Json;

    public async Task WriteAsync(ExportedKey key)
    {
        if (await reader.AskAsync("XINFO STREAM", key.Name, "FULL", "COUNT", "1") is not { } info)
            return;
        (_key, _hasOpenLine) = (key, false);
        NextLine();
        var exists = await WriteEntriesAsync(info.Text("last-generated-id"));
        Json.WriteString("lastId"u8, info.Text("last-generated-id"));
        Json.WriteNumber("entriesAdded"u8, info.Number("entries-added"));
        Json.WriteString("maxDeletedId"u8, info.Text("max-deleted-entry-id"));
        foreach (var group in info.Field("groups").Items)
            await WriteGroupAsync(group);
        exists = exists && (await reader.AskAsync("TYPE", key.Name))?.ToString() == key.Type;
        Json.WriteEndObject();
        writer.End(hasMore: !exists);
        if (!exists)
            writer.WriteDeleted(key);
    }

    private void NextLine()
    {
        if (_hasOpenLine)
        {
            Json.WriteEndObject();
            writer.End(hasMore: true);
            onProgress();
        }
        writer.Begin(_key);
        Json.WriteStartObject();
        _hasOpenLine = true;
    }

    private async Task<bool> WriteEntriesAsync(string lastId)
    {
        for (var previous = "0-0"; previous != lastId;)
        {
            var (page, asked) =
                await reader.PageAsync("XRANGE", _key.Name, n => [$"({previous}", lastId, "COUNT", $"{n}"]);
            if (page is not { Items.Count: > 0 })
                return page is not null;
            var entries = page.Items.DistinctBy(static entry => entry.Items[0].Value).ToList();
            RepeatedIds += page.Items.Count - entries.Count;
            foreach (var line in RecordWriter.Split(entries, RecordWriter.SizeOf))
            {
                if (previous != "0-0")
                    NextLine();
                WriteObjects("entries", line, WriteEntry);
                previous = line[^1].Items[0].ToString();
            }
            if (page.Items.Count < asked)
                break;
        }
        return true;
    }

    private void WriteEntry(Reply entry)
    {
        Json.WriteString("id"u8, entry.Items[0].Bytes.Span);
        Json.WritePropertyName("fields"u8);
        writer.WritePairs([.. entry.Items[1].Items.Chunk(2)], writer.WriteBytes);
    }

    private async Task WriteGroupAsync(Reply group)
    {
        foreach (var consumers in RecordWriter.Split(group.Field("consumers").Items, RecordWriter.SizeOf))
            WriteGroupLine(group, "consumers", consumers, WriteConsumer);
        byte[][] pending = [Ascii("XPENDING"), _key.Name, group.Field("name").Bytes.ToArray()];
        var owner = group.Field("consumers").Items.MaxBy(static c => c.Number("pel-count"))
            ?.Field("name").Bytes.ToArray() ?? [];
        for (var start = "-"; group.Number("pel-count") > 0 && start != $"({MaxId}";)
        {
            // XPENDING gives idle times. The first pending entry, whose time XINFO gives, shows what they refer to.
            var replies = await reader.AskTogetherAsync(
                [Ascii("XINFO"), Ascii("STREAM"), _key.Name, Ascii("FULL"), Ascii("COUNT"), Ascii("1")],
                [.. pending, Ascii("-"), Ascii("+"), Ascii("1")],
                [.. pending, Ascii("-"), Ascii("+"), Ascii("1"), owner],
                [.. pending, Ascii(start), Ascii("+"), Ascii($"{PageMembers}")]);
            if (replies is not [var info, { Items: [var first, ..] }, var owned, { Items: { Count: > 0 } page }])
                return;
            var current = info.Field("groups").Items.FirstOrDefault(g => g.Field("name").Value == pending[2]);
            if (current?.Field("pending").Items is not [var timed, ..])
                return;
            var nowMs = IsReleased(first)
                ? NowMsByOwner(current, owner, owned)
                : timed.Items[2].Integer + first.Items[2].Integer;
            WriteGroupLine(group, "pending", page, entry => WritePending(entry, nowMs));
            if (page.Count < PageMembers)
                return;
            start = $"({page[^1].Items[0]}";
        }
    }

    // An entry that XNACK has released has no idle time.
    private static bool IsReleased(Reply pending) => pending.Items[2].Integer < 0;

    // The server's time by one consumer's first pending entry. If that has none left, the local clock must do.
    private static long NowMsByOwner(Reply group, byte[] owner, Reply owned)
    {
        var consumer = group.Field("consumers").Items.FirstOrDefault(c => c.Field("name").Value == owner);
        return consumer?.Field("pending").Items is [var timed, ..] && owned.Items is [var first] && !IsReleased(first)
            ? timed.Items[1].Integer + first.Items[2].Integer
            : TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
    }

    private void WriteGroupLine(Reply group, string name, IEnumerable<Reply> items, Action<Reply> write)
    {
        NextLine();
        WriteObjects("groups", [group], _ =>
        {
            WriteBytes("name", group.Field("name"));
            Json.WriteString("lastDeliveredId"u8, group.Text("last-delivered-id"));
            if (group.Field("entries-read") is { Kind: ReplyKind.Integer } read)
                Json.WriteNumber("entriesRead"u8, read.Integer);
            WriteObjects(name, items, write);
        });
    }

    private void WriteConsumer(Reply consumer)
    {
        WriteBytes("name", consumer.Field("name"));
        Json.WriteNumber("seenAt"u8, consumer.Number("seen-time"));
        if (consumer.Find("active-time") is { } active && active.Integer != consumer.Number("seen-time"))
            Json.WriteNumber("activeAt"u8, active.Integer);
    }

    private void WritePending(Reply entry, long nowMs)
    {
        WriteBytes("id", entry.Items[0]);
        WriteBytes("consumer", entry.Items[1]);
        Json.WriteNumber("deliveredAt"u8, IsReleased(entry) ? 0 : nowMs - entry.Items[2].Integer);
        Json.WriteNumber("deliveries"u8, entry.Items[3].Integer);
    }

    private void WriteBytes(string name, Reply bytes)
    {
        Json.WritePropertyName(name);
        writer.WriteBytes(bytes);
    }

    private void WriteObjects(string name, IEnumerable<Reply> items, Action<Reply> write)
    {
        Json.WriteStartArray(name);
        foreach (var item in items)
        {
            Json.WriteStartObject();
            write(item);
            Json.WriteEndObject();
        }
        Json.WriteEndArray();
    }
}
