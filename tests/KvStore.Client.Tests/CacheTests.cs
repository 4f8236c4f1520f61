using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace KvStore.Client.Tests;

/// <summary>When an entry expires, and what a read costs.</summary>
public sealed class CacheTests : IAsyncLifetime
{
    private readonly VirtualTime _time = new();
    private readonly FakeNode _node;
    private readonly ServiceProvider _services;
    private string[] _hash = [];
    private List<string>? _queued;
    private long _leftMs;
    private bool _isString;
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
    [InlineData(600, null, "660000")]
    [InlineData(600, 300, "300000")]
    [InlineData(null, 300, "300000")]
    [InlineData(null, null, "")]
    public async Task An_entry_lives_for_the_lesser_of_its_times(int? sliding, int? absolute, string expiry)
    {
        await SetAsync(sliding, absolute);
        string[] expire = expiry.Length > 0 ? [$"PEXPIRE cache:key {expiry}"] : [];
        _node.Received.ShouldBe(["MULTI", "DEL cache:key", string.Join(' ', _hash), .. expire, "EXEC"]);
        _hash.ShouldContain("content");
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
        var error = await Should.ThrowAsync<KvErrorException>(() => Cache.GetStringAsync("key"));
        error.Code.ShouldBe("NOPERM");
        error.Message.ShouldContain("+hmget +get +pttl +multi +exec +del +hset +pexpire");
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

    [Fact]
    public async Task A_string_that_becomes_a_hash_during_a_read_is_read_as_the_hash()
    {
        await SetAsync(sliding: null, absolute: null);
        _isString = true;
        (await Cache.GetStringAsync("key")).ShouldBe("content");
        _node.Received.ShouldContain("GET cache:key");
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
        if (words[0] == "HSET")
            _hash = words;
        if (words[0] is "MULTI" or "EXEC" || _queued is not null)
            return AnswerInTransaction(request);
        _isString &= words[0] != "GET";
        return words[0] switch
        {
            "PEXPIRE" when _refusal is not null => _refusal,
            "HMGET" when !_isString => $"*{words.Length - 2}\r\n{string.Concat(words[2..].Select(FieldOf))}",
            "HMGET" or "GET" => "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n",
            "PTTL" => $":{_leftMs}\r\n",
            _ => ":1\r\n",
        };
    }

    private string AnswerInTransaction(string request)
    {
        var queued = _queued;
        _queued = request == "EXEC" ? null : queued is null ? [] : [.. queued, ":1\r\n"];
        return queued is null ? "+OK\r\n"
            : request == "EXEC" ? $"*{queued.Count}\r\n{string.Concat(queued)}"
            : "+QUEUED\r\n";
    }

    private string FieldOf(string name) =>
        Array.IndexOf(_hash, name) is >= 0 and var at ? $"${_hash[at + 1].Length}\r\n{_hash[at + 1]}\r\n" : "_\r\n";
}
