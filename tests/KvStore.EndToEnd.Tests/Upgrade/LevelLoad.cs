using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>
/// One client for each node and consistency level. None retries, so every error shows. In each round a client writes a
/// new key, reads it back, and increments the counter of its level. Now and then it copies and trims large keys.
/// </summary>
internal sealed class LevelLoad
{
    /// <summary>Each client goes on for this long after the step, so that it also uses the changed cluster.</summary>
    private const int RoundsAfter = 50;

    private const int RoundsPerBulk = 40;

    private static readonly string Numbers = string.Join(' ', Enumerable.Range(0, 600));

    private readonly ConcurrentDictionary<string, long> _counters = new(StringComparer.Ordinal);
    private long _keys;

    /// <summary>Runs the clients during a step.</summary>
    public Task DuringAsync(IEnumerable<NodeUnderTest> nodes, string[] levels, Func<Task> step)
    {
        var clients = nodes
            .SelectMany(_ => levels, static (node, level) => (node, level, begun: new TaskCompletionSource()))
            .ToList();
        var stepping = StepAsync();
        return Task.WhenAll([.. clients.Select(c => RunAsync(c.node, c.level, c.begun, stepping)), stepping]);

        async Task StepAsync()
        {
            await Task.WhenAll(clients.Select(static c => c.begun.Task)).WaitAsync(ProductProcess.Patience);
            await step();
        }
    }

    /// <summary>Checks that every node has every key and increment.</summary>
    public async Task ShouldBeStoredAsync(ClusterUnderTest cluster)
    {
        await cluster.WaitUntilIdenticalAsync(_keys + _counters.Count);
        foreach (var (counter, count) in _counters)
            (await cluster.Nodes[0].AskAsync($"GET {counter}")).ShouldBe($"{count}", counter);
    }

    // They leave three keys.
    private (string Command, string Reply)[] BulkCommands(string key)
    {
        Interlocked.Add(ref _keys, 3);
        return
        [
            ($"RPUSH {key}:l {Numbers}", "600"),
            ($"COPY {key}:l {key}:z", "1"),
            ($"LTRIM {key}:l 0 9", "OK"),
            ($"ZADD {key}:new {Numbers}", "300"),
            ($"RENAME {key}:new {key}:z", "OK"),
            ($"ZREMRANGEBYSCORE {key}:z 20 +inf", "290"),
            ($"JSON.SET {key}:j $ [{string.Join(',', Enumerable.Range(0, 5_000))}]", "OK"),
            ($"JSON.ARRAPPEND {key}:j . 1", "5001"),
        ];
    }

    private async Task RunAsync(NodeUnderTest node, string level, TaskCompletionSource begun, Task step)
    {
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync("127.0.0.1", node.GatewayPort);
        using var reader = new StreamReader(client.GetStream());
        await AskAsync($"CONSISTENCY {level}", static reply => reply == "OK");
        // At level one, increments on different nodes overwrite each other.
        var counter = level == "one" ? $"count:{node.Name}" : $"count:{level}";
        for (var (round, left) = (1, RoundsAfter); left > 0; round++, left -= step.IsCompleted ? 1 : 0)
        {
            var key = $"{level}:{Interlocked.Increment(ref _keys)}";
            await AskAsync($"SET {key} {key}", static reply => reply == "OK");
            await AskAsync($"GET {key}", reply => reply == key);
            await AskAsync($"INCR {counter}", static reply => long.TryParse(reply, out _));
            _counters.AddOrUpdate(counter, 1, static (_, count) => count + 1);
            begun.TrySetResult();
            foreach (var (command, expected) in round % RoundsPerBulk == 0 ? BulkCommands(key) : [])
                await AskAsync(command, reply => reply == expected);
        }

        async Task AskAsync(string command, Func<string?, bool> isRight)
        {
            await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(command + "\n"));
            var reply = await reader.ReadLineAsync().WaitAsync(ProductProcess.Patience);
            if (!isRight(reply))
                Assert.Fail($"{node.Name} answered {command} at {level} with '{reply}':\n{node.Output}");
        }
    }
}
