using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Measures small changes of large strings.</summary>
internal static class Bitmaps
{
    public static Part Part { get; } =
        new("bitmaps", "Small changes of large strings, from one client in pipelines of 700", RunAsync);

    private static Task<List<Figure>> RunAsync(Bench bench) => bench.CompareAsync(
        "bitmaps",
        [.. Contender.RedisAndValkey(), Contender.KvStore("KvStore", 1, "kv.durability=off")],
        [.. Commands().Select(command => Row(command.Name, command.Make, bench.Scaled(400_000)))]);

    private static (string, Func<string, ILoad>) Row(string name, Func<Random, string> make, int requests) =>
        (name, _ => new Load(name.Split(',')[0], make, requests));

    private static IEnumerable<(string Name, Func<Random, string> Make)> Commands()
    {
        foreach (var (size, bytes) in ((string, long)[])[("3 MB", 3_000_000), ("512 MB", 1L << 29)])
        {
            yield return ($"SETBIT, {size}", r => $"SETBIT b{bytes} {r.NextInt64(8 * bytes)} 1");
            yield return ($"BITFIELD, {size}", r => $"BITFIELD b{bytes} INCRBY u8 #{r.NextInt64(bytes)} 1");
            yield return ($"SETRANGE, {size}", r => $"SETRANGE b{bytes} {r.NextInt64(bytes - 8)} {r.Next():x8}");
        }
        yield return ("APPEND", static r => $"APPEND log {r.NextInt64():x16}");
        yield return ("PFADD", static r => $"PFADD visitors {r.NextInt64()}");
    }

    // Not redis-benchmark: it pads its random numbers with zeros, which an offset must not have.
    internal sealed record Load(string Name, Func<Random, string> Make, int Requests) : ILoad
    {
        private const int Pipeline = 700;
        private const int ReplyBytes = 32;

        // Each run has other offsets, so that nearly every command changes its bit.
        private readonly Random _random = new(1);

        /// <summary>The character that each reply has once.</summary>
        public char ReplyMark { get; init; } = ':';

        public ILoad WithRequests(int requests) => this with { Requests = requests };

        public async Task<LoadResult> RunAsync(Server server)
        {
            var pipelines = Enumerable.Range(0, Requests).Select(_ => Request(Make(_random))).Chunk(Pipeline)
                .Select(static requests => (Bytes: Encoding.ASCII.GetBytes(string.Concat(requests)), requests.Length))
                .ToList();
            using var client = new TcpClient { NoDelay = true };
            await client.ConnectAsync("127.0.0.1", server.Port);
            var (stream, replies) = (client.GetStream(), new byte[Pipeline * ReplyBytes]);
            var latencies = new List<double>(Requests);
            var clock = Stopwatch.StartNew();
            foreach (var (bytes, count) in pipelines)
            {
                var sent = clock.Elapsed;
                await stream.WriteAsync(bytes);
                for (var left = count; left > 0;)
                {
                    var read = replies.AsMemory(0, await stream.ReadAtLeastAsync(replies, 1));
                    if (ReplyMark == ':' ? read.Span.Contains((byte)'-') : read.Span.IndexOf("-ERR"u8) >= 0)
                        throw new InvalidOperationException($"{Name} failed: {Encoding.ASCII.GetString(read.Span)}");
                    left -= read.Span.Count((byte)ReplyMark);
                }
                latencies.AddRange(Enumerable.Repeat((clock.Elapsed - sent).TotalMilliseconds, count));
            }
            return LoadResult.Of(latencies, clock.Elapsed);
        }

        private static string Request(string command)
        {
            var words = command.Split(' ');
            return $"*{words.Length}\r\n{string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"))}";
        }
    }
}
