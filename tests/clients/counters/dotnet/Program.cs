// StackExchange.Redis increments a key until it is stopped. tests/chaos/harness/counters.py has the rules.
using StackExchange.Redis;

var (route, key) = (args[0], args[1]);
var configuration = string.Join(',', args[2..]) + route switch
{
    "sentinel" => ",serviceName=mymaster",
    "resp2" => ",protocol=resp2",
    _ => "",
};
await using var client = await ConnectionMultiplexer.ConnectAsync(configuration);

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
        result = $"{await client.GetDatabase().StringIncrementAsync(key)}";
    }
    catch (Exception error) when (error is RedisException or RedisTimeoutException)
    {
        result = $"{error.GetType().Name}: {error.Message.ReplaceLineEndings(" ")}";
    }
    var seconds = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() / 1e3;
    Console.WriteLine(FormattableString.Invariant($"{seconds} {result}"));
}
