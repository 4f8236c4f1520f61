using System.Text;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>About 10 MB of values of every kind that may be cold, for nodes that keep 1 MiB of them.</summary>
internal static class ColdSample
{
    public const int Keys = Strings + Hashes + 2;

    public static readonly string[] Setting = ["--set", "kv.limits.values-in-memory=1m"];

    private const int Strings = 1_500;
    private const int Hashes = 200;

    /// <summary>A long string that SETRANGE writes is stored in chunks.</summary>
    private const int ChunkedBytes = 3_000_000;

    /// <summary>A text that contains its name at every few bytes, so that a part of another is noticed.</summary>
    public static string ValueOf(string name, int length = 4_000) =>
        string.Concat(Enumerable.Range(0, (length / name.Length) + 1).Select(i => $"{name}.{i}."))[..length];

    public static async Task WriteAsync(NodeUnderTest node)
    {
        await node.WaitUntilWritableAsync();
        await using var client = new KvClient(OptionsOf(node));
        await client.ExecuteAsync(["JSON.SET", "doc", "$", Document(count: 1)]);
        await client.ExecuteAsync(["JSON.NUMINCRBY", "doc", "$.count", "1"]);
        var chunked = ValueOf("chunked", ChunkedBytes);
        for (var at = 0; at < ChunkedBytes; at += ChunkedBytes / 10)
            await client.ExecuteAsync(["SETRANGE", "chunked", $"{at}", chunked.Substring(at, ChunkedBytes / 10)]);
        await ForEachAsync("hash", Hashes, key => client.ExecuteAsync(["HSET", key, "n", "1", "data", FieldOf(key)]));
        await ForEachAsync("string", Strings, key => client.ExecuteAsync(["SET", key, ValueOf(key)]));
        await ShouldBeColdAsync(node);
    }

    public static async Task CheckAsync(NodeUnderTest node)
    {
        await using var client = new KvClient(OptionsOf(node));
        (await AskAsync("JSON.GET", "doc")).ShouldBe(Document(count: 2));
        (await AskAsync("GET", "chunked") == ValueOf("chunked", ChunkedBytes)).ShouldBeTrue();
        await ForEachAsync("hash", Hashes, async key => (await AskAsync("HGET", key, "data")).ShouldBe(FieldOf(key)));
        await ForEachAsync("string", Strings, async key => (await AskAsync("GET", key)).ShouldBe(ValueOf(key)));

        async Task<string> AskAsync(params KvValue[] command) => (await client.ExecuteAsync(command)).ToString();
    }

    /// <summary>Waits until the node keeps less than a third of the sample in memory.</summary>
    public static Task ShouldBeColdAsync(NodeUnderTest node) => Eventually.AreTrueAsync(
        async () => await node.InfoAsync() is var info
            && long.Parse(info["cold_bytes"]) > 8_000_000 && long.Parse(info["used_memory_dataset"]) < 3_000_000,
        () => $"the values stay in memory:\n{node.Output}");

    /// <summary>Flips a bit in each copy of a key's value in the node's log and snapshot.</summary>
    public static void Damage(NodeUnderTest node, string name)
    {
        var value = Encoding.ASCII.GetBytes(ValueOf(name));
        var copies = 0;
        foreach (var path in Directory.GetFiles(LogFiles.Of(node).Folder, "*.kv?"))
        {
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
            var bytes = new byte[RandomAccess.GetLength(file)];
            RandomAccess.Read(file, bytes, 0);
            for (int at; (at = bytes.AsSpan().IndexOf(value)) >= 0; copies++)
            {
                bytes[at + 100] ^= 1;
                RandomAccess.Write(file, bytes.AsSpan(at + 100, 1), at + 100);
            }
        }
        copies.ShouldBePositive();
    }

    // Two tags, the first for a search.
    private static string FieldOf(string key) => $"{key.Replace("hash:", "word")},{ValueOf(key)}";

    private static string Document(int count) => $$"""{"count":{{count}},"text":"{{ValueOf("doc", 20_000)}}"}""";

    private static async Task ForEachAsync(string prefix, int count, Func<string, Task> action)
    {
        foreach (var pipeline in Enumerable.Range(0, count).Chunk(50))
            await Task.WhenAll(pipeline.Select(i => action($"{prefix}:{i}")));
    }

    private static KvClientOptions OptionsOf(NodeUnderTest node) => new()
    {
        Endpoints = [new("127.0.0.1", node.GatewayPort)],
        ConnectTimeout = ProductProcess.Patience,
        ReplyTimeout = ProductProcess.Patience,
    };
}
