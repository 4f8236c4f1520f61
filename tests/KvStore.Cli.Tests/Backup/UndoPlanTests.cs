using System.Security.Cryptography;
using KvStore.Backup;
using KvStore.Backup.Undo;
using KvStore.Cli.Arguments;
using KvStore.Cli.Backup;
using KvStore.Cli.Printing;
using KvStore.Client;
using KvStore.Core.Replication.Messages;
using KvStore.Migration.Connections;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Takes a node back to an ordinary backup, which is what a history is replayed into.</summary>
[Trait("Category", "Slow")]
public sealed class UndoPlanTests : IAsyncLifetime
{
    private const int Keys = 200;

    private static readonly string[] Writes =
    [
        "SET K N", "SET K N EX 100N", "HSET K N v", "SADD K N", "RPUSH K N", "LPOP K", "ZADD K N m", "XADD K N-1 f v",
        "SETRANGE K 7000N x", "JSON.SET K $ [N]", "EXPIRE K 100N", "HEXPIRE K 100N FIELDS 1 1", "PERSIST K", "DEL K",
        "DEL K",
    ];

    private static readonly string[] Reads =
    [
        "TYPE K", "PEXPIRETIME K", "GET K", "HMGET K 0 1 2", "HPEXPIRETIME K FIELDS 1 1", "SMISMEMBER K 0 1 2",
        "LRANGE K 0 -1", "ZSCORE K m", "XRANGE K - +", "JSON.GET K",
    ];

    private readonly FakeNode _node = new("node-1", new(7));
    private NodeConnection _connection = null!;
    private DialedCluster _cluster = null!;

    public async Task InitializeAsync()
    {
        var line = CommandLine.Parse(["--timeout", "300", _node.Gateway]);
        _connection = await NodeConnection.OpenAsync(line);
        _cluster = new(line, new Terminal(Stream.Null, Stream.Null, Stream.Null), _connection);
    }

    public Task DisposeAsync()
    {
        _cluster.Dispose();
        _connection.Dispose();
        _node.Dispose();
        return Task.CompletedTask;
    }

    [Theory]
    [InlineData(UndoMode.Missing, "k")]
    [InlineData(UndoMode.Merge, "k")]
    [InlineData(UndoMode.Replace, "k")]
    [InlineData(UndoMode.Replace, "k1")]
    public async Task Each_key_ends_wholly_as_it_was_or_as_it_is_and_a_second_run_writes_nothing(
        UndoMode mode, string prefix)
    {
        var random = new Random((int)mode + prefix.Length);
        var absent = (await ReadAsync())[0];
        await WriteAsync(random);
        var then = await ReadAsync();
        using var moment = await CopyAsync(new([prefix + "*"]));
        await WriteAsync(random);
        var now = await ReadAsync();

        using var plan = await PlanAsync(moment, mode);
        (await ReadAsync()).ShouldBe(now);
        await ApplyAsync(plan);

        (await ReadAsync()).ShouldBe(now.Select((present, i) => $"k{i}".StartsWith(prefix, StringComparison.Ordinal)
            && mode >= (present == absent ? UndoMode.Missing : then[i] == absent ? UndoMode.Replace : UndoMode.Merge)
                ? then[i]
                : present));
        new[] { plan.Keys.Missing, plan.Keys.Changed, plan.Keys.Created }.ShouldAllBe(static keys => keys.Count > 0);
        using var second = await PlanAsync(moment, mode);
        (second.Keys.Restored, second.Keys.Deleted).ShouldBe((0, 0));
    }

    [Fact]
    public async Task What_has_expired_stays_absent_and_removes_no_renewed_key()
    {
        await SendAsync(
            "SET gone v EX 900", "HSET renewed f v", "EXPIRE renewed 900", "HSET h f v", "HEXPIRE h 900 FIELDS 1 f");
        using var moment = await CopyAsync(new([]));
        await SendAsync("PERSIST renewed", "HPERSIST h FIELDS 1 f");
        _node.Replica.Advance(_node.Replica.NowMs + 1_800_000);

        using var plan = await PlanAsync(moment, UndoMode.Merge);
        await ApplyAsync(plan);

        (plan.Keys.Expired, plan.Keys.Created.Count, plan.Keys.Restored).ShouldBe((1, 2, 0));
        (await SendAsync("EXISTS gone", "EXISTS renewed h")).ShouldBe(["0", "2"]);
    }

