using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A client that keeps one connection, and writes and reads a new key every few milliseconds.</summary>
internal sealed class SteadyWriter
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly Task<int> _writes;
    private volatile bool _isStopping;

    public SteadyWriter(RoutedNode node) => _writes = RunAsync(node);

    /// <summary>Returns how many keys were acknowledged; throws after an error reply or a lost connection.</summary>
    public Task<int> StopAsync()
    {
        _isStopping = true;
        return _writes;
    }

    private async Task<int> RunAsync(RoutedNode node)
    {
        await using var stream = await node.ConnectAsync();
        using var reader = new StreamReader(stream);
        using var timer = new PeriodicTimer(Interval);
        var count = 0;
        for (; !_isStopping && await timer.WaitForNextTickAsync(); count++)
        {
            var key = $"n{node.Host}:{count}";
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"SET {key} {count}\nGET {key}\n"));
            foreach (var expected in (string[])["OK", $"{count}"])
            {
                var reply = await reader.ReadLineAsync().WaitAsync(ProductProcess.Patience);
                if (reply != expected)
                    throw new InvalidOperationException($"{key}: '{reply}' instead of '{expected}'\n{node.Output}");
            }
        }
        return count;
    }
}
