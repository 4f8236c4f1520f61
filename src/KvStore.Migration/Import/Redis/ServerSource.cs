using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Redis;

/// <summary>
/// A running Redis, Valkey or KvStore, or all primaries of a Redis Cluster. It is read with SCAN and other commands
/// that only read, because managed servers forbid replication and a snapshot would make the source fork.
/// </summary>
internal sealed class ServerSource(SourceUrl url, Endpoint? target, TimeSpan timeout) : IImportSource
{
    private readonly List<SourceNode> _nodes = [];

    public bool CanReadTwice => false;

    public long Position { get; private set; }

    public long Total { get; private set; }

    public async Task ReadAsync(IRecordSink sink)
    {
        var first = await OpenAsync(url.Endpoint);
        if (target is not null && await IsInTargetAsync(first, target))
            throw new UsageException($"the source {url.Endpoint} is a node of the target; nothing was imported");
        List<SourceNode> primaries = first.IsPartial ? [] : [first];
        foreach (var endpoint in first.IsPartial ? await first.PrimariesAsync() : [])
            primaries.Add(await OpenAsync(endpoint));
        List<(SourceNode Node, int Database, long Keys)> parts = [];
        foreach (var node in primaries)
            parts.AddRange((await node.DatabasesAsync(url.Database)).Select(part => (node, part.Database, part.Keys)));
        (Position, Total) = (0, parts.Sum(static part => part.Keys));
        foreach (var library in (await first.TryAsync("FUNCTION", "LIST", "WITHCODE"))?.Items ?? [])
            sink.Library(library.Field("library_name").Bytes.Span, library.Field("library_code").Bytes.Span);
        foreach (var index in (await first.TryAsync("FT._LIST"))?.Items ?? [])
            sink.Skip(new RecordKey(0, index.Bytes.Span), SkipReason.SearchIndexes);
        foreach (var (node, database, _) in parts)
            await ScanAsync(node, database, sink);
    }

    public void Dispose() => _nodes.ForEach(static node => node.Dispose());

    private async Task<SourceNode> OpenAsync(Endpoint endpoint)
    {
        _nodes.Add(await SourceNode.OpenAsync(endpoint, timeout));
        return _nodes[^1];
    }

    // Replacing keys with their own copies could only lose the writes that happen meanwhile.
    private async Task<bool> IsInTargetAsync(SourceNode source, Endpoint endpoint)
    {
        using var connection = await NodeConnection.OpenAsync(endpoint, timeout);
        if (connection.Address == source.Address)
            return true;
        if (await source.TryAsync("KVCLUSTER", "MYID") is not { } id)
            return false;
        var groups = (await connection.SendAsync("KVSHARDS", "STATUS")).Find("groups")?.Items ?? [];
        return groups.SelectMany(static group => group.Field("nodes").Items).Any(node => node.Text("id") == $"{id}");
    }

    private async Task ScanAsync(SourceNode node, int database, IRecordSink sink)
    {
        var reader = new KeyBatchReader(node, database, sink);
        await foreach (var keys in node.ScanAsync(database))
        {
            await reader.ReadAsync(keys);
            Position += keys.Length;
            Total = Total == 0 ? 0 : Math.Max(Total, Position);
        }
    }
}
