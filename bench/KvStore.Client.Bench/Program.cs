// KvStore.Client beside StackExchange.Redis, in turns on one node, so that both meet the same noise.
// With "sessions", its peer is a KvClient that resumes none.
//   dotnet run -c Release --project bench/KvStore.Client.Bench -- [HOST:PORT] [ROUNDS] [sessions]
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using KvStore.Client;
using StackExchange.Redis;

var endpoint = args.Length > 0 ? args[0] : "127.0.0.1:6100";
var rounds = args.Length > 1 ? int.Parse(args[1], CultureInfo.InvariantCulture) : 5;
var slice = TimeSpan.FromSeconds(0.5);
var value = new byte[64];
var waits = new ConcurrentBag<TimeSpan>();

await using var store = new KvClient(endpoint);
await using var connection = await ConnectionMultiplexer.ConnectAsync(endpoint);
var redis = connection.GetDatabase();
await using var plain = args is [_, _, "sessions"] ? new KvClient($"{endpoint},resumesSessions=false") : null;
(string Name, int Callers, int AtOnce)[] loads =
[
    ("1 caller", 1, 1),
    ("50 callers", 50, 1),
    ("1 caller, 1,000 at once", 1, 1000),
];
(string Name, Func<Task> Theirs, Func<Task> Ours)[] commands =
[
    ("SET", () => plain?.SetAsync("bench", value) ?? redis.StringSetAsync("bench", value),
        () => store.SetAsync("bench", value)),
    ("GET", () => (Task?)plain?.GetAsync("bench") ?? redis.StringGetAsync("bench"), () => store.GetAsync("bench")),
];
var peer = plain is null ? "StackExchange.Redis" : "without sessions";
Console.WriteLine($"commands a second, medians       {peer,21}   KvStore.Client");
Console.WriteLine("(p50 and p99 of a call in µs)");
foreach (var (load, callers, atOnce) in loads)
{
    foreach (var (name, theirs, ours) in commands)
    {
        List<double> theirRates = [];
        List<double> ourRates = [];
        List<TimeSpan> theirWaits = [];
        List<TimeSpan> ourWaits = [];
        // The first round warms up.
        for (var round = 0; round <= rounds; round++)
        {
            theirRates.Add(await MeasureAsync(theirs, callers, atOnce));
            Take(theirWaits);
            ourRates.Add(await MeasureAsync(ours, callers, atOnce));
            Take(ourWaits);
        }
        var (a, b) = (Median(theirRates.Skip(1)), Median(ourRates.Skip(1)));
        Console.WriteLine($"{name + ", " + load,-32} {a,21:N0} {b,16:N0}   {b / a:0.00} x");
        Console.WriteLine($"{"",-32} {Percentiles(theirWaits),21} {Percentiles(ourWaits),16}");
    }
}

async Task<double> MeasureAsync(Func<Task> command, int callers, int atOnce)
{
    var clock = Stopwatch.StartNew();
    var counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => CallAsync(command, atOnce, clock)));
    return counts.Sum() / clock.Elapsed.TotalSeconds;
}

async Task<long> CallAsync(Func<Task> command, int atOnce, Stopwatch clock)
{
    var count = 0L;
    var tasks = new Task[atOnce];
    for (; clock.Elapsed < slice; count += atOnce)
    {
        var begun = clock.Elapsed;
        for (var i = 0; i < atOnce; i++)
            tasks[i] = command();
        for (var i = 0; i < atOnce; i++)
            await tasks[i];
        waits.Add(clock.Elapsed - begun);
    }
    return count;
}

void Take(List<TimeSpan> into)
{
    into.AddRange(waits);
    waits.Clear();
}

static string Percentiles(List<TimeSpan> waits)
{
    waits.Sort();
    return string.Create(
        CultureInfo.InvariantCulture,
        $"({waits[waits.Count / 2].TotalMicroseconds:N0}, {waits[waits.Count * 99 / 100].TotalMicroseconds:N0})");
}

static double Median(IEnumerable<double> values) => values.Order().ElementAt(values.Count() / 2);
