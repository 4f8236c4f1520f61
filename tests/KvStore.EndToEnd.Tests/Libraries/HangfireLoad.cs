using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Hangfire;
using Hangfire.Redis.StackExchange;
using KvStore.EndToEnd.Tests.Clients;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Hangfire producers and workers on each node, and a record of where each job was enqueued and run.</summary>
internal sealed class HangfireLoad : IAsyncDisposable
{
    // A site is an application instance: one connection, one producer and one Hangfire server.
    private const int SitesPerNode = 3;
    private const int WorkersPerSite = 2;

    private const int MinPoolThreads = 128;

    // Hangfire looks for abandoned jobs once a minute, and needs up to three looks to enqueue one again.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly List<(int Node, ConnectionMultiplexer Connection, RedisStorage Storage)> _sites = [];
    private readonly List<BackgroundJobServer> _servers = [];
    private readonly ConcurrentDictionary<int, (int Node, string Id)> _accepted = new();
    private readonly ConcurrentQueue<(int Number, int Node)> _runs = new();
    private readonly ConcurrentQueue<string> _refusals = new();
    private int _lastNumber;

    // The library goes on renewing a lock that was released during a renewal. Once the connection is closed, its timer
    // throws, which would end the process of all tests.
    static HangfireLoad() => ExceptionHandling.SetUnhandledExceptionHandler(
        static error => error is NullReferenceException { TargetSite.Name: "ExpirationTimerTick" });

    public int Accepted => _accepted.Count;

    /// <summary>The errors of <c>Enqueue</c>. Such a job may run or not, and another takes its place.</summary>
    public IReadOnlyCollection<string> Refusals => _refusals;

    /// <summary>The jobs that <c>Enqueue</c> accepted and that have not run.</summary>
    public IReadOnlyList<int> Lost => [.. _accepted.Keys.Except(_runs.Select(static run => run.Number))];

    public IReadOnlyList<int> Repeated =>
        [.. _runs.CountBy(static run => run.Number).Where(static job => job.Value > 1).Select(static job => job.Key)];

    /// <summary>The number of runs on another node than the one that enqueued the job.</summary>
    public int RunElsewhere =>
        _runs.Count(run => _accepted.TryGetValue(run.Number, out var job) && job.Node != run.Node);

    public static async Task<HangfireLoad> StartAsync(IEnumerable<string> endpoints, Tunnel? tunnel = null)
    {
        // Hangfire renews its locks with blocking calls on pool threads, and StackExchange.Redis needs the pool to
        // complete them. On a busy machine the pool grows too slowly to end that deadlock.
        ThreadPool.GetMinThreads(out var workers, out var completionPorts);
        ThreadPool.SetMinThreads(Math.Max(workers, MinPoolThreads), completionPorts);
        var load = new HangfireLoad();
        foreach (var (node, endpoint) in endpoints.Index().SelectMany(static e => Enumerable.Repeat(e, SitesPerNode)))
        {
            var redis = SharedCluster.Patient(ConfigurationOptions.Parse(endpoint));
            // The default delay grows with the connect timeout, which is long in tests.
            redis.ReconnectRetryPolicy = new LinearRetry(1000);
            redis.Tunnel = tunnel;
            var connection = await ConnectionMultiplexer.ConnectAsync(redis);
            // By default, a worker that misses a notification waits 3 minutes, and an abandoned job 30.
            var storage = new RedisStorage(connection, new RedisStorageOptions
            {
                FetchTimeout = TimeSpan.FromSeconds(1),
                InvisibilityTimeout = TimeSpan.FromMinutes(2),
            });
            var options = new BackgroundJobServerOptions
            {
                ServerName = $"node{node}",
                WorkerCount = WorkersPerSite,
                Activator = new Job(load._runs, node),
            };
            load._sites.Add((node, connection, storage));
            load._servers.Add(new BackgroundJobServer(options, storage));
        }
        return load;
    }

