using KvStore.Bench.Scaling;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Counting;

/// <summary>One batch of commands on otherwise idle nodes, so that no timing decides how work is batched.</summary>
/// <param name="Row">Its name in the table.</param>
/// <param name="Client">Sends it.</param>
/// <param name="Command">The text of a <see cref="Template"/>.</param>
/// <param name="Commands">The size of the batch.</param>
/// <param name="ValueBytes">The size of the template's values.</param>
internal sealed record Exchange(string Row, Connection Client, string Command, int Commands, int ValueBytes = 64)
{
    // Longer than a node holds back a batch of mutations, and much shorter than its tick.
    private static readonly TimeSpan QuietTime = TimeSpan.FromMilliseconds(4);

    private readonly byte[] _requests =
    [
        .. Enumerable.Range(0, Commands)
            .SelectMany(i => new Template(Command, ValueBytes).Encode(i, 1, default).Bytes.ToArray()),
    ];

    public void Run()
    {
        if (Client.Call((_requests, Commands)) is { } error)
            throw new InvalidOperationException($"{Row} failed: {error}");
    }

    /// <summary>
    /// Returns the work for one command, including what follows its reply. It is the lower quartile of the samples,
    /// because timers and heartbeats add to some of them.
    /// </summary>
    public double Count(ICounter counter, CommandThread[] threads, int samples)
    {
        var counts = new long[samples];
        var before = ReadWhenQuiet(counter, threads);
        for (var i = 0; i < samples; i++)
        {
            Run();
            counts[i] = ReadWhenQuiet(counter, threads) - before;
            before += counts[i];
        }
        Array.Sort(counts);
        return (double)counts[samples / 4] / Commands;
    }

    private long ReadWhenQuiet(ICounter counter, CommandThread[] threads)
    {
        var total = counter.Read();
        for (var waited = TimeSpan.Zero; waited < Launcher.Patience; waited += QuietTime)
        {
            Thread.Sleep(QuietTime);
            var (isRunning, previous) = (threads.Any(static thread => thread.IsRunning), total);
            total = counter.Read();
            if (!isRunning && total == previous)
                return total;
        }
        throw new TimeoutException($"The nodes did not become idle for {Row}.");
    }
}
