using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A client that keeps one connection, and writes and reads a new key every few milliseconds.</summary>
internal sealed class SteadyWriter
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private readonly Task<int> _writes;
    private volatile bool _isStopping;

    /// <summary>Starts to write. At a node that may lose its majority, it repeats what is refused or in doubt.</summary>
    public SteadyWriter(RoutedNode node, bool mayBeCutOff = false) => _writes = RunAsync(node, mayBeCutOff);

    /// <summary>Returns how many keys were acknowledged; throws after an error reply or a lost connection.</summary>
    public Task<int> StopAsync()
    {
        _isStopping = true;
        return _writes;
    }

    private static bool IsOfCut(string? reply) => reply?.Split(' ') is ["ERR", "READONLY" or "TIMEOUT" or "LOADING", ..];

    private async Task<int> RunAsync(RoutedNode node, bool mayBeCutOff)
    {
        await using var stream = await node.ConnectAsync();
        using var reader = new StreamReader(stream);
        using var timer = new PeriodicTimer(Interval);
        var (count, isInDoubt) = (0, false);
        while ((!_isStopping || isInDoubt) && await timer.WaitForNextTickAsync())
        {
            isInDoubt = false;
            var key = $"n{node.Host}:{count}";
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"SET {key} {count}\nGET {key}\n"));
            foreach (var expected in (string[])["OK", $"{count}"])
            {
                var reply = await reader.ReadLineAsync().WaitAsync(ProductProcess.Patience);
                isInDoubt |= mayBeCutOff && IsOfCut(reply);
                if (reply != expected && !isInDoubt)
                    throw new InvalidOperationException($"{key}: '{reply}' instead of '{expected}'\n{node.Output}");
            }
            count += isInDoubt ? 0 : 1;
        }
        return count;
    }
}
