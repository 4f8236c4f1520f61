// A .NET client increments a key until it is stopped. tests/chaos/harness/counters.py has the rules.
using KvStore.Client;
using StackExchange.Redis;

var (route, key) = (args[0], args[1]);
var configuration = string.Join(',', args[2..]) + route switch
{
    "sentinel" => ",serviceName=mymaster",
    "resp2" => ",protocol=resp2",
    _ => "",
};
await using var own = route == "kvclient" ? new KvClient(configuration) : null;
await using var client = own is null ? await ConnectionMultiplexer.ConnectAsync(configuration) : null;

// The calls overlap, as those of a web server do.
for (var i = 0; i < 100_000; i++)
{
    _ = IncrementAsync();
    await Task.Delay(20);
}

async Task IncrementAsync()
{
    string result;
    try
    {
        result = $"{await (own?.IncrementAsync(key) ?? client!.GetDatabase().StringIncrementAsync(key))}";
    }
    catch (Exception error) when (error is RedisException or RedisTimeoutException or KvException)
    {
        result = $"{error.GetType().Name}: {error.Message.ReplaceLineEndings(" ")}";
    }
    var seconds = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() / 1e3;
    Console.WriteLine(FormattableString.Invariant($"{seconds} {result}"));
}
