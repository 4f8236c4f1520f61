using KvStore.Migration.Import.Follow;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>A quiet source, and a target at its offset. <c>@n</c> stands for the source's time plus n ms.</summary>
public sealed class FinishTests : IDisposable
{
    private const long NowMs = 4_102_444_800_000;

    private readonly StoreServer _source = new();
    private readonly StoreServer _target = new();
    private int _writes;
    private int _evictions;

    public FinishTests()
    {
        _source.Intercept = words => words[0] switch
        {
            "INFO" => Info(),
            "FUNCTION" => "*0\r\n",
            _ => null,
        };
        _target.Intercept = static words => words[0] switch
        {
            "KVCLUSTER" or "CONSISTENCY" => "+OK\r\n",
            "KVSHARDS" => "%1\r\n+groups\r\n*0\r\n",
            "FUNCTION" => "*0\r\n",
            _ => null,
        };
    }

    [Theory]
    [InlineData("SET k a", "SET k b")]
    [InlineData("SET k a", "SET other a")]
    [InlineData("PING", "SELECT 2; SET k a")]
    [InlineData("SET k a PXAT @5", "SET k a PXAT @6")]
    [InlineData("RPUSH k a b", "RPUSH k b a")]
    [InlineData("RPUSH k a", "SADD k a")]
    [InlineData("HSET k ab c", "HSET k a bc")]
    [InlineData("HSETEX k PXAT @5 FIELDS 1 f v", "HSET k f v")]
    [InlineData("ZADD k 1 a", "ZADD k 2 a")]
    [InlineData("PFADD k a", "PFADD k b")]
    [InlineData("XADD k 1 f a", "XADD k 1 f b")]
    [InlineData(
        "XADD k 1 f a; XGROUP CREATE k g 0; XREADGROUP GROUP g c STREAMS k >", "XADD k 1 f a; XGROUP CREATE k g 1")]
    public async Task A_difference_is_refused_and_corrected_only_on_request(string source, string target)
    {
        Prepare(source, target, InexactTypes.Documents);
        _target.Call("HELLO", "3");
        var before = _target.Contents();

        (await FinishAsync()).ShouldBe(1);
        _target.Kv.Error.ShouldContain("the key 'k' of database");
        _target.Contents().ShouldBe(before);

        (await FinishAsync("--replace")).ShouldBe(0, _target.Kv.Error);
        _target.Contents().ShouldBe(_source.Contents());
    }

    [Theory]
    [InlineData("JSON.SET k $ [1.0]", "JSON.SET k $ [1.0]")]
    [InlineData("PING", "SET k a PXAT @0")]
    [InlineData("PING", "HSETEX k PXAT @0 FIELDS 1 f v")]
    [InlineData("HSETEX k PXAT @5 FIELDS 1 g w", "HSETEX k PXAT @5 FIELDS 1 g w; HSETEX k PXAT @0 FIELDS 1 f v")]
    [InlineData("PFADD k a; SETRANGE k 8 counted!", "PFADD k a")]
    public async Task Expiry_and_encodings_are_no_difference(string source, string target)
    {
        Prepare(source, target);

        (await FinishAsync()).ShouldBe(0, _target.Kv.Error);

        _target.Kv.Output.ShouldStartWith("safe to switch");
    }

    [Theory]
    [InlineData("JSON.SET k $ [1]", "JSON.SET k $ [2]")]
    [InlineData("JSON.SET k $ [1]", "JSON.SET k $ [1]; PEXPIREAT k @5")]
    [InlineData("JSON.SET k $ [1]; PEXPIREAT k @5", "PING")]
    [InlineData("PING", "JSON.SET k $ [1]")]
    public async Task The_result_of_an_inexact_write_is_corrected(string source, string target)
    {
        Prepare(source, target, InexactTypes.Documents);

        (await FinishAsync()).ShouldBe(0, _target.Kv.Error);

        _target.Kv.Output.ShouldStartWith("1 key corrected (first: 'k')\nsafe to switch");
        foreach (var read in (string[])["JSON.GET", "PEXPIRETIME"])
            _target.Call(read, "k").ToString().ShouldBe(_source.Call(read, "k").ToString());
    }

    [Theory]
    [InlineData(false, "^safe to switch")]
    [InlineData(true, "^finished at offset [0-9]+, but contents were not compared")]
    public async Task A_user_who_may_not_read_finishes_only_with_a_flag(bool hasDocuments, string verdict)
    {
        Prepare("SET k v", "SET k v", hasDocuments ? InexactTypes.Documents : InexactTypes.None);
        _source.Call("ACL", "SETUSER", "default", "resetkeys");

        (await FinishAsync()).ShouldBe(1);
        (await FinishAsync("--allow-partial")).ShouldBe(0, _target.Kv.Error);

        _target.Kv.Output.ShouldMatch(verdict);
        _target.Kv.Error.ShouldContain("cannot compare contents");
    }

    [Fact]
    public async Task A_write_during_the_comparison_leaves_the_target_following()
    {
        Prepare("SET k v", "SET k v");
        _source.BeforeCommand = words => words[0] != "DUMP" || ++_writes > 0;

        (await FinishAsync()).ShouldBe(1);

        _target.Kv.Error.ShouldContain("still takes writes");
        _target.Call("GET", Checkpoint.Key).ToString().ShouldStartWith("Following");
    }

    [Fact]
    public async Task A_key_that_the_source_evicts_during_the_comparison_is_deleted()
    {
        Prepare("PING", "SET k v");
        _source.BeforeCommand = words => words[0] != "SCAN" || ++_evictions > 0;

        (await FinishAsync()).ShouldBe(0, _target.Kv.Error);

        _target.Contents().ShouldBeEmpty();
    }

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
    }

    private static void Run(StoreServer server, string commands, long nowMs)
    {
        foreach (var command in commands.Split("; "))
            server.Call([.. command.Split(' ').Select(word => word[0] == '@' ? $"{nowMs + word[1] - '0'}" : word)]);
    }

    private void Prepare(string source, string target, InexactTypes inexact = InexactTypes.None)
    {
        var checkpoint = new Checkpoint(FollowPhase.Following, "id", Offset: 0, Database: 0) { Inexact = inexact };
        _target.Call("SET", Checkpoint.Key, $"{checkpoint}");
        Run(_source, source, NowMs);
        Run(_target, target, HeldDeadlines.Hold(NowMs));
    }

    private Task<int> FinishAsync(params string[] options) =>
        _target.RunAsync(["import", "--finish", $"redis://127.0.0.1:{_source.Port}", .. options]);

    private string Info()
    {
        var text = $"""
            redis_version:7.0.0
            role:master
            master_replid:id
            master_repl_offset:{_writes}
            rdb_changes_since_last_save:{_writes}
            rdb_last_save_time:0
            server_time_usec:{NowMs * 1000}
            evicted_keys:{_evictions}
            db0:keys=1
            """;
        return $"${text.Length}\r\n{text}\r\n";
    }
}
