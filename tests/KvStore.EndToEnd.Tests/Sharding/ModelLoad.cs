using System.Collections.Concurrent;
using System.Diagnostics;
using KvStore.Client;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Sharding;

/// <summary>Callers that share one client. Each writes keys of its own, and checks replies against a model.</summary>
internal sealed class ModelLoad : IAsyncDisposable
{
    private const int Callers = 4;
    private const int KeysOfEachKind = 25;
    private const int HistoryLength = 12;

    /// <summary>Enough commands for a caller to use keys of every group.</summary>
    private const int Progress = 40;

    private readonly string _name;
    private readonly Send _send;
    private readonly bool _expectsKills;
    private readonly KeyModel[][] _keys;
    private readonly long[] _successes = new long[Callers];
    private readonly TimeSpan[] _longestWaits = new TimeSpan[Callers];
    private readonly ConcurrentDictionary<string, int> _errors = new(StringComparer.Ordinal);
    private readonly Task[] _callers;
    private volatile bool _isStopping;

    /// <summary>Starts the callers.</summary>
    /// <param name="name">The prefix of the keys.</param>
    /// <param name="send">The client.</param>
    /// <param name="expectsKills">Allows the errors of a failed node, and leaves out the queues.</param>
    public ModelLoad(string name, Send send, bool expectsKills = false)
    {
        (_name, _send, _expectsKills) = (name, send, expectsKills);
        _keys = [.. Enumerable.Range(0, Callers).Select(caller => CreateKeys($"{name}:{caller}").ToArray())];
        _callers = [.. Enumerable.Range(0, Callers).Select(CallAsync)];
    }

    /// <summary>The number of keys that exist. Valid after <see cref="FinishAsync"/>.</summary>
    public int KeyCount => _keys.Sum(static keys => keys.Count(static key => key.Exists));

    public static Send Through(KvClient client) => async command =>
    {
        var reply = await client.ExecuteAsync([.. command.Select(static word => (KvValue)word)]);
        if (reply.Kind == ReplyKind.Array)
            return string.Join(',', reply.Items);
        return reply.Kind == ReplyKind.Null ? null : reply.ToString();
    };

    public static Send Through(IDatabase client) => async command =>
    {
        var reply = await client.ExecuteAsync(command[0], [.. command[1..]]);
        return reply.Length >= 0 ? string.Join(',', (string[])reply!) : (string?)reply;
    };

    /// <summary>Waits until every caller has succeeded many more times, and throws if one has failed.</summary>
    public async Task UntilProgressAsync()
    {
        var goals = Array.ConvertAll(_successes, static count => count + Progress);
        await Eventually.AreTrueAsync(
            () => Task.FromResult(
                Array.Exists(_callers, static caller => caller.IsCompleted)
                || _successes.Zip(goals).All(static caller => caller.First >= caller.Second)),
            () => $"the load stands still: {this}");
        await Task.WhenAll(_callers.Where(static caller => caller.IsCompleted));
    }

    /// <summary>Stops the callers, and checks every key.</summary>
    public async Task FinishAsync()
    {
        await UntilProgressAsync();
        _isStopping = true;
        await Task.WhenAll(_callers);
        await CheckAsync(_send);
    }

    /// <summary>Checks every key through a client. The callers must have stopped.</summary>
    public Task CheckAsync(Send send) => Task.WhenAll(_keys.Select(async keys =>
    {
        foreach (var key in keys)
            await RunAsync(key, key.CheckAsync, send);
    }));

    public override string ToString() =>
        $"{_name}: {_successes.Sum()} commands, longest wait {_longestWaits.Max().TotalSeconds:F2} s, "
        + $"{_errors.Values.Sum()} errors{string.Concat(_errors.Select(static e => $"\n  {e.Value} x {e.Key}"))}";

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await Task.WhenAll(_callers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static bool HasUnknownOutcome(Exception? error) =>
        error is KvReplyLostException or KvErrorException { Code: "TIMEOUT" };

    private static bool WasNotExecuted(Exception? error) =>
        error is KvConnectionException
            or KvErrorException { Code: "NOQUORUM" or "NOLEADER" or "CLUSTERDOWN" or "TRYAGAIN" };

    private static async Task RunAsync(KeyModel key, Func<Send, Task> step, Send send)
    {
        try
        {
            await step(async command =>
            {
                while (key.History.Count > HistoryLength)
                    key.History.Dequeue();
                key.History.Enqueue($"\n{DateTime.UtcNow:HH:mm:ss.fff} {string.Join(' ', command)}");
                var reply = await send(command);
                key.History.Enqueue($" -> {reply ?? "nil"}");
                return reply;
            });
        }
        catch (Exception error)
        {
            key.History.Enqueue($" -> {error.Message}");
            throw new InvalidOperationException($"{key.Key} failed:{string.Concat(key.History)}", error);
        }
    }

    private IEnumerable<KeyModel> CreateKeys(string prefix)
    {
        for (var i = 0; i < KeysOfEachKind; i++)
        {
            yield return new RegisterModel($"{prefix}:string:{i}");
            yield return new RegisterModel($"{prefix}:hash:{i}", "field");
            yield return new CounterModel($"{prefix}:counter:{i}");
            if (!_expectsKills)
                yield return new QueueModel($"{prefix}:queue:{i}");
        }
    }

    private async Task CallAsync(int caller)
    {
        var (keys, random) = (_keys[caller], new Random(TestSeed.Value + caller));
        while (!_isStopping)
        {
            var key = keys[random.Next(keys.Length)];
            // The first read finds what a move has lost since the last visit, and the second a stale replica.
            if (await TryAsync(caller, key, isWrite: false, key.CheckAsync)
                && await TryAsync(caller, key, isWrite: true, send => key.WriteAsync(send, random)))
                await TryAsync(caller, key, isWrite: false, key.CheckAsync);
        }
    }

    private async Task<bool> TryAsync(int caller, KeyModel key, bool isWrite, Func<Send, Task> step)
    {
        var wait = Stopwatch.StartNew();
        try
        {
            await RunAsync(key, step, _send);
            Interlocked.Increment(ref _successes[caller]);
            return true;
        }
        catch (InvalidOperationException failure)
            when (_expectsKills && failure.InnerException is { } error
                && (HasUnknownOutcome(error) || WasNotExecuted(error)))
        {
            _errors.AddOrUpdate(error.Message, 1, static (_, count) => count + 1);
            if (isWrite && HasUnknownOutcome(error))
                key.OnUnknownOutcome();
            return false;
        }
        finally
        {
            if (wait.Elapsed > _longestWaits[caller])
                _longestWaits[caller] = wait.Elapsed;
        }
    }
}
