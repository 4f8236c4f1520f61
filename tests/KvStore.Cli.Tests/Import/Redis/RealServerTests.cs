using System.Globalization;
using System.Text;
using KvStore.Cli.Errors;
using KvStore.Client;
using Xunit.Abstractions;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>Imports from the programs that <c>KV_REDIS_SERVERS</c> lists like a PATH, or from redis-server.</summary>
[Trait("Category", "Slow")]
public sealed class RealServerTests(ITestOutputHelper output)
{
    private const long ExpiryMs = 4_102_444_800_000;

    // From one packed element, through several nodes and hash tables, to a size that a live import reads in pages.
    private static readonly int[] Sizes = [1, 7, 100, 600, 30_000];
    private static readonly int[] Databases = [0, 15];

    private readonly Random _random = new(TestSeed.Value);

    public static TheoryData<string> Programs { get; } =
        [.. (Environment.GetEnvironmentVariable("KV_REDIS_SERVERS") ?? "redis-server").Split(Path.PathSeparator)];

    [ProgramsTheory("redis-server")]
    [MemberData(nameof(Programs))]
    public async Task A_snapshot_and_a_running_server_are_imported_equal_key_by_key(string program)
    {
        using var server = new RealServer(program);
        using var source = await server.ConnectAsync();
        foreach (var database in Databases)
        {
            await source.ExecuteAsync(["SELECT", database]);
            foreach (var writes in Writes(database == 0 ? Sizes : Sizes[..2]).Chunk(10_000))
                await Task.WhenAll(writes.Select(write => source.ExecuteAsync(write)));
        }
        await source.ExecuteAsync(["SETRANGE", "beyond the limit on values", 10_000_000, "x"]);
        await source.ExecuteAsync(["SAVE"]);
        var expected = await ContentsAsync(source);

        var url = $"redis://:{Uri.EscapeDataString(RealServer.Password)}@127.0.0.1:{server.Port}";
        foreach (var from in (string[])[server.Snapshot, url])
        {
            using var node = new FakeNode("target", new(1));
            var kv = new KvRun();
            // This node has no leader, which conditional writes would need.
            (await kv.RunAsync("import", from, "--replace", "--at", node.Gateway))
                .ShouldBe(ExitCode.Ok, kv.Output + kv.Error);

            (kv.Output + kv.Error).ShouldNotContain("sesame");
            using var target = await KvConnection.OpenAsync(new("127.0.0.1", node.TcpPort));
            var actual = await ContentsAsync(target);
            actual.Keys.ShouldBe(expected.Keys);
            expected.Keys.Where(key => actual[key] != expected[key]).ShouldBeEmpty();
        }
        var stats = (await source.ExecuteAsync(["INFO", "commandstats"])).ToString();
        stats.ShouldContain("cmdstat_hscan", customMessage: "no hash was large enough to be paged");
        output.WriteLine($"{(await source.ExecuteAsync(["HELLO", "3"])).Find("version")}: {expected.Count} keys");
    }

