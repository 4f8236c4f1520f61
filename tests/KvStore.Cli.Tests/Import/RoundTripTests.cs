using System.Globalization;
using System.Text;
using KvStore.Commands.Tests;
using KvStore.Migration.Export;

namespace KvStore.Cli.Tests.Import;

public sealed class RoundTripTests : IDisposable
{
    private static readonly string[] Awkward =
        ["", "base64", "\"\\\r\n", "\0", "\u00ff\u00fe", "\u00c3\u00a9", "\u00f0\u009f\u0098\u0080", "007", "{a}"];

    private static readonly string[] Scores = ["inf", "-inf", "0.1", "1e300", "-5e-324", "9007199254740993"];

    private readonly StoreServer _source = new();
    private readonly StoreServer _target = new();
    private readonly Random _random = new(TestSeed.Value);
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-export-").FullName;

    private string FilePath => Path.Combine(_folder, "keys.jsonl");

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task An_import_fills_the_databases_that_the_node_has_and_names_the_others()
    {
        using var server = new StoreServer(databases: 64);
        var lines = ((int[])[63, 64, 16]).Select(static n => $$"""{"db":{{n}},"key":"k","value":"{{n}}"}""").ToList();

        (await server.ImportAsync(string.Join('\n', lines))).ShouldBe(1);

        (server.Kv.Output + server.Kv.Error).ShouldContain("database not available on the target");
        var keyspace = server.Call("INFO", "keyspace").ToString().Split("\r\n").Select(static l => l.Split(',')[0]);
        keyspace.ShouldBe(["# Keyspace", "db16:keys=1", "db63:keys=1", ""]);
    }