    /// <summary>Enqueues through all nodes at once. A producer whose node is down waits for it to return.</summary>
    public Task EnqueueAsync(int jobs) =>
        Task.WhenAll(_sites.Select((site, i) => ProduceAsync(site.Storage, site.Node, (jobs + i) / _sites.Count)));

    public Task UntilMoreHaveRunAsync(int jobs)
    {
        var goal = _runs.Count + jobs;
        return Eventually.AreTrueAsync(
            () => Task.FromResult(_runs.Count >= goal), () => $"{_runs.Count} of {goal} jobs have run", Patience);
    }

    /// <summary>Waits until no node has a job that is queued, fetched or scheduled for a retry.</summary>
    public Task UntilIdleAsync()
    {
        long[] left = [];
        return Eventually.AreTrueAsync(
            async () =>
            {
                left = await Task.WhenAll(_sites.Select(static site => CountOpenJobsAsync(site.Connection)));
                return left.Sum() == 0;
            },
            () => $"jobs are left: {string.Join(", ", left)}",
            Patience,
            interval: TimeSpan.FromMilliseconds(250));
    }

    public IEnumerable<int> NodesThatRan(int number) =>
        _runs.Where(run => run.Number == number).Select(static run => run.Node);

    /// <summary>Where a job was enqueued and run, and the states that Hangfire recorded for it.</summary>
    public string Describe(int number)
    {
        var runs = $"run on [{string.Join(", ", NodesThatRan(number))}]";
        if (!_accepted.TryGetValue(number, out var job))
            return $"job {number}: refused, {runs}";
        var history = _sites[0].Connection.GetDatabase().ListRange($"{{hangfire}}:job:{job.Id}:history");
        return $"job {number}: enqueued on {job.Node}, {runs}\n  {string.Join("\n  ", history)}";
    }

    public async ValueTask DisposeAsync()
    {
        _servers.ForEach(static server => server.SendStop());
        foreach (var server in _servers)
        {
            await server.WaitForShutdownAsync(CancellationToken.None);
            server.Dispose();
        }
        foreach (var site in _sites)
            await site.Connection.DisposeAsync();
    }

    // A transaction, because a job that moves between two separate reads could be missed by both.
    private static async Task<long> CountOpenJobsAsync(ConnectionMultiplexer connection)
    {
        var reads = connection.GetDatabase().CreateTransaction();
        var counts = Task.WhenAll(
            reads.ListLengthAsync("{hangfire}:queue:default"),
            reads.ListLengthAsync("{hangfire}:queue:default:dequeued"),
            reads.SortedSetLengthAsync("{hangfire}:schedule"));
        await reads.ExecuteAsync();
        return (await counts).Sum();
    }

    private Task ProduceAsync(RedisStorage storage, int node, int jobs)
    {
        var client = new BackgroundJobClient(storage);
        return Eventually.AreTrueAsync(
            () => Task.Factory.StartNew(
                () => TryEnqueue(client, node, ref jobs),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default),
            () => $"node {node} refuses jobs: {_refusals.Last()}",
            Patience,
            interval: TimeSpan.FromSeconds(1));
    }

    private bool TryEnqueue(BackgroundJobClient client, int node, ref int left)
    {
        try
        {
            for (; left > 0; left--)
            {
                var number = Interlocked.Increment(ref _lastNumber);
                _accepted[number] = (node, client.Enqueue<Job>(job => job.Run(number)));
            }
        }
        catch (BackgroundJobClientException error)
        {
            _refusals.Enqueue($"{error.InnerException?.Message}");
        }
        return left == 0;
    }

    /// <summary>Records its runs. As its own activator, it gives each server an instance that knows its node.</summary>
    private sealed class Job(ConcurrentQueue<(int Number, int Node)> runs, int node) : JobActivator
    {
        public override object ActivateJob(Type jobType) => this;

        public void Run(int number) => runs.Enqueue((number, node));
    }
}