    private static async Task<SortedDictionary<string, string>> ContentsAsync(KvConnection server)
    {
        var contents = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var database in Databases)
        {
            await server.ExecuteAsync(["SELECT", database]);
            foreach (var key in (await server.ExecuteAsync(["KEYS", "*"])).Items)
            {
                // The fixtures check exact times. Redis 6 cannot tell them, and the target's clock stands.
                var expires = (await server.ExecuteAsync(["PTTL", key.Value])).Integer > 0;
                var type = (await server.ExecuteAsync(["TYPE", key.Value])).ToString();
                contents[$"{database}/{Text(key)}"] = $"{expires} {type} {await ValueAsync(server, type, key.Value)}";
            }
        }
        return contents;
    }

    private static async Task<string> ValueAsync(KvConnection server, string type, KvValue key) => type switch
    {
        "string" => Text(await server.ExecuteAsync(["GET", key])),
        "list" => Text(await server.ExecuteAsync(["LRANGE", key, 0, -1])),
        "zset" => Text(await server.ExecuteAsync(["ZRANGE", key, 0, -1, "WITHSCORES"])),
        "set" => Sorted(await server.ExecuteAsync(["SMEMBERS", key]), step: 1),
        "hash" => Sorted(await server.ExecuteAsync(["HGETALL", key]), step: 2),
        _ => await StreamAsync(server, key),
    };

    private static async Task<string> StreamAsync(KvConnection server, KvValue key)
    {
        var text = new StringBuilder(Text(await server.ExecuteAsync(["XRANGE", key, "-", "+"])));
        text.Append((await server.ExecuteAsync(["XINFO", "STREAM", key])).Find("last-generated-id"));
        foreach (var group in (await server.ExecuteAsync(["XINFO", "GROUPS", key])).Items)
        {
            var name = group.Find("name")!;
            text.AppendJoin(' ', name, group.Find("consumers"), group.Find("last-delivered-id"));
            foreach (var pending in (await server.ExecuteAsync(["XPENDING", key, name.Value, "-", "+", 99_999])).Items)
                text.AppendJoin(' ', pending.Items[0], pending.Items[1], pending.Items[3]);
        }
        return text.ToString();
    }

    private static string Sorted(Reply reply, int step) =>
        string.Join(',', reply.Items.Select(Text).Chunk(step).Select(static parts => string.Concat(parts))
            .Order(StringComparer.Ordinal));

    private static string Text(Reply reply) => reply.Kind switch
    {
        ReplyKind.Array => $"[{string.Join(',', reply.Items.Select(Text))}]",
        ReplyKind.Double when double.TryParse(reply.Bytes.Span, CultureInfo.InvariantCulture, out var number) =>
            number.ToString("R", CultureInfo.InvariantCulture),
        _ => $"{reply.Bytes.Length}:{Encoding.Latin1.GetString(reply.Bytes.Span)}",
    };

    private IEnumerable<KvValue[]> Writes(int[] sizes)
    {
        for (var i = 0; i < 1500; i++)
            yield return ["SET", (byte[])[.. Bytes(3), .. BitConverter.GetBytes(i)], Value(isShort: false)];
        yield return ["SET", "large", Bytes(3_000_000)];
        yield return ["RPUSH", "large elements", "a", Bytes(100_000), new string('x', 100_000), "z"];
        yield return ["XGROUP", "CREATE", "empty stream", "group", "$", "MKSTREAM"];
        foreach (var size in sizes)
        {
            foreach (var write in Collections(size, isShort: true).Concat(Collections(size, isShort: false)))
                yield return write;
        }
    }

    private IEnumerable<KvValue[]> Collections(int size, bool isShort)
    {
        var name = $"{size}:{isShort}";
        for (var i = 0; i < size; i++)
        {
            yield return ["HSET", $"hash:{name}", $"field{i}", Value(isShort)];
            yield return ["RPUSH", $"list:{name}", Value(isShort)];
            yield return ["SADD", $"set:{name}", Value(isShort)];
            yield return ["SADD", $"integers:{name}", Integer() >> (isShort ? 48 : 0)];
            KvValue score = (i % 4) switch { 0 => Integer(), 1 => _random.NextDouble(), 2 => -1 / 0.0, _ => 3 };
            yield return ["ZADD", $"zset:{name}", score, Value(isShort)];
            yield return ["XADD", $"stream:{name}", $"{1 + (i / 3)}-{i % 3}", i % 5 == 0 ? "f" : "g", Value(isShort)];
        }
        var stream = $"stream:{name}";
        yield return ["XGROUP", "CREATE", stream, "readers", 0];
        yield return ["XGROUP", "CREATE", stream, "late", "$"];
        foreach (var consumer in (string[])["ann", "bob"])
            yield return ["XREADGROUP", "GROUP", "readers", consumer, "COUNT", 1 + (size / 20), "STREAMS", stream, ">"];
        yield return ["XACK", stream, "readers", "1-1"];
        yield return ["XDEL", stream, "1-0", "2-1"];
        foreach (var type in isShort ? (string[])["hash", "list", "set", "zset", "stream"] : [])
            yield return ["PEXPIREAT", $"{type}:{name}", ExpiryMs];
    }

    // Integers of every width, incompressible bytes, and text that LZF compresses.
    private KvValue Value(bool isShort) => _random.Next(3) switch
    {
        0 => Integer(),
        1 => Bytes(_random.Next(isShort ? 20 : 300)),
        _ => (KvValue)new string((char)_random.Next('a', 'z'), _random.Next(isShort ? 60 : 300)),
    };

    private long Integer() => _random.NextInt64(long.MinValue, long.MaxValue) >> _random.Next(64);

    private byte[] Bytes(int length)
    {
        var bytes = new byte[length];
        _random.NextBytes(bytes);
        return bytes;
    }
}
