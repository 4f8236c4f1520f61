using System.Text;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Aof;
using KvStore.Migration.Import.Follow;
using KvStore.Migration.Import.Records;

namespace KvStore.Cli.Tests.Import.Redis;

public sealed class AofTests : IDisposable
{
    // The key n is 40, and expired in 1970.
    private const string Preamble = "REDIS0009\u00FA\u000Caof-preamble\u00C0\u0001"
        + "\u00FC\u0001\0\0\0\0\0\0\0\0\u0001n\u000240\u00FF\0\0\0\0\0\0\0\0";

    private const string Manifest = "file 1 seq 1 type i\nfile old seq 1 type h\n# note\n"
        + "type b file \"a b\" seq 2\nfile 2 seq 2 type i startoffset 7\n";

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-aof-").FullName;
    private readonly StoreServer _server = new()
    {
        Intercept = static words => words[0] switch
        {
            "CONSISTENCY" or "KVCLUSTER" => "+OK\r\n",
            "KVSHARDS" => "*2\r\n$6\r\ngroups\r\n*0\r\n",
            "FUNCTION" => "*0\r\n",
            _ => null,
        },
    };

    public void Dispose()
    {
        _server.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Deadlines_apply_after_the_log_and_an_open_transaction_is_left_out()
    {
        var log = Encoding.Latin1.GetBytes($"{Preamble}#TS:1\r\n"
            + Log("INCRBY n 2", "PERSIST n", "SET gone 1 PXAT 1", "INCR gone", "MULTI", "DEL n") + "*1\r\n$4\r\nEX");

        (await _server.ImportAsync(log, "--dry-run")).ShouldBe(0, _server.Kv.Error);
        (await _server.ImportAsync(log)).ShouldBe(0, _server.Kv.Error);
        _server.Kv.Error.ShouldContain("inside a transaction");
        (await _server.ImportAsync(log)).ShouldBe(1);
        _server.Kv.Error.ShouldContain("needs a target without keys");
        _server.Contents().ShouldBe(["0 n string -1 42"]);
    }

    [Fact]
    public async Task A_deleted_stream_id_that_an_older_Redis_has_used_again_is_imported()
    {
        var log = Log("XADD s 1-0 f a", "XADD s 5-0 f b", "XDEL s 5-0", "XSETID s 2-0", "XADD s 5-0 f c");

        (await _server.ImportAsync(Encoding.Latin1.GetBytes(log))).ShouldBe(0, _server.Kv.Error);

        _server.Call("XLEN", "s").Integer.ShouldBe(2);
    }

    [Theory]
    [InlineData("", 8)]
    [InlineData("", 1000)]
    [InlineData("#TS:1700000000\r\n", 8)]
    [InlineData("# converted\r\n", 1)]
    public async Task A_file_of_commands_is_recognised_whatever_comes_first(string annotation, int elements)
    {
        var log = annotation + Log($"RPUSH list {string.Join(' ', Enumerable.Range(0, elements))}") + "\r\n";

        (await _server.ImportAsync(Encoding.ASCII.GetBytes(log))).ShouldBe(0, _server.Kv.Error);
        _server.Contents().ShouldHaveSingleItem().ShouldStartWith("0 list list");
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r")]
    [InlineData("\r\r\n")]
    public async Task A_file_of_commands_with_other_line_ends_is_refused_for_them(string end)
    {
        (await _server.ImportAsync(Encoding.ASCII.GetBytes(Log("SET k v").ReplaceLineEndings(end)))).ShouldBe(1);

        _server.Kv.Error.ShouldContain("expected CRLF");
    }

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-16", "\r\n")]
    public async Task A_folder_is_replayed_from_its_base_and_each_part_starts_in_database_0(string encoding, string end)
    {
        WriteFolder(Log("SELECT 1", "SET k v"));
        File.WriteAllText($"{_folder}/a.manifest", Manifest.ReplaceLineEndings(end), Encoding.GetEncoding(encoding));

        (await _server.RunAsync("import", _folder)).ShouldBe(0, _server.Kv.Error);
        _server.Contents().ShouldBe(["0 n string -1 41", "1 k string -1 v"]);
    }

    [Theory]
    [InlineData("*2\r\n$3\r\nDE", "is not the last")]
    [InlineData("*1\r\n$5\r\nMULTI\r\n", "is not the last")]
    [InlineData("*1\r\n$4\r\nPING\r\n\0\0", "byte 14: expected '*'")]
    [InlineData("*1\r\n$4\r\nEVAL\r\n", "cannot be repeated")]
    [InlineData("*1\r\n$4\r\nVADD\r\n", "uses the command VADD")]
    [InlineData(null, "part 1 is missing")]
    public async Task A_faulty_part_is_found_before_anything_is_written(string? middle, string error)
    {
        WriteFolder(middle);

        (await _server.RunAsync("import", _folder)).ShouldBe(1);
        _server.Kv.Error.ShouldContain(error);
        _server.Contents().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("--format", "aof")]
    [InlineData("--dry-run")]
    public async Task A_key_that_would_be_skipped_is_found_before_anything_is_written(params string[] options)
    {
        var log = Preamble.Replace("\u00FF", "\u00FE\u0020\0\u0001k\u0001v\u00FF", StringComparison.Ordinal);

        (await _server.ImportAsync(Encoding.Latin1.GetBytes(log), options)).ShouldBe(1);
        _server.Kv.Error.ShouldContain(SkipReason.NoDatabase);
        _server.Contents().ShouldBeEmpty();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Only_an_eviction_during_the_import_fails_it(int evictions)
    {
        var (usual, evicted) = (_server.Intercept, 5);
        _server.Intercept = words =>
        {
            evicted += words[0] == "INCR" ? evictions : 0;
            return words switch
            {
                ["KVCLUSTER", "SHOW"] => "*2\r\n+members\r\n*1\r\n*2\r\n+name\r\n+n2\r\n",
                ["KVCLUSTER", "ON", "n2", ..] => $"+evicted_keys:{evicted}\r\n",
                _ => usual(words),
            };
        };

        (await _server.ImportAsync(Log("INCR n"), "--format", "aof")).ShouldBe(evictions, _server.Kv.Error);
    }

    [Fact]
    public async Task The_connection_that_was_idle_during_the_check_is_not_used_again()
    {
        var setups = 0;
        _server.BeforeCommand = words => (setups += words[0] == "KVSHARDS" ? 1 : 0) > 1 || words[0] != "DBSIZE";

        (await _server.ImportAsync(Log("INCR n"), "--format", "aof")).ShouldBe(0, _server.Kv.Error);
    }

    [Fact]
    public async Task A_search_index_is_left_out_with_a_warning()
    {
        (await _server.ImportAsync(Log("FT.CREATE i SCHEMA f TAG"), "--format", "aof")).ShouldBe(0, _server.Kv.Error);
        _server.Kv.Error.ShouldContain(SkipReason.SearchIndexes);
    }

    [Fact]
    public void A_log_that_is_cut_at_any_byte_yields_exactly_its_whole_transactions()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var (random, log, writes) = (new Random(seed), "", new List<(string Text, int End)>());
            while (writes.Count < 6)
            {
                string[] unit = [.. Enumerable.Range(0, random.Next(3))
                    .Select(_ => $"SET k {random.GetString("*$#\r\n1", random.Next(12))}")];
                log += unit switch { [] => "#TS:17\r\n", [_] => Log(unit), _ => Log(["multi", .. unit, "exec"]) };
                writes.AddRange(unit.Select(text => (text, log.Length)));
            }
            for (var cut = 0; cut <= log.Length; cut++)
                Replay(log[..cut]).ShouldBe(writes.Where(w => w.End <= cut).Select(static w => w.Text), $"seed {seed}");
        }
    }

    [Fact]
    public void Random_damage_is_read_or_refused_with_a_message()
    {
        string[] names = ["SET", "HSETEX", "MSETEX", "RESTORE", "XADD", "PEXPIREAT", "SELECT", "MULTI"];
        string[] words = ["k", "1", "-1", "EXAT", "PXAT", "FIELDS", "IDMP", "MAXLEN", "4611686018427387904", ""];
        for (var seed = 0; seed < 3000; seed++)
        {
            var random = new Random(seed);
            var log = Log(string.Join(' ', [names[seed % names.Length], .. random.GetItems(words, random.Next(7))]));
            Action[] reads =
                [() => Replay(log), () => Replay(Damage(log)), () => AofManifest.Parse(Damage(Manifest).Split('\n'))];
            foreach (var error in reads.Select(Record.Exception))
                (error is null or DamagedInputException or FailedException).ShouldBeTrue($"seed {seed}: {error}");

            string Damage(string text) => text.Remove(random.Next(text.Length), 1)
                .Insert(random.Next(text.Length), random.GetString("*$#\r\n-0999\"\\ /\0\u00FF", random.Next(12)));
        }
    }

    internal static string Log(params string[] commands) => string.Concat(commands.Select(static c => c.Split(' '))
        .Select(static words => $"*{words.Length}\r\n{string.Concat(words.Select(w => $"${w.Length}\r\n{w}\r\n"))}"));

    private static IEnumerable<string> Replay(string log)
    {
        var reader = new AofReader(new MemoryStream(Encoding.Latin1.GetBytes(log)));
        var batch = new WriteStream(new(FollowPhase.Following, "", 0, 0), 16, static _ => { }).Take(reader.Read);
        return batch?.Commands.Select(static words => string.Join(' ', words)) ?? [];
    }

    private void WriteFolder(string? middle)
    {
        File.WriteAllText($"{_folder}/a.manifest", Manifest);
        File.WriteAllText($"{_folder}/temp-a.manifest", "");
        File.WriteAllText($"{_folder}/a b", Preamble, Encoding.Latin1);
        File.WriteAllText($"{_folder}/2", Log("INCR n", "PERSIST n") + "*2\r");
        if (middle is not null)
            File.WriteAllText($"{_folder}/1", middle);
    }
}
