using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A client that keeps one connection, and writes and reads a new key every few milliseconds.</summary>
internal sealed class SteadyWriter
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly Task<int> _writes;
    private volatile bool _isStopping;

    /// <summary>At a node that may lose its majority, it repeats what is refused or in doubt.</summary>
    public SteadyWriter(RoutedNode node, bool mayBeCutOff = false) => _writes = RunAsync(node, mayBeCutOff);

    /// <summary>Returns how many keys were acknowledged; throws after an error reply or a lost connection.</summary>
    public Task<int> StopAsync()
    {
        _isStopping = true;
        return _writes;
    }

    private static bool IsOfCut(string? reply) =>
        reply?.Split(' ') is ["ERR", "READONLY" or "TIMEOUT" or "NOLEADER" or "LOADING", ..];

    private async Task<int> RunAsync(RoutedNode node, bool mayBeCutOff)
    {
        using var timer = new PeriodicTimer(Interval);
        var (count, isDone) = (0, false);
        while (!isDone)
            (count, isDone) = await WriteAsync(node, mayBeCutOff, count, timer);
        return count;
    }

    // Ends at the first error of a cut, after which the node may close the connection.
    private async Task<(int Count, bool IsDone)> WriteAsync(
        RoutedNode node, bool mayBeCutOff, int count, PeriodicTimer timer)
    {
        await using var stream = await node.ConnectAsync();
        using var reader = new StreamReader(stream);
        do
        {
            await timer.WaitForNextTickAsync();
            var key = $"n{node.Host}:{count}";
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"SET {key} {count}\nGET {key}\n"));
            foreach (var expected in (string[])["OK", $"{count}"])
            {
                var reply = await reader.ReadLineAsync().WaitAsync(ProductProcess.Patience);
                if (mayBeCutOff && IsOfCut(reply))
                    return (count, IsDone: false);
                if (reply != expected)
                    throw new InvalidOperationException($"{key}: '{reply}' instead of '{expected}'\n{node.Output}");
            }
            count++;
        }
        while (!_isStopping);
        return (count, IsDone: true);
    }
}
