namespace KvStore.Hosting.Tests.ClientMethods;

/// <summary>KVWATCH and the client's watch, on real nodes.</summary>
public sealed class WatchTests
{
    [Fact]
    public async Task A_watch_lists_follows_resumes_after_a_restart_and_resets_after_a_flush()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var kv = cluster.Client;
        await RunAsync(kv, "MSET a:1 x other x");
        await using var watch = kv.WatchAsync("a:", cancellation: patience.Token)
            .Where(static change => change.Kind != KvChangeKind.Progress).GetAsyncEnumerator(patience.Token);
        async Task ExpectAsync(params string[] events)
        {
            foreach (var expected in events)
            {
                (await watch.MoveNextAsync()).ShouldBeTrue();
                $"{watch.Current.Kind} {(string?)watch.Current.Key}".Trim().ShouldBe(expected);
            }
        }

        await ExpectAsync("Reset", "Changed a:1", "Listed");
        await Task.WhenAll(ExpectAsync("Changed a:2"), RunAsync(kv, "SADD a:2 x y z"));
        await RunAsync(kv, "PEXPIREAT a:1 9000000000000");
        await ExpectAsync("Changed a:1");
        watch.Current.ExpiresAt.ShouldBe(DateTimeOffset.FromUnixTimeMilliseconds(9_000_000_000_000));
        await RunAsync(kv, "SREM a:2 x y z");
        await cluster.StopAsync(cluster[0]);
        await cluster.RestartAsync(cluster[0]);
        await ExpectAsync("Deleted a:2");
        await RunAsync(kv, "FLUSHALL");
        await ExpectAsync("Reset", "Listed");
    }

    [Fact]
    public async Task A_cursor_is_valid_in_another_database_until_that_is_flushed()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        var kv = cluster.Client;
        await RunAsync(kv, "FLUSHDB");
        await using var other = new KvClient($"{cluster.ConnectionString},db=1");
        var cursor = await BeginAsync(other);

        await RunAsync(kv, "SET a:1 x");
        KeysOf(await RunAsync(kv, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldBe(["a:1"]);

        await RunAsync(kv, "FLUSHDB");
        (await ErrorAsync(kv, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldStartWith("FLUSHED");
    }

    [Fact]
    public async Task Only_a_flush_of_its_own_database_ends_a_cursor()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        var kv = cluster.Client;
        var cursor = await BeginAsync(kv);
        await RunAsync(kv, "SET a:1 x");

        await RunAsync(kv, "EVAL redis.call('SELECT',1)redis.call('FLUSHDB') 0");
        KeysOf(await RunAsync(kv, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldBe(["a:1"]);

        await RunAsync(kv, "FLUSHDB");
        (await ErrorAsync(kv, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldStartWith("FLUSHED");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_cursor_resumes_at_a_survivor_and_is_refused_by_a_node_that_joined_later()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 3);
        var cursor = await BeginAsync(cluster[2].Client);
        await RunAsync(cluster[2].Client, "SET a:1 x");
        var late = await cluster.AddNodeAsync();
        await cluster.WaitForConvergenceAsync();
        await cluster.CrashAsync(cluster[2]);

        KeysOf(await RunAsync(cluster[0].Client, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldBe(["a:1"]);
        (await ErrorAsync(late.Client, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldStartWith("NOHISTORY");
    }

    [Fact]
    public async Task A_cut_off_node_says_so_and_the_watch_moves_its_client_to_the_majority()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 3);
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        // A leader that is cut off takes a new incarnation, and first answers with a new cursor.
        var other = await cluster.GetLeaderAsync();
        var alone = cluster.Nodes.Last(node => node != other);
        await using var kv = new KvClient($"{alone.ConnectionString},{other.ConnectionString},prefersLeader=false");
        await using var watch = kv.WatchAsync("a:", cancellation: patience.Token)
            .Where(static change => change.Kind is KvChangeKind.Listed or KvChangeKind.Changed)
            .GetAsyncEnumerator(patience.Token);
        (await watch.MoveNextAsync()).ShouldBeTrue();
        var cursor = await BeginAsync(alone.Client);

        cluster.Isolate(alone);
        await RunAsync(other.Client, "SET a:1 new");

        (await ErrorAsync(alone.Client, $"KVWATCH a: {cursor} BLOCK 30000")).ShouldStartWith("TRYAGAIN");
        (await watch.MoveNextAsync()).ShouldBeTrue();
        (await kv.ExecuteAsync(["GET", watch.Current.Key])).ToString().ShouldBe("new");

        // It still serves at level one, so it reports its own changes.
        await using var local = new KvClient($"{alone.ConnectionString},consistency=one");
        await RunAsync(local, "SET a:2 local");
        KeysOf(await RunAsync(local, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldBe(["a:2"]);
        await using var strict = new KvClient($"{alone.ConnectionString},consistency=linearizable");
        (await ErrorAsync(strict, $"KVWATCH a: {cursor}")).ShouldStartWith("TRYAGAIN");
    }

    [Fact]
    public async Task Pages_are_bounded_and_have_only_readable_keys_of_the_database()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        var kv = cluster.Client;
        var start = await BeginAsync(kv);
        await RunAsync(kv, "MSET a:secret x " + string.Join(' ', Enumerable.Range(0, 9000).Select(i => $"a:k{i} x")));
        await RunAsync(kv, "COPY a:k0 a:kcopy DB 1");
        await RunAsync(kv, "ACL SETUSER default resetkeys %R~a:k* %W~a:secret");

        foreach (var first in (string[])[start, "0"])
        {
            var (cursor, keys) = (first, new HashSet<string>(StringComparer.Ordinal));
            while (keys.Count < 9000)
            {
                var page = await RunAsync(kv, $"KVWATCH a: {cursor} BLOCK 9000");
                KeysOf(page).Length.ShouldBeInRange(1, 4500);
                keys.UnionWith(KeysOf(page));
                cursor = page.Items[0].Value.ToString();
            }
            keys.SetEquals(Enumerable.Range(0, 9000).Select(i => $"a:k{i}")).ShouldBeTrue();
            KeysOf(await RunAsync(kv, $"KVWATCH a: {cursor} BLOCK 1")).ShouldBeEmpty();
        }
        foreach (var wrong in (string[])["x", "g1.!", start[..^8], "0 PART", "0 BLOCK -1", "0 BLOCK"])
            (await ErrorAsync(kv, $"KVWATCH a: {wrong}")).ShouldStartWith("ERR");
    }

    [Fact]
    public async Task Only_selectors_that_allow_the_command_show_their_keys()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        var kv = cluster.Client;
        var start = await BeginAsync(kv);
        await RunAsync(kv, "MSET a:1 x a:2 x");
        await kv.ExecuteAsync(
            ["ACL", "SETUSER", "default", "resetkeys", "(~a:1 +kvwatch)", "(~a:2 +set)", "(~a:2 +kvwatch db=1)"]);

        foreach (var cursor in (string[])[start, "0"])
            KeysOf(await RunAsync(kv, $"KVWATCH a: {cursor} BLOCK 9000")).ShouldBe(["a:1"]);
    }

    [Fact]
    public async Task An_empty_page_yields_a_cursor_from_which_many_watchers_resume()
    {
        await using var cluster = await KvTestCluster.StartAsync(nodes: 1);
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var kv = cluster.Client;
        var first = await kv.WatchAsync("a:", "$", patience.Token).FirstAsync(patience.Token);
        first.Kind.ShouldBe(KvChangeKind.Progress);
        await RunAsync(kv, "HSET a:1 f x");
        await RunAsync(kv, "HPEXPIREAT a:1 9000000000000 FIELDS 1 f");

        var changes = await Task.WhenAll(Enumerable.Range(0, 8).Select(
            _ => kv.WatchAsync("a:", first.Cursor, patience.Token).FirstAsync(patience.Token).AsTask()));

        changes.Select(static change => change.Key.ToString()).ShouldAllBe(static key => key == "a:1");
        changes[0].ExpiresAt.ShouldBeNull("a field's deadline is not the key's");
    }

    private static async Task<string> BeginAsync(KvClient kv) =>
        (await RunAsync(kv, "KVWATCH a: $")).Items[0].Value.ToString();

    private static string[] KeysOf(Reply page) =>
        [.. page.Items[2].Items.Select(static change => change.Items[1].Value.ToString())];

    private static async Task<string> ErrorAsync(KvClient kv, string command) =>
        (await Should.ThrowAsync<KvErrorException>(() => RunAsync(kv, command))).Message;

    private static Task<Reply> RunAsync(KvClient kv, string command) =>
        kv.ExecuteAsync([.. command.Split(' ').Select(static word => (KvValue)word)]);
}
