using System.Text;
using System.Text.RegularExpressions;
using KvStore.Client;
using KvStore.Core;
using KvStore.Migration.Connections;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;
using KvStore.Migration.Import.Redis;
using KvStore.Migration.Import.Writing;

namespace KvStore.Cli.Tests.Import.Redis;

public sealed partial class ServerSourceTests : IDisposable
{
    private const string Unknown = "-ERR unknown command\r\n";
    private const string ClusterHello = "%1\r\n+mode\r\n+cluster\r\n";

    private readonly FakeNode _node = new("source", new IncarnationId(1));
    private readonly FakeNode _other = new("other", new IncarnationId(2));
    private readonly ReplyingProxy _server;

    public ServerSourceTests() => _server = new(_node);

    // The time of a delivery depends on the clock.
    [GeneratedRegex("(?<=x[0-9]) at [0-9]+", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex DeliveryTime { get; }

    public void Dispose()
    {
        _server.Dispose();
        _node.Dispose();
        _other.Dispose();
    }

    [Theory]
    [InlineData]
    [InlineData("MEMORY")]
    [InlineData("DUMP")]
    public async Task Every_type_is_read_from_all_databases_even_if_the_server_lacks_a_command(params string[] lacking)
    {
        await RunAsync(
            _node, "SET s v PXAT 4102444800123", "HSET h a 1 b 2", "RPUSH l b a", "SADD set x y", "ZADD z 0.1 a -inf b",
            "XADD x 1-1 f a", "XADD x 2-0 g b", "XADD x 3-0 g c", "XGROUP CREATE x g 0",
            "XREADGROUP GROUP g ann COUNT 1 STREAMS x >", "XDEL x 2-0", "SELECT 15", "SET s last");
        foreach (var command in lacking)
            _server.Replies[command] = Unknown;

        (await ReadAsync()).Select(static line => DeliveryTime.Replace(line, "")).ShouldBe(
            [
                "0/s@4102444800123 String v", "0/h Hash a=1,b=2", "0/l List b,a", "0/set Set x,y",
                "0/z SortedSet a=0.1,b=-Infinity", "15/s String last",
                "0/x Stream 1-1 f a,3-0 g c,last 3-0 added 3 deleted 2-0,group g at 1-1 read 1,consumer ann,"
                    + "pending 1-1 'ann' x1",
            ],
            ignoreOrder: true);
    }

    [Fact]
    public async Task A_database_in_the_URL_is_the_only_one_read()
    {
        await RunAsync(_node, "SET a 0", "SELECT 2", "SET b 2", "SELECT 3", "SET c 3");

        (await ReadAsync("/2")).ShouldBe(["2/b String 2"]);
    }

    [Fact]
    public async Task A_large_collection_is_paged_and_never_dumped()
    {
        await RunAsync(_node, "RPUSH l a b c", "XADD x 1-1 f a", "XADD x 1-2 f b");
        _server.Replies["MEMORY"] = ":100000000\r\n";

        (await ReadAsync()).ShouldBe(
            ["0/l List a,b,c", "0/x Stream 1-1 f a,1-2 f b,last 1-2 added 2 deleted 0-0"], ignoreOrder: true);

        _server.Commands.ShouldContain("LRANGE l 2 2");
        _server.Commands.ShouldContain("XRANGE x 1-2 1-2 COUNT 1");
        _server.Commands.ShouldNotContain(static command => command.StartsWith("DUMP"));
    }

    [Fact]
    public async Task A_collection_that_is_deleted_between_its_pages_is_not_imported_in_part()
    {
        await RunAsync(_node, "RPUSH l a b c");
        _server.Replies["MEMORY"] = ":100000000\r\n";

        (await ReadAsync(keys: new() { OnItem = () => _server.Replies["TYPE"] = "+none\r\n" }))
            .ShouldBe([$"0/l skipped: {SkipReason.Deleted}"]);
    }

    [Theory]
    [InlineData("XINFO CONSUMERS x a", "")]
    [InlineData("XPENDING x a", "group a at 0-0 read -1,")]
    public async Task A_group_that_is_destroyed_while_it_is_read_does_not_drop_its_stream(string command, string rest)
    {
        await RunAsync(_node, "XADD x 1-1 f a", "XGROUP CREATE x a 0", "XGROUP CREATE x b 0");
        (_server.Replies["MEMORY"], _server.Replies[command]) = (":100000000\r\n", "-NOGROUP no such group\r\n");

        (await ReadAsync()).ShouldBe([$"0/x Stream 1-1 f a,last 1-1 added 1 deleted 0-0,{rest}group b at 0-0 read -1"]);
    }

    [Fact]
    public async Task Entries_that_share_an_ID_are_all_read_at_the_end_of_a_page()
    {
        await using (var connection = await KvConnection.OpenAsync(new("127.0.0.1", _node.TcpPort)))
            await connection.ExecuteAsync(["RESTORE", "x", 0, LargeKeyTests.StreamWithRepeatedId(2, repeated: 1)]);
        _server.Replies["MEMORY"] = ":100000000\r\n";

        (await ReadAsync()).ShouldBe(["0/x Stream 1-0 f v,1-0 f v,2-0 f v,last 2-0 added 3 deleted 0-0"]);
    }

    [Fact]
    public async Task A_key_that_SCAN_repeats_is_read_once_and_one_that_is_gone_is_counted()
    {
        await RunAsync(_node, "SET a 1");
        _server.Replies["SCAN 0"] = "*2\r\n+7\r\n*2\r\n+a\r\n+a\r\n";
        _server.Replies["SCAN 7"] = "*2\r\n+0\r\n*2\r\n+gone\r\n+a\r\n";

        (await ReadAsync()).ShouldBe(["0/a String 1", $"0/gone skipped: {SkipReason.Deleted}"]);
    }

    [Fact]
    public async Task A_key_that_the_user_may_not_read_is_skipped_and_the_others_are_still_dumped()
    {
        await RunAsync(_node, "SET a 1", "SET secret 2", "SELECT 1", "SET b 3");
        foreach (var command in (string[])["MEMORY USAGE", "TYPE", "EXISTS", "DUMP", "PEXPIRETIME", "PTTL"])
            _server.Replies[$"{command} secret"] = "-NOPERM No permissions to access a key\r\n";

        (await ReadAsync()).ShouldBe(
            ["0/a String 1", $"0/secret skipped: {RedisSkipReason.Forbidden}", "1/b String 3"], ignoreOrder: true);
        _server.Commands.ShouldContain("DUMP b");
    }

    [Fact]
    public async Task A_key_with_a_malformed_dump_is_read_in_pages()
    {
        await RunAsync(_node, "XADD x 1-1 f a", "SET s v");
        // Its entry is above its last ID.
        var dump = Encoding.Latin1.GetString(
            StreamPayload.Of([(new EntryId(9, 0), [[1], [2]])], new StreamCounters(new EntryId(1, 1), 1, default), []));
        _server.Replies["DUMP x"] = $"${dump.Length}\r\n{dump}\r\n";

        (await ReadAsync()).ShouldBe(
            ["0/x Stream 1-1 f a,last 1-1 added 1 deleted 0-0", "0/s String v"], ignoreOrder: true);
    }

    [Fact]
    public async Task A_paged_hash_keeps_the_deadlines_of_its_fields()
    {
        await RunAsync(_node, "HSET h a 1 b 2");
        (_server.Replies["DUMP"], _server.Replies["HPEXPIRETIME"]) = (Unknown, "*2\r\n:-1\r\n:500\r\n");

        (await ReadAsync()).ShouldBe(["0/h Hash a=1,b=2@500"]);
    }

    [Fact]
    public async Task All_primaries_of_a_Redis_Cluster_are_read()
    {
        await RunAsync(_node, "SET a 1");
        await RunAsync(_other, "SET b 2");
        (_server.Replies["HELLO"], _server.Replies["KVCLUSTER"]) = (ClusterHello, Unknown);
        _server.Replies["CLUSTER SLOTS"] = $"*3\r\n{Range(0, 9, "", _server.Port)}"
            + $"{Range(10, 99, "127.0.0.1", _other.TcpPort)}{Range(100, 16383, "", _server.Port)}";

        (await ReadAsync()).ShouldBe(["0/a String 1", "0/b String 2"]);

        _server.Replies["CLUSTER SLOTS"] = $"*1\r\n{Range(0, 9, "", _server.Port)}";
        (await Should.ThrowAsync<FailedException>(ReadAsync())).Message.ShouldContain("some slots have no primary");

        static string Range(int first, int last, string host, int port) =>
            $"*3\r\n:{first}\r\n:{last}\r\n*2\r\n+{host}\r\n:{port}\r\n";
    }

    [Theory]
    [InlineData("SELECT", "-NOPERM no\r\n", "end the URL with /0")]
    [InlineData("SCAN", "-LOADING wait\r\n", "refused SCAN: LOADING wait")]
    public async Task A_refusal_that_would_leave_keys_unread_ends_the_import(string command, string reply, string error)
    {
        await RunAsync(_node, "SET a 1");
        _server.Replies[command] = reply;

        (await Assert.ThrowsAnyAsync<Exception>(() => ReadAsync())).Message.ShouldContain(error);
    }

    [Fact]
    public async Task A_missing_password_names_the_variable()
    {
        _server.Replies["HELLO"] = "-NOAUTH log in\r\n";

        (await Should.ThrowAsync<NoConnectionException>(ReadAsync())).Message.ShouldContain("KV_SOURCE_PASSWORD");
    }

    [Fact]
    public async Task The_target_is_refused_as_the_source_by_its_address_or_as_another_of_its_nodes()
    {
        using var target = new ReplyingProxy(_other);
        _server.Replies["KVCLUSTER MYID"] = "+n2\r\n";
        target.Replies["KVSHARDS"] = "%1\r\n+groups\r\n*1\r\n%1\r\n+nodes\r\n*1\r\n%1\r\n+id\r\n+n2\r\n";

        foreach (var port in (int[])[_server.Port, target.Port])
        {
            var error = await Should.ThrowAsync<UsageException>(ReadAsync(target: new("localhost", port)));
            error.Message.ShouldContain("is a node of the target");
        }
        _server.Replies["KVCLUSTER MYID"] = "+n3\r\n";
        (await ReadAsync(target: new("localhost", target.Port))).ShouldBeEmpty();
    }

    private static async Task RunAsync(FakeNode node, params string[] commands)
    {
        await using var connection = await KvConnection.OpenAsync(new("127.0.0.1", node.TcpPort));
        foreach (var command in commands)
            await connection.ExecuteAsync([.. command.Split(' ')]);
    }

    private async Task<List<string>> ReadAsync(string path = "", RecordedKeys? keys = null, Endpoint? target = null)
    {
        keys ??= new();
        var url = SourceUrl.Parse($"redis://127.0.0.1:{_server.Port}{path}", null);
        using var source = new ServerSource(url, target, TimeSpan.FromMinutes(1));
        await source.ReadAsync(keys);
        return keys.Lines;
    }
}