    [Fact]
    public async Task Random_keys_of_every_type_come_back_exactly()
    {
        for (var i = 0; i < 120; i++)
        {
            _source.Call("SELECT", $"{_random.Next(4)}");
            var key = $"{Bytes()}:{i}";
            // The first of each type takes several pages to export, and several chunks to import.
            Fill(key, type: i % 6, members: i < 6 ? 700 : _random.Next(1, 6));
            if (_random.Next(2) == 0)
                _source.Call("PEXPIREAT", key, $"{TestStore.StartMs + 3_600_000 + _random.Next()}");
        }
        _target.Pass(60_000);

        (await _source.RunAsync("export", FilePath)).ShouldBe(0, _source.Kv.Error);
        (await _target.RunAsync("import", FilePath)).ShouldBe(0, _target.Kv.Error);

        _target.Kv.Output.ShouldBe("120 keys imported, 0 skipped\n");
        _target.Contents().ShouldBe(_source.Contents());
        Directory.GetFiles(_folder).ShouldBe([FilePath]);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2_000)]
    public async Task Fields_come_back_with_their_deadlines(int count)
    {
        string[] fields = [.. Enumerable.Range(0, count).Select(static i => $"f{i}")];
        for (var i = 1; i < count; i++)
            _source.Call("HSETEX", "h", "EXAT", $"{4_000_000_000 + i}", "FIELDS", "1", fields[i], new string('v', 200));
        _source.Call("HSET", "h", fields[0], "stays");

        (await _source.RunAsync("export", FilePath)).ShouldBe(0, _source.Kv.Error);
        (await _target.RunAsync("import", FilePath)).ShouldBe(0, _target.Kv.Error);

        _target.Call(["HEXPIRETIME", "h", "FIELDS", $"{count}", .. fields]).Items.Select(static time => time.Integer)
            .ShouldBe(Enumerable.Range(0, count).Select(static i => i == 0 ? -1 : 4_000_000_000L + i));
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_string_beyond_the_limit_on_values_comes_back_in_parts()
    {
        const int limit = 8 * 1024 * 1024;
        using StoreServer source = new(limit), target = new(limit);
        foreach (var offset in (int[])[0, (1024 * 1024) - 2, limit + 5])
            source.Call("SETRANGE", "k", $"{offset}", "\u00ffpart");
        source.Call("PEXPIREAT", "k", "9000000000000");

        (await source.RunAsync("export", FilePath)).ShouldBe(0, source.Kv.Error);
        (await target.RunAsync("import", FilePath)).ShouldBe(0, target.Kv.Error);
        (await _target.RunAsync("import", FilePath)).ShouldBe(1, "its limit is lower");

        target.Kv.Output.ShouldBe("1 key imported, 0 skipped\n");
        target.Contents().SequenceEqual(source.Contents(), StringComparer.Ordinal).ShouldBeTrue();
        _target.Contents().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(300_000)]
    [InlineData(8 * 1024 * 1024)]
    [InlineData(9_000_000)]
    public async Task A_sparse_string_comes_back_sparse(int length)
    {
        const int limit = 8 * 1024 * 1024;
        using StoreServer source = new(limit), target = new(limit);
        source.Call("SETBIT", "k", "80000", "1");
        source.Call("SETBIT", "k", $"{(8 * length) - 1}", "0");
        source.Call("PEXPIREAT", "k", "9000000000000");

        (await source.RunAsync("export", FilePath)).ShouldBe(0, source.Kv.Error);
        (await target.RunAsync("import", FilePath)).ShouldBe(0, target.Kv.Error);

        target.Contents().SequenceEqual(source.Contents(), StringComparer.Ordinal).ShouldBeTrue();
        target.Call("MEMORY", "USAGE", "k").Integer.ShouldBeLessThan(32 * 1024);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_long_string_that_is_replaced_during_the_export_is_read_again(int atPart)
    {
        using StoreServer source = new(8 << 20), target = new(8 << 20);
        source.Call("SETRANGE", "k", "9000000", "x");
        source.BeforeCommand = words =>
            words[0] != "GETRANGE" || --atPart != 0 || !source.Call("SET", "k", "v").IsError;

        (await source.RunAsync("export", FilePath)).ShouldBe(0, source.Kv.Error);
        await target.RunAsync("import", FilePath);

        target.Call("GET", "k").ToString().ShouldBe("v");
    }

    [Fact]
    public async Task A_user_who_may_not_restore_imports_a_sparse_string_with_SET()
    {
        using StoreServer source = new(1 << 20), target = new(1 << 20);
        source.Call("SETBIT", "k", "800000", "1");
        target.Call("ACL", "SETUSER", "default", "-restore").ToString().ShouldBe("OK");

        (await source.RunAsync("export", FilePath)).ShouldBe(0, source.Kv.Error);
        (await target.RunAsync("import", FilePath)).ShouldBe(0, target.Kv.Error);

        target.Call("BITPOS", "k", "1").Integer.ShouldBe(800_000);
    }

    [Fact]
    public async Task Pending_entries_that_exceed_a_payload_are_claimed_and_those_of_deleted_entries_are_counted()
    {
        for (var i = 1; i <= 600; i++)
            _source.Call("XADD", "jobs", $"{i}-0", "n", "1");
        _source.Call("XGROUP", "CREATE", "jobs", "workers", "0");
        _source.Call("XREADGROUP", "GROUP", "workers", "w", "STREAMS", "jobs", ">");
        _source.Call("XDEL", "jobs", "600-0");
        await _source.RunAsync("export");

        (await _target.ImportAsync(_source.Kv.Output)).ShouldBe(1);

        _target.Kv.Output.ShouldContain("1 pending entries whose stream entries are deleted were left out");
        _source.Call("SELECT", "0");
        _source.Call("XACK", "jobs", "workers", "600-0");
        _target.Contents().ShouldBe(_source.Contents());
    }

    [Theory]
    [InlineData("1-0", "1-0")]
    [InlineData("2-0", "2-0")]
    [InlineData("1-0", "2-0")]
    public async Task Released_entries_come_back_released_and_the_others_with_their_times(string one, string other)
    {
        _source.Call("XGROUP", "CREATE", "jobs", "workers", "0", "MKSTREAM");
        _source.Call("XADD", "jobs", "1-0", "n", "1");
        _source.Call("XADD", "jobs", "2-0", "n", "2");
        _source.Call("XREADGROUP", "GROUP", "workers", "w", "STREAMS", "jobs", ">");
        _source.Call("XNACK", "jobs", "workers", "FATAL", "IDS", "2", one, other).Integer.ShouldBe(2);
        await _source.RunAsync("export");

        (await _target.ImportAsync(_source.Kv.Output)).ShouldBe(0);

        _target.Contents().ShouldBe(_source.Contents());
    }

    [Fact]
    public async Task Users_without_MULTI_and_TIME_can_export_and_import_pending_entries()
    {
        Fill("jobs", type: 5, members: 4);
        _target.Pass(60_000);
        _source.Call("ACL", "SETUSER", "default", "-multi");
        _target.Call("ACL", "SETUSER", "default", "-time", "-kvdata");

        (await _source.RunAsync("export", FilePath)).ShouldBe(0, _source.Kv.Error);
        (await _target.RunAsync("import", FilePath)).ShouldBe(0, _target.Kv.Error);

        _target.Contents().ShouldBe(_source.Contents());
    }

    [Fact]
    public async Task An_export_has_one_readable_line_for_each_key_that_matches()
    {
        _source.Call("SET", "user:0", "other database");
        _source.Call("SELECT", "2");
        _source.Call("HSET", "user:1", "photo", "\u00ff");
        _source.Call("SET", "other", "1");

        (await _source.RunAsync("export", "--match", "user:*", "--db", "2")).ShouldBe(0);

        _source.Kv.Output.Split('\n').ShouldBe(
        [
            """{"format":"kv-export","version":1}""",
            """{"db":2,"key":"user:1","type":"hash","value":{"photo":{"base64":"/w=="}}}""",
            """{"end":true,"keys":1}""",
            "",
        ]);
    }

    [Fact]
    public async Task An_export_that_is_cut_after_any_line_is_refused()
    {
        Fill("list", type: 2, members: 600);
        Fill("text", type: 0, members: 1);
        await _source.RunAsync("export");
        var lines = _source.Kv.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.Length.ShouldBe(5);

        for (var kept = 1; kept < lines.Length; kept++)
        {
            (await _target.ImportAsync(string.Join('\n', lines[..kept]) + "\n")).ShouldBe(1);
            _target.Kv.Error.ShouldContain($"line {kept}: the file ends here, but is incomplete");
        }
        _target.Contents().ShouldBeEmpty();
    }

    [Fact]
    public async Task A_collection_that_is_deleted_during_the_export_is_not_imported_in_part()
    {
        Fill("list", type: 2, members: 600);
        _source.BeforeCommand = words =>
            words is not ["LRANGE", _, not "0", _] || _source.Call("DEL", "list").Integer == 1;
        await _source.RunAsync("export");

        (await _target.ImportAsync(_source.Kv.Output)).ShouldBe(0);

        _target.Kv.Output.ShouldBe("0 keys imported, 1 skipped\n  deleted while it was read: 1\n");
        _target.Contents().ShouldBeEmpty();
    }

    [Fact]
    public async Task An_export_reports_a_repeated_ID_at_the_end_of_a_page()
    {
        var payload = LargeKeyTests.StreamWithRepeatedId(600, repeated: KeyReader.PageMembers);
        _source.Call("RESTORE", "x", "0", Encoding.Latin1.GetString(payload));

        (await _source.RunAsync("export")).ShouldBe(1);

        _source.Kv.Error.ShouldContain("1 stream entries were left out");
    }

    [Theory]
    [InlineData(":100\r\n", 3)]
    [InlineData(":5000000\r\n", 1)]
    [InlineData("-NOPERM no\r\n", 1)]
    public async Task An_export_reads_only_small_keys_together(string size, int expected)
    {
        // A stream is read when its turn comes, so the first one shows how many keys were started before.
        foreach (var key in (string[])["a", "b", "c"])
            Fill(key, type: 5, members: 1);
        List<string> commands = [];
        _source.Intercept = words =>
        {
            commands.Add(words[0]);
            return words[0] == "MEMORY" ? size : null;
        };

        (await _source.RunAsync("export")).ShouldBe(0);

        commands.TakeWhile(static name => name != "XINFO").Count(static name => name == "PEXPIRETIME")
            .ShouldBe(expected);
    }

    [Fact]
    public async Task An_export_does_not_overwrite_a_file()
    {
        await File.WriteAllTextAsync(FilePath, "mine");

        (await _source.RunAsync("export", FilePath)).ShouldBe(1);

        _source.Kv.Error.ShouldContain("already exists");
        (await File.ReadAllTextAsync(FilePath)).ShouldBe("mine");
    }

    [Fact]
    public async Task An_export_that_loses_its_connection_leaves_no_file()
    {
        _source.Call("SET", "a", "1");
        _source.BeforeCommand = static words => words is not ["SELECT", "2"];

        (await _source.RunAsync("export", FilePath)).ShouldBe(2);

        _source.Kv.Error.ShouldContain("stopped after 1 key; no file was written");
        Directory.GetFiles(_folder).ShouldBeEmpty();
    }

    private string Bytes() => _random.Next(2) == 0
        ? Awkward[_random.Next(Awkward.Length)]
        : new string([.. Enumerable.Range(0, _random.Next(12)).Select(_ => (char)_random.Next(256))]);

    private string Score() => _random.Next(2) == 0
        ? Scores[_random.Next(Scores.Length)]
        : _random.NextDouble().ToString("R", CultureInfo.InvariantCulture);

    private void Fill(string key, int type, int members)
    {
        for (var i = 1; i <= members; i++)
        {
            var name = members > 100 ? $"{Bytes()}{i}" : Bytes();
            _source.Call(type switch
            {
                0 => ["SET", key, Bytes()],
                1 => ["HSET", key, name, Bytes()],
                2 => ["RPUSH", key, name],
                3 => ["SADD", key, name],
                4 => ["ZADD", key, Score(), name],
                _ => ["XADD", key, $"{i}-{ulong.MaxValue - (ulong)i}", Bytes(), Bytes(), Bytes(), Bytes()],
            });
        }
        if (type == 5)
            AddGroups(key);
    }

    private void AddGroups(string key)
    {
        _source.Call("XGROUP", "CREATE", key, "unused", "$");
        var group = $"{Bytes()}g";
        _source.Call("XGROUP", "CREATE", key, group, "0");
        _source.Call("XGROUP", "CREATECONSUMER", key, group, "idle");
        for (var reads = 0; reads < 3; reads++)
        {
            _source.Pass(_random.Next(100));
            _source.Call("XREADGROUP", "GROUP", group, Bytes(), "COUNT", "2", "STREAMS", key, ">");
        }
        // It stays pending.
        _source.Call("XDEL", key, $"1-{ulong.MaxValue - 1}");
    }
}
