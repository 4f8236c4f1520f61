using System.Text;
using KvStore.Cli.Arguments;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Follow;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>The target refuses every SWAPDB, as it does a large one. The model runs the same commands.</summary>
public sealed class SwapTests : IDisposable
{
    private static readonly Checkpoint Start = new(FollowPhase.Following, "id", Offset: 0, Database: 0);

    private readonly StoreServer _model = new();
    private readonly StoreServer _target = new() { Intercept = Answer };

    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, 12)];

    public void Dispose()
    {
        _model.Dispose();
        _target.Dispose();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_log_with_swaps_leaves_each_key_in_its_last_database(int seed)
    {
        const string snapshot = "REDIS0009\u00FA\u000Caof-preamble\u00C0\u0001\0\u0001n\u000240"
            + "\u00FE\u0001\u0001\u0001l\u0002\u0001a\u0001b\u00FF\0\0\0\0\0\0\0\0";
        Run(_model, "SET n 40", "SELECT 1", "RPUSH l a b", "SELECT 0");
        var writes = RandomWrites(seed);

        (await _target.ImportAsync([.. Encoding.Latin1.GetBytes(snapshot), .. Resp(writes)]))
            .ShouldBe(0, _target.Kv.Error);

        _target.Contents().ShouldBe(Run(_model, writes));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task A_stream_with_swaps_leaves_each_key_in_its_last_database(int seed)
    {
        var writes = RandomWrites(seed);

        await FollowAsync(writes.Chunk(1 + seed));

        TargetKeys().ShouldBe(Run(_model, writes));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_swap_that_is_cut_at_any_command_is_completed_by_the_next_run(bool isForced)
    {
        string[] writes = ["MSET a 0 b 0", "SELECT 1", "MSET b 1 c 1 d 1", "SWAPDB 0 1", "SET e 2"];
        var expected = Run(_model, writes);
        for (var cut = 1; ; cut++)
        {
            var (left, isSwapping) = (cut, false);
            _target.Call("FLUSHALL");
            _target.BeforeCommand = words =>
            {
                var isOpen = !isSwapping || --left > 0;
                isSwapping |= words is ["CAS", .., var next] && next.Contains('=');
                return isOpen;
            };
            if (await Record.ExceptionAsync(() => FollowAsync([writes])) is not NoConnectionException)
                break;
            _target.BeforeCommand = static _ => true;

            if (isForced)
                (await _target.RunAsync("import", "--finish", "--force", "redis://127.0.0.1")).ShouldBe(0);
            else
                await WithTargetAsync(async to => await PendingSwaps.TryCompleteAsync(to, await StoredAsync(to)));

            TargetKeys().ShouldBe(expected, $"cut at {cut}");
        }
        TargetKeys().ShouldBe(expected);
    }

    [Fact]
    public async Task A_compaction_rule_survives_a_swap()
    {

        await FollowAsync(
        [
            ["TS.CREATE s", "TS.CREATE sums", "TS.CREATERULE s sums AGGREGATION sum 10", "TS.ADD s 1 7"],
            ["SELECT 1", "SET k v", "SWAPDB 0 1"],
            ["TS.ADD s 25 1"],
        ]);

        _target.Call("SELECT", "1");
        _target.Call("TS.GET", "sums").Items[1].ToString().ShouldBe("7");
    }

    [Theory]
    [InlineData(16, "no database is empty")]
    [InlineData(2, "pins keep")]
    public async Task Keys_that_cannot_be_moved_cause_a_new_copy(int databases, string cause)
    {
        _target.Intercept = static words => words[0] == "MOVE" ? "-CROSSSLOT no\r\n" : Answer(words);
        var writes = Enumerable.Range(0, databases).SelectMany(static i => (string[])[$"SELECT {i}", "SET k v"]);

        var error = await Should.ThrowAsync<NoConnectionException>(() => FollowAsync([[.. writes, "SWAPDB 0 1"]]));

        error.Message.ShouldContain(cause);
        await WithTargetAsync(static async target => (await StoredAsync(target)).Phase.ShouldBe(FollowPhase.Applying));
    }

    [Fact]
    public async Task A_swap_with_a_database_that_the_target_lacks_is_found_before_anything_is_written()
    {
        (await _target.ImportAsync(Resp(["SET k v", "SWAPDB 0 16"]))).ShouldBe(1);

        _target.Kv.Error.ShouldContain("database 16");
        _target.Contents().ShouldBeEmpty();
    }

    // With two groups, a batch needs no script.
    private static string? Answer(string[] words) => words[0] switch
    {
        "CONSISTENCY" or "KVCLUSTER" or "CLIENT" => "+OK\r\n",
        "KVSHARDS" => "*2\r\n+groups\r\n*2\r\n+a\r\n+b\r\n",
        "FUNCTION" => "*0\r\n",
        "SWAPDB" => "-ERR too large\r\n",
        _ => null,
    };

    private static string[] RandomWrites(int seed)
    {
        var random = new Random(seed);
        return [.. Enumerable.Range(0, 60).Select(i => (random.Next(20), random.Next(4), $"k{random.Next(6)}") switch
        {
            ( < 4, var database, _) => $"SELECT {database}",
            ( < 8, var database, _) => $"SWAPDB {database} {random.Next(4)}",
            ( < 11, var database, var key) => $"COPY {key} {key}{i} db {database} REPLACE",
            (11, _, var key) => $"SELECT 2;MOVE {key} {random.Next(2)}",
            (12, 0, _) => "FLUSHDB",
            var (_, _, key) => $"APPEND {key} {i}",
        }).SelectMany(static commands => commands.Split(';'))];
    }

    private static byte[] Resp(string[] commands) => Encoding.ASCII.GetBytes(AofTests.Log(commands));

    private static List<string> Run(StoreServer server, params string[] commands)
    {
        foreach (var command in commands)
            server.Call(command.Split(' '));
        return server.Contents();
    }

    private static async Task<Checkpoint> StoredAsync(FollowTarget target) => (await target.ReadCheckpointAsync())!;

    private List<string> TargetKeys() =>
        _target.Contents().FindAll(static key => !key.StartsWith($"0 {Checkpoint.Key}", StringComparison.Ordinal));

    private Task FollowAsync(IEnumerable<string[]> batches) => WithTargetAsync(async target =>
    {
        await target.AskAsync("SET", Checkpoint.Key, $"{Start}");
        var stream = new WriteStream(Start, target.Databases, static _ => { });
        foreach (var batch in batches)
        {
            stream.Append(Resp(batch));
            (await target.TryApplyAsync(await StoredAsync(target), stream.Take()!)).ShouldBeTrue();
        }
    });

    private async Task WithTargetAsync(Func<FollowTarget, Task> use)
    {
        var line = CommandLine.Parse(["import", "-", "--at", $"127.0.0.1:{_target.Port}"]);
        using var connection = await NodeConnection.OpenAsync(line);
        await use(await FollowTarget.PrepareAsync(connection, line));
    }
}
