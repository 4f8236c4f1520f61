using System.Diagnostics;
using KvStore.Cli.Tests.Import.Redis;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>Runs redis-benchmark and a job queue until disposed. A lost or repeated write leaves a trace.</summary>
internal sealed class BusySource : IAsyncDisposable
{
    private const string Complete = """
        local job = redis.call('RPOP', KEYS[1])
        redis.call('ZADD', KEYS[2], redis.call('INCR', KEYS[3]), job)
        """;

    // Beyond this the load waits, so that the test does not depend on the machine's speed.
    private const int MaxLagBytes = 1 << 20;

    private readonly Task _running;
    private volatile bool _isAhead;
    private volatile bool _isStopped;
    private volatile int _jobs;

    public BusySource(RealServer server, bool hasFieldDeadlines, Func<Task<long?>> appliedOffset) =>
        _running = Task.WhenAll(BenchmarkAsync(server), WorkAsync(server, hasFieldDeadlines, appliedOffset));

    public int Jobs => _jobs;

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        await _running;
    }

    private async Task BenchmarkAsync(RealServer server)
    {
        var load = "-q -c 2 -n 200 -r 2000 -t set,incr,lpush,rpush,lpop,sadd,hset,spop,zadd,mset".Split(' ');
        string[] arguments = ["-h", "127.0.0.1", "-p", $"{server.Port}", "-a", RealServer.Password, .. load];
        // The pace lets the target keep up on a small machine.
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        do
        {
            if (_isAhead)
                continue;
            using var run = Process.Start(new ProcessStartInfo("redis-benchmark", arguments)
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
            })!;
            var report = await run.StandardOutput.ReadToEndAsync();
            await run.WaitForExitAsync();
            run.ExitCode.ShouldBe(0, report);
        }
        while (await pace.WaitForNextTickAsync() && !_isStopped);
    }

    private async Task WorkAsync(RealServer server, bool hasFieldDeadlines, Func<Task<long?>> appliedOffset)
    {
        using var redis = await server.ConnectAsync();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        await redis.SayAsync("SELECT 3");
        await redis.SayAsync("XGROUP CREATE events workers $ MKSTREAM");
        for (var job = 0; await pace.WaitForNextTickAsync() && !_isStopped; _jobs = ++job)
        {
            if (await appliedOffset() is { } applied)
                _isAhead = (await redis.SayAsync("ROLE")).Items[1].Integer - applied > MaxLagBytes;
            // A few jobs go on, so the source is never idle.
            if (_isAhead && job % 10 != 0)
                continue;
            string[] fields = [$"HEXPIRE job:{job} 3000 FIELDS 1 state", $"HGETEX job:{job} EX 2000 FIELDS 1 tries",
                $"HSETEX leases EX 3000 FIELDS 1 {job} worker"];
            string[] steps =
            [
                "MULTI", $"HSET job:{job} state queued", $"LPUSH {{q}}:waiting {job}", "EXEC",
                "BLMOVE {q}:waiting {q}:active RIGHT LEFT 1", $"HINCRBY job:{job} tries 1", $"EXPIRE job:{job} 3600 NX",
                // The first deadline passes before the target gets it.
                $"SET session:{job} 1 PX 3", $"INCR session:{job}", $"GETEX session:{job} EX 3600",
                $"SETEX result:{job} 3600 done", $"XADD events MAXLEN ~ 150 LIMIT 100 {job}-1 job {job}",
                $"XREADGROUP GROUP workers w{job % 3} STREAMS events >", $"XACK events workers {job / 2}-1",
                .. hasFieldDeadlines ? fields : [],
            ];
            await Task.WhenAll(steps.Select(redis.SayAsync));
            await redis.ExecuteAsync(["EVAL", Complete, 3, "{q}:active", "{q}:done", "{q}:count"]);
            var dump = await redis.SayAsync($"DUMP job:{job}");
            await redis.ExecuteAsync(["RESTORE", $"archive:{job % 10}", 3_600_000, dump.Value, "REPLACE"]);
        }
    }
}
