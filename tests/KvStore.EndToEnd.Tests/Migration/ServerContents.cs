using System.Text;
using KvStore.Client;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>Describes all keys and functions in a form that is equal on Redis, Valkey and KvStore.</summary>
internal static class ServerContents
{
    /// <summary>Runs a command whose words have no spaces.</summary>
    public static Task<Reply> SayAsync(this KvConnection server, string command) =>
        server.ExecuteAsync([.. command.Split(' ').Select(static word => (KvValue)word)]);

    public static async Task<List<string>> ContentsAsync(this KvConnection server, bool withFieldDeadlines)
    {
        var libraries = (await server.SayAsync("FUNCTION LIST WITHCODE")).Items;
        var lines = libraries.Select(static library => $"{library.Find("library_code")}").ToList();
        for (var database = 15; database >= 0; database--)
        {
            await server.SayAsync($"SELECT {database}");
            lines.AddRange(await Task.WhenAll((await server.SayAsync("KEYS *")).Items.Select(async key =>
                $"{database} {key} {await server.SayAsync($"PEXPIRETIME {key}")} "
                + await ValueAsync(server, $"{key}", withFieldDeadlines))));
        }
        return lines;
    }

    public static async Task ShouldHaveAsync(this KvConnection server, List<string> expected, bool withFieldDeadlines)
    {
        var differing = (await server.ContentsAsync(withFieldDeadlines)).ToHashSet(StringComparer.Ordinal);
        differing.SymmetricExceptWith(expected);
        differing.Order(StringComparer.Ordinal).Take(6).Select(static line => line[..Math.Min(line.Length, 100)])
            .ShouldBeEmpty();
    }

    private static string Sorted(IEnumerable<string> parts) => string.Join(',', parts.Order(StringComparer.Ordinal));

    private static async Task<string> ValueAsync(KvConnection server, string key, bool withFieldDeadlines) =>
        $"{await server.SayAsync($"TYPE {key}")}" switch
        {
            "string" => Encoding.Latin1.GetString((await server.SayAsync($"GET {key}")).Bytes.Span),
            "ReJSON-RL" => $"{await server.SayAsync($"JSON.GET {key}")}",
            "list" => $"{await server.SayAsync($"LRANGE {key} 0 -1")}",
            "zset" => $"{await server.SayAsync($"ZRANGE {key} 0 -1 WITHSCORES")}",
            "set" => Sorted((await server.SayAsync($"SMEMBERS {key}")).Items.Select(static member => $"{member}")),
            "hash" => Sorted(await Task.WhenAll((await server.SayAsync($"HGETALL {key}")).Items.Chunk(2).Select(
                async pair => $"{pair[0]}={pair[1]}"
                    + (withFieldDeadlines ? await server.SayAsync($"HPEXPIRETIME {key} FIELDS 1 {pair[0]}") : null)))),
            _ => await StreamAsync(server, key),
        };

    private static async Task<string> StreamAsync(KvConnection server, string key)
    {
        var stream = await server.SayAsync($"XINFO STREAM {key} FULL COUNT 0");
        var groups = stream.Find("groups")!.Items.Select(
            static group => $"{group.Find("name")} {group.Find("last-delivered-id")} {group.Find("pending")}");
        return $"{stream.Find("last-generated-id")} {Sorted(groups)} {stream.Find("entries")}";
    }
}
