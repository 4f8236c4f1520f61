using System.Buffers;
using System.Text;
using KvStore.Cli.Errors;
using KvStore.Core.Backup;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Files that real nodes wrote; see <c>Fixtures/README.md</c>.</summary>
public sealed class BackupFixtureTests : IDisposable
{
    private readonly FakeNode _node = new("node-1", new(7));
    private readonly KvRun _kv = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData(3, 3, "0")]
    [InlineData(4, 4, "104857604")]
    [InlineData(5, 4, "104857604")]
    public async Task A_backup_of_each_format_is_restored(int format, int keys, string hugeLength)
    {
        (await RunAsync("restore", PathOf(format), "--data-only")).ShouldBe($"{keys} keys restored");

        (await AskAsync("GET", "text")).ShouldContain("plain");
        (await AskAsync("LLEN", "list")).ShouldEndWith("2");
        (await AskAsync("GETRANGE", "long", "5120", "-1")).ShouldContain("tail");
        (await AskAsync("PEXPIRETIME", "long")).ShouldEndWith("9000000000000");
        (await AskAsync("STRLEN", "huge")).ShouldEndWith(hugeLength);
    }

    // This pins the hash function and the positions of the bits.
    [Fact]
    public async Task Bloom_filters_have_the_items_of_the_build_that_wrote_them()
    {
        (await RunAsync("restore", PathOf(8))).ShouldBe("2 keys restored");

        foreach (var key in (string[])["grown", "precise"])
        {
            await AskAsync(["BF.MADD", key, .. Enumerable.Range(0, 301).Select(static n => new string('x', n))]);
            (await AskAsync("BF.CARD", key)).ShouldEndWith("301");
        }
        (await AskAsync("PEXPIRETIME", "precise")).ShouldEndWith("9000000000000");
    }

    [Fact]
    public async Task Active_times_of_consumers_are_restored()
    {
        await RunAsync("restore", PathOf(8, "-consumers"));

        (await AskAsync("XINFO", "CONSUMERS", "s", "g")).ShouldEndWith("-1");
    }

    [Fact]
    public async Task Databases_above_15_are_backed_up_and_exported_under_any_setting()
    {
        var folder = Directory.CreateTempSubdirectory();

        (await RunAsync("restore", PathOf(9))).ShouldBe("4 keys restored");
        (await RunAsync("backup", folder.FullName)).ShouldStartWith("4 keys");

        var file = await File.ReadAllBytesAsync(folder.GetFiles().Single().FullName);
        folder.Delete(recursive: true);
        file[BackupFormat.Magic.Length].ShouldBe((byte)BackupFormat.Version);
        var export = await RunAsync("export");
        export.ShouldContain("""{"db":16,"key":"text","type":"string","value":"sixteen"}""");
        export.ShouldContain("""{"db":1023,"key":"hash","type":"hash","value":[["f","v",9000000000000]]}""");
        (await _kv.RunAsync([_node.Port, "KVDATA", "EXPORT", "0", "FORMAT", "8"])).ShouldBe(ExitCode.ErrorReply);
    }

    [Fact]
    public async Task Exact_numbers_are_backed_up_and_exported_with_all_their_digits()
    {
        const string document = """{"Share":33.333333333333333333333333333}""";
        var folder = Directory.CreateTempSubdirectory();

        await RunAsync("restore", PathOf(10));
        await RunAsync("backup", folder.FullName);

        var file = await File.ReadAllBytesAsync(folder.GetFiles().Single().FullName);
        folder.Delete(recursive: true);
        file[BackupFormat.Magic.Length].ShouldBe((byte)10);
        (await RunAsync("export")).ShouldContain(document);
    }

    [Fact]
    public async Task A_merge_replaces_a_string_whole_although_the_backup_has_it_in_chunks()
    {
        await AskAsync("SET", "long", new string('x', 9_000));
        await AskAsync("SETRANGE", "huge", "2000", "x");

        (await RunAsync("restore", PathOf(4), "--merge")).ShouldBe("4 keys restored");

        (await AskAsync("STRLEN", "long")).ShouldEndWith("5124");
        (await AskAsync("BITPOS", "huge", "1", "5")).ShouldEndWith($"{(8L * 100 * 1024 * 1024) + 1}");
    }

    [Fact]
    public async Task A_database_with_keys_gets_the_users_of_a_backup_only_if_asked()
    {
        (await RunAsync("backup", "--check", PathOf(5)))
            .ShouldEndWith("keys: 4, function libraries: 0, users: 2, settings: 1");
        await RunAsync("restore", PathOf(5), "--data-only");
        await RunAsync("restore", PathOf(5), "--merge");
        _kv.Error.ShouldContain("of the backup's users not restored; --users restores all");
        (await AskAsync("ACL", "USERS")).ShouldNotContain("ann");

        await RunAsync("restore", PathOf(5), "--merge", "--users");

        (await AskAsync("ACL", "LIST")).ShouldContain("~a:* resetchannels -@all +get (~b:* resetchannels -@all +set)");
    }

    [Fact]
    public async Task A_backup_does_not_replace_a_default_user_of_the_configuration()
    {
        _node.HasConfiguredDefault = true;

        await RunAsync("restore", PathOf(5), "--data-only", "--users");

        _kv.Error.ShouldContain("warning: user default was not restored");
        _node.Replica.Definitions.Current.Users.Select(static user => user.Name).ShouldBe(["ann"]);
    }

    [Fact]
    public async Task An_index_that_the_node_refuses_is_named_and_the_keys_are_restored()
    {
        (await RunAsync("backup", "--check", PathOf(7))).ShouldEndWith("indexes and aliases: 2");

        (await _kv.RunAsync(["restore", PathOf(7), "--at", _node.Port])).ShouldBe(ExitCode.ErrorReply);

        _kv.Error.ShouldContain("index books was not restored");
        (await AskAsync("HGET", "book:1", "year")).ShouldContain("1965");
    }

    [Fact]
    public async Task A_backup_cannot_have_other_commands_run_in_place_of_an_index()
    {
        var (path, file) = (Path.GetTempFileName(), new ArrayBufferWriter<byte>());
        var encoder = new BackupEncoder(file, createdAtMs: 0);
        encoder.AddIndex(Encoding.Latin1.GetBytes(StoredCommands.Encode("SET", "k", "v")));
        encoder.Complete();
        await File.WriteAllBytesAsync(path, file.WrittenMemory);

        await _kv.RunAsync(["restore", path, "--at", _node.Port]);
        File.Delete(path);

        _kv.Error.ShouldContain("has a damaged search index");
        _node.Requests.ShouldBeEmpty();
    }

    private static string PathOf(int format, string topic = "") =>
        Path.Combine(Repository.Root, "tests", "KvStore.Cli.Tests", "Backup", "Fixtures", $"format{format}{topic}.kvb");

    private async Task<string> AskAsync(params string[] command)
    {
        (await _kv.RunAsync([_node.Port, .. command])).ShouldBe(ExitCode.Ok, _kv.Error);
        return _kv.Output.TrimEnd();
    }

    private async Task<string> RunAsync(params string[] words)
    {
        (await _kv.RunAsync([.. words, "--at", _node.Port])).ShouldBe(ExitCode.Ok, _kv.Error);
        return _kv.Output.TrimEnd();
    }
}