    [Fact]
    public async Task Other_databases_are_not_touched()
    {
        await SendAsync("SET k old", "SELECT 1", "SET k old");
        using var moment = await CopyAsync(new([], database: 1));
        await SendAsync("FLUSHALL", "SET new v", "SELECT 0", "SET new v");

        using var plan = await PlanAsync(moment, UndoMode.Replace);
        await ApplyAsync(plan);

        (await SendAsync("KEYS *", "SELECT 1", "KEYS *")).ShouldBe(["new", "OK", "k"]);
    }

    [Theory]
    [InlineData(EvictionPolicy.NoEviction)]
    [InlineData(EvictionPolicy.AllKeysLru)]
    public async Task A_plan_must_fit_beside_the_keys_that_it_keeps(EvictionPolicy policy)
    {
        var value = new string('v', 10_000);
        await SendAsync($"HSET h f {value}");
        using var moment = await CopyAsync(new([]));
        await SendAsync("HSET h f v", $"SET new {value}");
        _node.Replica.Administration.ChangeMemoryLimit(_node.Replica.Data.MemoryBytes + 5_000, policy);

        (await Should.ThrowAsync<BackupException>(() => PlanAsync(moment, UndoMode.Merge)))
            .Message.ShouldContain("bytes of memory");
        using var plan = await PlanAsync(moment, UndoMode.Replace);
        await ApplyAsync(plan);

        (await SendAsync("HSTRLEN h f")).ShouldBe(["10000"]);
    }

    [Theory]
    [InlineData(UndoMode.Merge)]
    [InlineData(UndoMode.Replace)]
    public async Task A_node_that_is_cut_off_is_compared_only_by_force(UndoMode mode)
    {
        using var moment = await CopyAsync(new([]));
        using var nodes = new FakeCluster("g1-1", "g1-2", "g1-3");
        nodes.Net.Loses = static (_, _, _) => true;
        nodes.Pass(10_000);
        var line = CommandLine.Parse([nodes["g1-1"].Gateway]);
        using var connection = await NodeConnection.OpenAsync(line);
        using var cluster = new DialedCluster(line, new Terminal(Stream.Null, Stream.Null, Stream.Null), connection);
        List<string> warnings = [];

        await Should.ThrowAsync<BackupException>(() => UndoPlan.MakeAsync(moment, cluster, mode, FakeNode.StartMs));
        using var plan = await UndoPlan.MakeAsync(moment, cluster, mode, FakeNode.StartMs, warn: warnings.Add);

        warnings.ShouldHaveSingleItem().ShouldContain("hears no majority");
    }

    [Fact]
    public async Task A_url_is_refused_as_the_output()
    {
        var kv = new KvRun();
        (await kv.RunAsync("restore", "--at", _node.Port, "--until", "latest", "--output", "s3://")).ShouldNotBe(0);
        kv.Error.ShouldContain("--output takes a local file");
    }

    private static string Text(Reply reply) =>
        reply.Items.Count > 0 ? string.Join(',', reply.Items.Select(Text))
        : reply.Bytes.Length > 100 ? Convert.ToHexString(SHA256.HashData(reply.Bytes.Span))
        : reply.ToString();

    private static string Fill(string command, int key, int number = 0) => string.Join(' ', command.Split(' ').Select(
        (word, at) => at == 0 ? word : at == 1 ? $"k{key}" : word.Replace("N", $"{number}", StringComparison.Ordinal)));

    private Task<string[]> SendAsync(params IEnumerable<string> commands) =>
        Task.WhenAll(commands.Select(async command => Text(await _connection.SendAsync(command.Split(' ')))));

    private Task<string[]> WriteAsync(Random random) => SendAsync(Enumerable.Range(0, 8 * Keys)
        .Select(_ => Fill(Writes[random.Next(Writes.Length)], random.Next(Keys), random.Next(3))));

    private Task<string[]> ReadAsync() => Task.WhenAll(Enumerable.Range(0, Keys)
        .Select(async key => string.Join('|', await SendAsync(Reads.Select(read => Fill(read, key))))));

    private async Task<MomentCopy> CopyAsync(KeyFilter filter)
    {
        using var run = new BackupRun(_cluster, FakeNode.StartMs);
        var moment = new MomentCopy(filter, static _ => { });
        await moment.ReadAsync(
            path => BackupFile.WriteAsync(path, run, CancellationToken.None), output: null, CancellationToken.None);
        return moment;
    }

    private Task<UndoPlan> PlanAsync(MomentCopy moment, UndoMode mode) =>
        UndoPlan.MakeAsync(moment, _cluster, mode, _node.Replica.NowMs);

    private async Task ApplyAsync(UndoPlan plan) => await plan.WriteKeysAsync(
        await _connection.OpenPublisherAsync(Assert.Fail), overwrites: false, static _ => { });
}
