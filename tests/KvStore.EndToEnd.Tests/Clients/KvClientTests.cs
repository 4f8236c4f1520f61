using System.Globalization;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>The store's own client, on the nodes of one cluster.</summary>
[Collection(nameof(DefaultCluster))]
public sealed partial class KvClientTests : IAsyncLifetime
{
    private readonly DefaultCluster _cluster;

    private static readonly KvScript Add = new("return redis.call('INCRBY', KEYS[1], ARGV[1])");

    private readonly KvClient _one;
    private readonly KvClient _two;

    public KvClientTests(DefaultCluster cluster)
    {
        _cluster = cluster;
        _one = new KvClient(cluster.Endpoints[0]);
        _two = new KvClient(cluster.Endpoints[1]);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    private KvClient Strict(int node)
    {
        var options = KvClientOptions.Parse(_cluster.Endpoints[node]);
        options.Consistency = KvConsistency.Linearizable;
        return new KvClient(options);
    }

    [Fact]
    public async Task Strings_expire_and_are_set_where_they_are_absent()
    {
        (await _one.SetAsync("own:string", "value", TimeSpan.FromMinutes(1), SetWhen.Absent)).ShouldBeTrue();
        (await _one.SetAsync("own:string", "other", when: SetWhen.Absent)).ShouldBeFalse();
        (await _one.GetTimeToLiveAsync("own:string")).ShouldNotBeNull()
            .ShouldBeInRange(TimeSpan.FromSeconds(50), TimeSpan.FromMinutes(1));
        await Eventually.AreTrueAsync(
            async () => await _two.GetAsync("own:string") == "value", static () => "the other node did not learn of it");
        await _one.SetAsync(new Dictionary<KvValue, KvValue> { ["a"] = 1, ["b"] = 2.5 });
        (await _one.GetAsync(["a", "b", "none"])).ShouldBe([1, 2.5, default]);
        (await _one.IncrementAsync("a", 41)).ShouldBe(42);
        (await _one.PersistAsync("own:string")).ShouldBeTrue();
        (await _one.GetTimeToLiveAsync("own:string")).ShouldBeNull();
        (await _one.DeleteAsync(["a", "b", "none"])).ShouldBe(2);
        (await _one.ExistsAsync("a")).ShouldBeFalse();
    }

    [Fact]
    public async Task Hashes_scripts_and_any_other_command()
    {
        (await _one.HashSetAsync("own:hash", new() { ["name"] = "john", ["age"] = 25 })).ShouldBe(2);
        (await _one.HashIncrementAsync("own:hash", "age")).ShouldBe(26);
        var all = await _one.HashGetAllAsync("own:hash");
        ((string?)all["name"]).ShouldBe("john");
        (await _one.EvaluateAsync(Add, ["own:scripted"], [40])).Integer.ShouldBe(40);
        (await _one.EvaluateAsync(Add, ["own:scripted"], [2])).Integer.ShouldBe(42);
        (await _one.ExecuteAsync("STRLEN", "own:scripted")).Integer.ShouldBe(2);
    }

    [Fact]
    public async Task A_transaction_does_nothing_when_what_it_has_read_was_changed()
    {
        await _one.SetAsync("stock", 5);
        async Task<bool> TakeAsync(Func<Task> meanwhile)
        {
            await using var order = _one.CreateTransaction();
            await order.WatchAsync("stock");
            var stock = (long)await order.Node.GetAsync("stock");
            await meanwhile();
            _ = order.SetAsync("stock", stock - 1);
            return await order.CommitAsync();
        }
        (await TakeAsync(() => _one.SetAsync("stock", 3))).ShouldBeFalse();
        (await TakeAsync(static () => Task.CompletedTask)).ShouldBeTrue();
        ((long)await _one.GetAsync("stock")).ShouldBe(2);
    }

    [Fact]
    public async Task Conditions_hold_on_all_nodes_for_clients_that_ask_for_it()
    {
        await using var one = Strict(0);
        await using var other = Strict(1);
        await one.SetAsync("strict", "a");
        (await other.CompareAndSetAsync("strict", "a", "b")).ShouldBeTrue();
        (await one.CompareAndSetAsync("strict", "a", "c")).ShouldBeFalse();
        KvVersioned read = null!;
        // A read that has met a write of others writes the key again as it is, and the version is another.
        await Eventually.AreTrueAsync(
            async () =>
            {
                read = (await one.GetVersionedAsync("strict")).ShouldNotBeNull();
                ((string?)read.Value).ShouldBe("b");
                return await other.SetIfVersionAsync("strict", "d", read.Version);
            },
            static () => "the version never stayed");
        (await one.SetIfVersionAsync("strict", "e", read.Version)).ShouldBeFalse();
        (await one.GetVersionedAsync("strict:none")).ShouldBeNull();

        var token = (await one.LockAsync("strict:lock", TimeSpan.FromMinutes(1))).ShouldNotBeNull();
        (await other.LockAsync("strict:lock", TimeSpan.FromMinutes(1))).ShouldBeNull();
        (await one.LockAsync("strict:lock", TimeSpan.FromMinutes(1), token)).ShouldBe(token);
        (await other.UnlockAsync("strict:lock", token)).ShouldBeTrue();
    }

    [Fact]
    public async Task A_session_goes_on_at_another_node()
    {
        for (var i = 0; i < 20; i++)
        {
            await _one.SetAsync("session", i);
            await _two.AwaitSessionAsync(await _one.GetSessionAsync());
            ((int)await _two.GetAsync("session")).ShouldBe(i);
        }
    }

    [Fact]
    public async Task Messages_come_from_other_nodes()
    {
        await using var news = await _two.SubscribeAsync("own:news");
        using var patience = new CancellationTokenSource(ProductProcess.Patience);
        var first = news.GetAsyncEnumerator(patience.Token).MoveNextAsync().AsTask();
        // A node learns a moment later that another has a subscriber.
        await Eventually.AreTrueAsync(
            async () =>
            {
                await _one.PublishAsync("own:news", "hello");
                return first.IsCompleted;
            },
            static () => "no message came");
        (await first).ShouldBeTrue();
    }

    [Fact]
    public async Task A_walk_sees_every_key_that_fits()
    {
        await Task.WhenAll(Enumerable.Range(0, 2000).Select(i => _one.SetAsync($"own:walk:{i}", i)));
        var seen = new HashSet<KvValue>();
        await foreach (var key in _one.ScanAsync("own:walk:*", pageSize: 100))
            seen.Add(key);
        seen.Count.ShouldBe(2000);
    }

    [Fact]
    public async Task The_cluster_and_the_writes_that_were_lost_can_be_seen()
    {
        var cluster = await _one.GetClusterAsync();
        cluster.Members.Count.ShouldBe(3);
        cluster.Members.ShouldAllBe(static member => member.IsReachable && member.Status == "up");
        cluster.Members.ShouldContain(member => member.Address == cluster.Self);
        await using var one = new KvClient($"{_cluster.Endpoints[0]},consistency=one");
        await using var two = new KvClient($"{_cluster.Endpoints[1]},consistency=one");
        var round = 0;
        await Eventually.AreTrueAsync(
            async () =>
            {
                var key = string.Create(CultureInfo.InvariantCulture, $"both:{round++}");
                await Task.WhenAll(one.SetAsync(key, "one"), two.SetAsync(key, "two"));
                return (await _one.GetConflictsAsync()).Length > 0;
            },
            static () => "no two writes of one key met");
        var conflict = (await _one.GetConflictsAsync(1))[0];
        new[] { conflict.Winner, conflict.Loser }.Order().ShouldBe(["n1", "n2"]);
    }
}
