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
        new("bitmaps", "SETBIT at random offsets of a large bitmap, from one client in pipelines of 700", RunAsync);

    private static Task<List<Figure>> RunAsync(Bench bench) => bench.CompareAsync(
        "bitmaps",
        [.. Contender.RedisAndValkey(), Contender.KvStore("KvStore", 1, "kv.durability=off")],
        ("SETBIT, 3 MB", _ => new SetBitLoad(Bits: 24_000_000, bench.Scaled(400_000))),
        ("SETBIT, 512 MB", _ => new SetBitLoad(Bits: 1L << 32, bench.Scaled(400_000))));

    // Not redis-benchmark: it pads its random numbers with zeros, which an offset must not have.
    private sealed record SetBitLoad(long Bits, int Requests) : ILoad
    {
        private const int Pipeline = 700;
        private const int ReplyBytes = 4;

        // Each run has other offsets, so that nearly every command changes its bit.
        private readonly Random _random = new(1);

        public string Name => "SETBIT";

        public ILoad WithRequests(int requests) => this with { Requests = requests };

        public async Task<LoadResult> RunAsync(Server server)
        {
            var pipelines = Enumerable.Range(0, Requests).Select(_ => Request(_random.NextInt64(Bits))).Chunk(Pipeline)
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
                await stream.ReadExactlyAsync(replies.AsMemory(0, count * ReplyBytes));
                if (replies.Contains((byte)'-'))
                    throw new InvalidOperationException($"SETBIT failed: {Encoding.ASCII.GetString(replies)}");
                latencies.AddRange(Enumerable.Repeat((clock.Elapsed - sent).TotalMilliseconds, count));
            }
            return LoadResult.Of(latencies, clock.Elapsed);
        }

        private string Request(long offset)
        {
            var (key, at) = ($"bits:{Bits}", $"{offset}");
            return $"*4\r\n$6\r\nSETBIT\r\n${key.Length}\r\n{key}\r\n${at.Length}\r\n{at}\r\n$1\r\n1\r\n";
        }
    }
}
