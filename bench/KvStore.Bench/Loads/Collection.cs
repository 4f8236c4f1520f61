using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Loads;

/// <summary>A type of collection, and the commands that the benchmarks send to a large one.</summary>
/// <param name="Name">Its name in the results.</param>
/// <param name="Add">The command that adds member number n, of 16 bytes.</param>
/// <param name="SmallCommands">Commands with small replies that should not depend on the size, given the size.</param>
/// <param name="Trim">The command that removes about n members; null if there is none with a small reply.</param>
internal sealed record Collection(
    string Name, Func<int, string> Add, Func<int, string[]> SmallCommands, Func<int, string>? Trim = null)
{
    public const string Key = "large";

    private const int MembersAtOnce = 1000;

    public static Collection Set { get; } = new(
        "set",
        static n => $"SADD {Key} {Member(n)}",
        static size =>
        [
            $"SCARD {Key}", $"SISMEMBER {Key} {Member(size / 2)}", $"SRANDMEMBER {Key} 10", $"SPOP {Key} 10",
            $"SSCAN {Key} 0", $"SREM {Key} {Member(0)}",
        ]);

    public static Collection SortedSet { get; } = new(
        "sorted set",
        // The multiplier scatters the scores, so that members do not arrive in order.
        static n => $"ZADD {Key} {n * 7919L % 1_000_003} {Member(n)}",
        static size =>
        [
            $"ZRANK {Key} {Member(size / 2)}", $"ZCOUNT {Key} -inf +inf", $"ZINCRBY {Key} 5 {Member(0)}",
            $"ZRANGE {Key} -inf +inf BYSCORE LIMIT {size / 2} 10", $"ZRANDMEMBER {Key} 10", $"ZSCAN {Key} 0",
            $"ZPOPMIN {Key} 10",
        ],
        static n => $"ZREMRANGEBYRANK {Key} 0 {n}");

    public static Collection List { get; } = new(
        "list",
        static n => $"RPUSH {Key} {Member(n)}",
        static size =>
        [
            $"LINDEX {Key} {size / 2}", $"LSET {Key} {size / 2} x", $"LRANGE {Key} {size / 2} {(size / 2) + 9}",
            $"LPOP {Key} 10", $"LMOVE {Key} {Key} LEFT RIGHT",
        ],
        static n => $"LTRIM {Key} {n} -1");

    public static Collection Stream { get; } = new(
        "stream",
        static n => $"XADD {Key} {n + 1}-0 field {Member(n)}",
        static size =>
        [
            $"XLEN {Key}", $"XRANGE {Key} {size / 2} + COUNT 10", $"XINFO STREAM {Key}",
            $"XGROUP CREATE {Key} group {size / 2}", $"XREADGROUP GROUP group worker COUNT 10 STREAMS {Key} >",
            $"XDEL {Key} {size / 3}-0",
        ],
        static n => $"XTRIM {Key} MINID {n}");

    public static Collection[] All { get; } = [Set, SortedSet, List, Stream];

    /// <summary>Sends a command whose words are separated by blanks, and throws if it fails.</summary>
    public static async Task CallAsync(KvClient client, string command)
    {
        var reply = await client.ExecuteAsync([.. command.Split(' ')], CancellationToken.None);
        if (reply.IsError)
            throw new InvalidOperationException($"{command} failed: {reply}");
    }

    /// <summary>Replaces <see cref="Key"/> with a collection of this size.</summary>
    public async Task FillAsync(Server server, int size)
    {
        await using var client = new KvClient($"127.0.0.1:{server.Port}");
        await CallAsync(client, $"DEL {Key}");
        foreach (var chunk in Enumerable.Range(0, size).Chunk(MembersAtOnce))
            await Task.WhenAll(chunk.Select(n => CallAsync(client, Add(n))));
    }

    private static string Member(int number) => $"mem:{number:D12}";
}
