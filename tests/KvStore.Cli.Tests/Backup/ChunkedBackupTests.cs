using KvStore.Cli.Errors;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Backs up one node and restores into another. They share a clock, and an entry has 8,000 bytes.</summary>
public sealed class ChunkedBackupTests : IDisposable
{
    private readonly FakeNode _source = Start(7);
    private readonly FakeNode _target = Start(8);
    private readonly string _folder = Directory.CreateTempSubdirectory("kv-chunks-").FullName;
    private readonly KvRun _kv = new();
    private long _nowMs = FakeNode.StartMs;

    public void Dispose()
    {
        _source.Dispose();
        _target.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData("SET k older", 1)]
    [InlineData("SET k older", 30_000)]
    [InlineData("SETRANGE k 90000 older", 1)]
    [InlineData("SETRANGE k 90000 older", 30_000)]
    [InlineData("HSET k f older", 30_000)]
    public async Task Nothing_of_an_older_value_shows_through_a_newer_string(string older, int bytes)
    {
        await AskAsync(_target, older);
        await AskAsync(_source, $"SETRANGE k 20000 {new string('v', bytes)}");
        await AskAsync(_source, "PEXPIREAT k 9000000000000");

        (await CopyAsync("--newer")).ShouldStartWith("1 key restored, 0 skipped");

        await ShouldAgreeAsync();
        (await RunAsync(_target, "restore", _folder, "--newer")).ShouldStartWith("0 keys restored, 1 skipped");
    }

    [Theory]
    [InlineData("SET k later")]
    [InlineData("SETRANGE k 5000 later")]
    public async Task Nothing_of_an_older_string_is_added_to_a_later_value(string later)
    {
        await AskAsync(_source, $"APPEND k {new string('v', 30_000)}");
        await AskAsync(_target, later);
        var before = await AskAsync(_target, "GET k");

        (await CopyAsync("--newer")).ShouldStartWith("0 keys restored, 1 skipped");

        (await AskAsync(_target, "GET k")).ShouldBe(before);
    }

    [Theory]
    [InlineData(3_000)]
    [InlineData(30_000)]
    public async Task A_later_backup_replaces_the_whole_string_that_an_earlier_one_restored(int bytes)
    {
        await AskAsync(_source, $"APPEND k {new string('v', bytes)}");
        await RunAsync(_source, "backup", _folder);
        await AskAsync(_source, $"APPEND k {new string('w', bytes)}");
        await RunAsync(_target, "restore", _folder);
        await AskAsync(_source, "APPEND k last");
        File.Delete(Directory.GetFiles(_folder).Single());

        await CopyAsync("--newer");

        await ShouldAgreeAsync();
    }

    [Theory]
    [InlineData("--newer")]
    [InlineData("--merge")]
    public async Task An_interrupted_restore_is_completed_by_the_next(string mode)
    {
        await RefuseWholeKeysAsync();
        await AskAsync(_target, "SET k older");
        await AskAsync(_source, $"SETRANGE k 5000 {new string('v', 300_000)}");
        await RunAsync(_source, "backup", _folder);
        _target.OnBatch = () =>
            _target.WriteRefusal = _target.Replica.Data.CountMembers("k"u8).Live > 0 ? "MISCONF disk full" : null;
        (await _kv.RunAsync(["restore", _folder, mode, "--allow-partial", "--at", _target.Port]))
            .ShouldBe(ExitCode.ErrorReply);
        (_target.OnBatch, _target.WriteRefusal) = (null, null);

        await RunAsync(_target, "restore", _folder, mode, "--allow-partial");

        await ShouldAgreeAsync();
    }

    [Theory]
    [InlineData("--newer", ExitCode.Ok)]
    [InlineData("--merge", ExitCode.ErrorReply)]
    public async Task A_value_that_a_client_sets_during_a_restore_gets_no_further_chunks(string mode, int exitCode)
    {
        await RefuseWholeKeysAsync();
        await AskAsync(_source, $"APPEND k {new string('v', 300_000)}");
        await RunAsync(_source, "backup", _folder);
        _target.OnBatch = () =>
        {
            if (_target.Replica.Data.CountMembers("k"u8).Live == 0)
                return;
            _target.Replica.Writes.Set("k"u8, "mine"u8);
            _target.OnBatch = null;
        };

        (await _kv.RunAsync(["restore", _folder, mode, "--allow-partial", "--at", _target.Port])).ShouldBe(exitCode);

        (await AskAsync(_target, "STRLEN k")).ShouldEndWith("4");
    }

    [Fact]
    public async Task A_string_that_is_deleted_between_two_pages_leaves_no_part_in_the_backup()
    {
        await AskAsync(_source, "SETRANGE k 5999999 x");
        await AskAsync(_source, "BITOP NOT k k");
        Directory.Delete(_folder);
        // The folder is created when the first page has arrived.
        _source.OnBatch = () => _ = Directory.Exists(_folder) && _source.Replica.Writes.Delete("k"u8);

        await CopyAsync("--merge");

        (await AskAsync(_source, "EXISTS k")).ShouldEndWith("0");
        (await AskAsync(_target, "EXISTS k")).ShouldEndWith("0");
    }

    // A user without this permission restores a string part by part.
    private async Task RefuseWholeKeysAsync() => await AskAsync(_target, "ACL SETUSER default -kvdata|mark");

    private static FakeNode Start(ulong id) => new(
        $"n{id}", new Replica(new ReplicaSettings { LongestBytes = (100, 8_000) }, new(id), id, $"n{id}"), null);

    private async Task ShouldAgreeAsync()
    {
        foreach (var read in (string[])["STRLEN k", "BITCOUNT k", "GET k", "PEXPIRETIME k"])
            (await AskAsync(_target, read)).ShouldBe(await AskAsync(_source, read), read);
    }

    private async Task<string> CopyAsync(string mode)
    {
        await RunAsync(_source, "backup", _folder);
        return await RunAsync(_target, "restore", _folder, mode);
    }

    private Task<string> AskAsync(FakeNode node, string command) => KvAsync([node.Port, .. command.Split(' ')]);

    private Task<string> RunAsync(FakeNode node, params string[] words) => KvAsync([.. words, "--at", node.Port]);

    private async Task<string> KvAsync(string[] words)
    {
        _nowMs += 10;
        _source.Replica.Advance(_nowMs);
        _target.Replica.Advance(_nowMs);
        (await _kv.RunAsync(words)).ShouldBe(ExitCode.Ok, _kv.Error);
        return _kv.Output.TrimEnd();
    }
}
