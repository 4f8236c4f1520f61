using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Client.Tests;

/// <summary>When an entry expires, and what a read costs.</summary>
public sealed class CacheTests : IAsyncLifetime
{
    private readonly VirtualTime _time = new();
    private readonly FakeNode _node;
    private readonly ServiceProvider _services;
    private string _value = "";
    private long _leftMs;
    private string? _refusal;

    public CacheTests()
    {
        _node = new FakeNode(Answer);
        _services = ServicesAt(level: null);
    }

    private IDistributedCache Cache => _services.GetRequiredService<IDistributedCache>();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _services.DisposeAsync();
        _node.Dispose();
    }

    [Theory]
    [InlineData(600, null, "PX 660000")]
    [InlineData(600, 300, "PX 300000")]
    [InlineData(null, 300, "PX 300000")]
    [InlineData(null, null, "")]
    public async Task An_entry_lives_for_the_lesser_of_its_times(int? sliding, int? absolute, string expiry)
    {
        await SetAsync(sliding, absolute);
        var command = _node.Received.Single();
        command.ShouldStartWith("SET cache:key ");
        command.ShouldEndWith("content" + (expiry.Length > 0 ? " " + expiry : ""));
    }

    [Fact]
    public async Task A_read_renews_a_sliding_time_only_when_a_tenth_has_passed()
    {
        await SetAsync(sliding: 600, absolute: 900);
        _leftMs = 601_000;
        (await Cache.GetStringAsync("key")).ShouldBe("content");
        _node.Received[^1].ShouldBe("PTTL cache:key");
        _leftMs = 599_000;
        (await Cache.GetStringAsync("key")).ShouldBe("content");
        _node.Received[^1].ShouldBe("PEXPIRE cache:key 660000 GT");
    }

    [Fact]
    public async Task An_absolute_end_is_not_put_off()
    {
        await SetAsync(sliding: 600, absolute: 300);
        _leftMs = 300_000;
        (await Cache.GetStringAsync("key")).ShouldBe("content");
        _node.Received[^1].ShouldBe("PTTL cache:key");
    }

    [Theory]
    [InlineData(KvConsistency.One)]
    [InlineData(KvConsistency.Quorum)]
    [InlineData(KvConsistency.All)]
    public async Task The_cache_writes_with_one_command_at_the_level_of_its_client(KvConsistency level)
    {
        await using var services = ServicesAt(level);
        await services.GetRequiredService<IDistributedCache>().RemoveAsync("key");
        _node.Received.Where(static request => request != "PING").ShouldBe([$"CONSISTENCY {level}", "DEL cache:key"]);
    }

    [Fact]
    public async Task An_entry_that_can_not_be_renewed_is_read_nevertheless()
    {
        await SetAsync(sliding: 600, absolute: null);
        _leftMs = 1;
        _refusal = "-MISCONF the disk is full\r\n";
        (await Cache.GetStringAsync("key")).ShouldBe("content");
    }

    [Fact]
    public async Task A_read_that_may_not_renew_its_entry_throws_and_writes_nothing()
    {
        await SetAsync(sliding: 600, absolute: null);
        (_leftMs, _refusal) = (1, "-NOPERM this user has no permissions to run the 'pexpire' command\r\n");
        (await Should.ThrowAsync<KvErrorException>(() => Cache.GetStringAsync("key"))).Code.ShouldBe("NOPERM");
        _node.Received[^1].ShouldBe("PEXPIRE cache:key 660000 GT");
    }

    [Fact]
    public async Task An_entry_is_not_read_after_its_absolute_end_even_if_the_store_still_has_it()
    {
        await SetAsync(sliding: null, absolute: 1);
        _leftMs = 600_000;
        // A short step, because the connection's timeouts run on this clock too.
        _time.Advance(TimeSpan.FromSeconds(1));
        (await Cache.GetStringAsync("key")).ShouldBeNull();
    }

    private ServiceProvider ServicesAt(KvConsistency? level) => new ServiceCollection()
        .AddKvStoreClient($"{_node.Endpoint}", options => (options.Time, options.Consistency) = (_time, level))
        .AddKvStoreCache()
        .BuildServiceProvider();

    private Task SetAsync(int? sliding, int? absolute)
    {
        var options = new DistributedCacheEntryOptions
        {
            SlidingExpiration = sliding is { } s ? TimeSpan.FromSeconds(s) : null,
            AbsoluteExpirationRelativeToNow = absolute is { } a ? TimeSpan.FromSeconds(a) : null,
        };
        return Cache.SetStringAsync("key", "content", options);
    }

    private string Answer(string request)
    {
        var words = request.Split(' ');
        if (words[0] == "SET")
            _value = request["SET cache:key ".Length..].Split(" PX ")[0];
        return words[0] switch
        {
            "PEXPIRE" when _refusal is not null => _refusal,
            "SET" => "+OK\r\n",
            "GET" => $"${_value.Length}\r\n{_value}\r\n",
            "PTTL" => $":{_leftMs}\r\n",
            _ => ":1\r\n",
        };
    }
}
