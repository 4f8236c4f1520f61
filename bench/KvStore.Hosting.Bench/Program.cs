using System.Diagnostics;
using KvStore.Client;
using KvStore.Hosting;
using KvStore.Testing;

// One caller's GET in the process and over loopback, in turns. Then the starts of test clusters, and what they leave.
// The argument is the number of starts.
const int Turns = 7;
await CompareReadsAsync();
await StartClustersAsync(args is [var count] ? int.Parse(count) : 100);

static async Task CompareReadsAsync()
{
    await using var node = await KvNode.StartAsync(new() { InMemory = true });
    await using var loopback = new KvClient(node.Gateway.ToString());
    await node.Client.SetAsync("key", new byte[64]);
    List<(double Inside, double Outside)> rates = [];
    for (var turn = 0; turn < Turns; turn++)
        rates.Add((await ReadsPerSecondAsync(node.Client), await ReadsPerSecondAsync(loopback)));
    var (inside, outside) = rates.OrderBy(static rate => rate.Inside / rate.Outside).ElementAt(Turns / 2);
    Console.WriteLine($"GET: {inside:N0}/s in process, {outside:N0}/s over loopback, {inside / outside:F1} x");
}

static async Task<double> ReadsPerSecondAsync(KvClient client)
{
    var (reads, watch) = (0, Stopwatch.StartNew());
    for (; watch.Elapsed.TotalSeconds < 1; reads++)
        await client.GetAsync("key");
    return reads / watch.Elapsed.TotalSeconds;
}

static async Task StartClustersAsync(int count)
{
    List<double> seconds = [];
    for (var i = 1; i <= count; i++)
    {
        seconds.Add(await UseClusterAsync());
        if (i % Math.Max(count / 5, 1) != 0)
            continue;
        GC.Collect();
        GC.WaitForPendingFinalizers();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        var heap = GC.GetGCMemoryInfo();
        using var process = Process.GetCurrentProcess();
        Console.WriteLine(
            $"after {i} clusters: heap {(heap.HeapSizeBytes - heap.FragmentedBytes) >> 20} MB, resident "
                + $"{process.WorkingSet64 >> 20} MB, {process.Threads.Count} threads, {process.HandleCount} handles");
    }
    seconds.Sort();
    Console.WriteLine($"start of three nodes: median {seconds[count / 2]:F2} s, slowest {seconds[^1]:F2} s");
}

// Each node gets 4 MB of native data and a Lua state, so that a leak of either shows.
static async Task<double> UseClusterAsync()
{
    var watch = Stopwatch.StartNew();
    await using var cluster = await KvTestCluster.StartAsync(3);
    watch.Stop();
    await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => cluster.Client.SetAsync(i, new byte[4000])));
    foreach (var node in cluster.Nodes)
        await node.Client.ExecuteAsync("EVAL_RO", "return 1", 0);
    await cluster.WaitForConvergenceAsync();
    return watch.Elapsed.TotalSeconds;
}
