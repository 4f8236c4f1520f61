using KvStore.Client;
using KvStore.Commands.Values;
using KvStore.DataTypes.Hashes;
using KvStore.DataTypes.Json;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>Reads one key of a server with the commands of its type, a page at a time. This is not atomic.</summary>
internal sealed partial class PagedKeyReader(
    SourceNode node, IRecordSink sink, int database, byte[] name, long? expiresAtMs, Func<long, long>? mapDeadline)
{
    // A page has about this many bytes, and at most this many members.
    private const long PageBytes = 1024 * 1024;
    private const long MaxPageMembers = 1000;

    private long _pageMembers;
    private bool _hasBegun;

    private RecordKey Key => new(database, name, expiresAtMs);

    /// <summary>The command for the length of a key of this TYPE; null if there is none.</summary>
    public static string? LengthCommandOf(string type) => type switch
    {
        "string" => "STRLEN",
        "hash" => "HLEN",
        "list" => "LLEN",
        "set" => "SCARD",
        "zset" => "ZCARD",
        "stream" => "XLEN",
        _ => null,
    };

    public async Task ReadAsync(long estimatedBytes)
    {
        try
        {
            var type = (await AskAsync("TYPE", name)).ToString();
            if (type == "none")
                throw new SkippedException(SkipReason.Deleted);
            if (type == JsonType.TypeName)
            {
                await ReadDocumentAsync();
                return;
            }
            if (ModuleValues.Named(type) is not null && await AskAsync("DUMP", name) is var dump
                && ModuleValues.IsPayload(dump.Bytes.Span))
            {
                var payload = await ModuleValues.CompleteAsync(node, name, dump.Bytes, sink.MaxValueBytes);
                sink.Dump(Key, payload.Span);
                return;
            }
            var lengthCommand = LengthCommandOf(type)
                ?? throw new SkippedException($"{SkipReason.UnsupportedType} {type}");
            var length = (await AskAsync(lengthCommand, name)).Integer;
            _pageMembers = Math.Clamp(PageBytes * length / Math.Max(1, estimatedBytes), 1, MaxPageMembers);
            await (type == "string" ? ReadStringAsync(length) : ReadCollectionAsync(type, length));
        }
        catch (SkippedException skipped) when (_hasBegun)
        {
            sink.Abandon(skipped.Message);
        }
        catch (SkippedException skipped)
        {
            sink.Skip(Key, skipped.Message);
        }
    }

    private async Task ReadDocumentAsync()
    {
        var text = await AskAsync("JSON.GET", name);
        if (text.Kind == ReplyKind.Null)
            throw new SkippedException(SkipReason.Deleted);
        sink.Dump(Key, JsonDump.PayloadOf(text.Bytes.Span));
    }

    private async Task ReadStringAsync(long length)
    {
        if (length > sink.MaxStringBytes)
            throw new SkippedException(SkipReason.ValueTooLong);
        if (length > sink.MaxValueBytes)
        {
            await ReadLongStringAsync(length);
            return;
        }
        var value = await AskAsync("GET", name);
        if (value.Kind == ReplyKind.Null)
            throw new SkippedException(SkipReason.Deleted);
        sink.String(Key, value.Bytes.Span);
    }

    private async Task ReadLongStringAsync(long length)
    {
        Begin(CollectionKind.String);
        for (var at = 0L; at < length; at += PageBytes)
        {
            var end = Math.Min(at + PageBytes, length);
            var part = await AskAsync("GETRANGE", name, at, end - 1);
            if (part.Bytes.Length < end - at)
                throw new SkippedException(SkipReason.Deleted);
            sink.Item(part.Bytes.Span);
        }
        sink.End();
    }

    private async Task ReadCollectionAsync(string type, long length)
    {
        await (type switch
        {
            "hash" => ScanAsync(CollectionKind.Hash, "HSCAN"),
            "set" => ScanAsync(CollectionKind.Set, "SSCAN"),
            "zset" => ScanAsync(CollectionKind.SortedSet, "ZSCAN"),
            "list" => ReadListAsync(length),
            _ => ReadStreamAsync(),
        });
        // A deleted key looks like the end of its members.
        if ((await AskAsync("TYPE", name)).ToString() != type)
            throw new SkippedException(SkipReason.Deleted);
        sink.End();
    }

    private async Task ReadListAsync(long length)
    {
        Begin(CollectionKind.List);
        for (var start = 0L; start < length; start += _pageMembers)
        {
            foreach (var element in (await AskAsync("LRANGE", name, start, start + _pageMembers - 1)).Items)
                sink.Item(element.Bytes.Span);
        }
    }

    private async Task ScanAsync(CollectionKind kind, string command)
    {
        Begin(kind);
        var recent = new RecentKeys();
        var cursor = "0";
        do
        {
            var reply = (await AskAsync(command, name, cursor, "COUNT", _pageMembers)).Array(2);
            cursor = reply[0].ToString();
            var members = reply[1].Items.Chunk(kind == CollectionKind.Set ? 1 : 2)
                .Where(member => recent.TryAdd(member[0].Bytes.ToArray())).ToList();
            if (kind == CollectionKind.Hash && members.Count > 0)
                await PassFieldsAsync(members);
            else
                members.ForEach(member => Pass(kind, member[0].Bytes.Span, member[^1].Bytes.Span));
        }
        while (cursor != "0");
    }

    private void Pass(CollectionKind kind, ReadOnlySpan<byte> member, ReadOnlySpan<byte> value)
    {
        if (kind == CollectionKind.Set)
            sink.Item(member);
        else if (DoubleText.TryParse(value, out var score))
            sink.Scored(member, score);
        else
            throw new FailedException($"the source {node.Endpoint} sent a score that is not a number");
    }

    private async Task PassFieldsAsync(List<Reply[]> fields)
    {
        var names = fields.Select(static field => field[0].Value);
        var times = await node.SendAsync(["HPEXPIRETIME", name, "FIELDS", fields.Count, .. names]);
        // A server that does not know the command has no such fields.
        var deadlines = SourceNode.CodeOf(times) == "ERR" ? null : Check(times, "HPEXPIRETIME").Array(fields.Count);
        for (var i = 0; i < fields.Count; i++)
        {
            // -1 is no deadline, and -2 a field that has expired or was deleted since the scan.
            if (Math.Min(deadlines?[i].Integer ?? -1, FieldArguments.MaxDeadlineMs) is >= -1 and var deadlineMs)
                sink.Field(fields[i][0].Bytes.Span, fields[i][^1].Bytes.Span, deadlineMs > 0 ? Map(deadlineMs) : 0);
        }

        long Map(long deadlineMs) => mapDeadline?.Invoke(deadlineMs) ?? deadlineMs;
    }

    private void Begin(CollectionKind kind)
    {
        sink.Begin(Key, kind);
        _hasBegun = true;
    }

    private async Task<Reply> AskAsync(params KvValue[] words) =>
        Check(await node.SendAsync(words), words[0].ToString());

    // NOGROUP is returned. It has no items, so it ends only the reading of that group.
    private Reply Check(Reply reply, string command) => SourceNode.CodeOf(reply) switch
    {
        "NOGROUP" => reply,
        "WRONGTYPE" => throw new SkippedException(SkipReason.Deleted),
        "ERR" when $"{reply}" == "ERR no such key" => throw new SkippedException(SkipReason.Deleted),
        _ => node.Check(reply, command),
    };

    /// <summary>Ends the reading of this key. The message is the reason.</summary>
    private sealed class SkippedException(string reason) : Exception(reason);
}
