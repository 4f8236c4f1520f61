namespace KvStore.Hosting.Tests.Leases;

/// <summary>The holder of a lock may be the only one who can free a full store.</summary>
public sealed class FullStoreLockTests(FullStoreLockTests.Store store) : IClassFixture<FullStoreLockTests.Store>
{
    private static readonly TimeSpan Duration = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly KvTestCluster _cluster = store.Cluster;
    private readonly string _key = Guid.NewGuid().ToString();

    [Theory]
    [InlineData(true, "one")]
    [InlineData(false, "one")]
    [InlineData(false, "leader")]
    [InlineData(false, "quorum")]
    [InlineData(false, "all")]
    [InlineData(false, "linearizable")]
    public async Task A_renewing_lock_is_acquired_renewed_and_released(bool isAtLeader, string level)
    {
        var options = KvClientOptions.Parse($"{await NodeAsync(isAtLeader)},consistency={level}");
        options.Time = new EarlyRenewals();
        await using var kv = new KvClient(options);
        await using var full = await FullStore.FillAsync(_cluster.Client);

        var held = await kv.AcquireLockAsync(_key, Duration);
        var first = await ReadAsync();
        using var patience = new CancellationTokenSource(Patience);
        while (await ReadAsync() == first)
            patience.Token.ThrowIfCancellationRequested();
        held.IsHeld.ShouldBeTrue();
        await held.DisposeAsync();

        (await ReadAsync()).ShouldBeNull();
        await using var next = await kv.AcquireLockAsync(_key, Duration);
        next.FencingToken.ShouldBeGreaterThan(held.FencingToken);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task LOCK_acquires_and_renews(bool isAtLeader)
    {
        await using var kv = new KvClient($"{await NodeAsync(isAtLeader)},consistency=linearizable");
        await using var full = await FullStore.FillAsync(_cluster.Client);

        var token = (await kv.LockAsync(_key, Duration)).ShouldNotBeNull();

        (await kv.LockAsync(_key, Duration, token)).ShouldBe(token);
        (await kv.UnlockAsync(_key, token)).ShouldBeTrue();
    }

    [Fact]
    public async Task Far_above_the_limit_LOCK_only_renews()
    {
        await using var kv = new KvClient($"{await NodeAsync(true)},consistency=linearizable");
        var token = (await kv.LockAsync(_key, Duration)).ShouldNotBeNull();
        KvValue[] large = ["large-1", "large-2", "large-3"];
        await Task.WhenAll(large.Select(key => kv.SetAsync(key, new string('v', 6_000_000))));
        await using var full = await FullStore.FillAsync(_cluster.Client);

        var refusal = await Should.ThrowAsync<KvErrorException>(kv.LockAsync("another", Duration));
        var renewed = await kv.LockAsync(_key, Duration, token);
        await kv.ExecuteAsync(["DEL", .. large]);

        (refusal.Code, renewed).ShouldBe(("OOM", token));
    }

    [Fact]
    public async Task A_user_without_scripts_has_locks_until_the_store_is_full_and_then_learns_why_not()
    {
        var leader = await _cluster.GetLeaderAsync();
        await leader.Client.ExecuteAsync("ACL", "SETUSER", "plain", "on", ">pw", "~*", "+@all", "-@scripting");
        await using var kv = new KvClient($"{leader.ConnectionString},user=plain,password=pw");
        await (await kv.AcquireLockAsync(_key, Duration)).DisposeAsync();
        await using var full = await FullStore.FillAsync(_cluster.Client);

        var error = await Should.ThrowAsync<KvErrorException>(kv.AcquireLockAsync(_key, Duration));

        error.Code.ShouldBe("OOM");
        error.Message.ShouldContain("EVAL");
    }

    private async Task<string> NodeAsync(bool isLeader)
    {
        var leader = await _cluster.GetLeaderAsync();
        return _cluster.Nodes.First(node => (node == leader) == isLeader).ConnectionString;
    }

    private async Task<string?> ReadAsync() => (string?)await _cluster.Client.GetAsync(_key);

    /// <summary>The real clock, except that the wait for a renewal is short.</summary>
    private sealed class EarlyRenewals : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var isRenewal = dueTime > Duration / 10 && dueTime <= Duration / 5;
            return base.CreateTimer(callback, state, isRenewal ? TimeSpan.FromMilliseconds(20) : dueTime, period);
        }
    }

    public sealed class Store : IAsyncLifetime
    {
        public KvTestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await KvTestCluster.StartAsync(3);

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
