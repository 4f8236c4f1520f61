using KvStore.Client;

namespace KvStore.Bench.Servers;

/// <summary>The one index of a KvStore node, on all its hashes.</summary>
internal static class SearchIndex
{
    public const string Name = "index";

    // Building a large graph may take longer than the launcher waits.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    public static Task CreateAsync(Server server, string schema) =>
        Resp.CallAsync(server.Port, ["FT.CREATE", Name, "SCHEMA", .. schema.Split(' ')]);

    /// <summary>Waits until every write is indexed and linked, and returns the reply of FT.INFO.</summary>
    public static async Task<Reply> AwaitCurrentAsync(Server server)
    {
        await using var client = new KvClient($"127.0.0.1:{server.Port}");
        using var timeout = new CancellationTokenSource(Patience);
        Reply info;
        while ((long)(info = await client.ExecuteAsync("FT.INFO", Name)).Find("indexing")!.Value != 0
            || info.Find("unlinked_vectors")?.Integer > 0)
            await Task.Delay(TimeSpan.FromMilliseconds(5), timeout.Token);
        var (documents, keys) = ((long)info.Find("num_docs")!.Value, (await client.ExecuteAsync("DBSIZE")).Integer);
        return documents == keys
            ? info
            : throw new InvalidOperationException($"The index has {documents} of {keys} documents.");
    }
}
