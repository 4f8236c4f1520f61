using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using KvStore.Cli.Errors;
using KvStore.Core.Backup;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Protocol.Resp;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Restores files that the test writes. Each character of a name is one byte.</summary>
public sealed class RestoreTests : IDisposable
{
    private const string FieldOfH = "\u00ff\u0010\u0001hf";
    private const string KeyInDatabase1 = "\u00ff\u0001k";

    private readonly string _file = Path.Combine(Path.GetTempPath(), $"set-aside-{Guid.NewGuid():n}.kvb");
    private readonly FakeNode _node = new(
        "node-1", new(7), RequestLimits.Default with { MaxKeyBytes = 20, MaxValueBytes = 2000 });

    private readonly KvRun _kv = new();

    public void Dispose()
    {
        _node.Dispose();
        File.Delete(_file);
    }

    [Fact]
    public async Task A_missing_file_is_named()
    {
        (await RestoreAsync()).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldBe($"kv: there is no file {_file}\n");
    }

    [Theory]
    [InlineData("a key of 21 bytes....", 1, "key of 21 bytes exceeds kv.limits.key")]
    [InlineData("large", 2001, "value of 2001 bytes exceeds kv.limits.value")]
    [InlineData(FieldOfH, 2000, "kv.limits.value")]
    public async Task An_entry_beyond_a_limit_is_found_before_anything_is_removed(string name, int bytes, string error)
    {
        Write(2, ("first", "1"), (name, new string('v', bytes)));
        (await RefusedAsync()).ShouldStartWith("kv: nothing was changed: the node would refuse ");
        _kv.Error.ShouldContain(error);
        await _kv.RunAsync(_node.Port, "KVDATA", "IMPORT", "a key of 21 bytes....", "v", "0");
        _kv.Error.ShouldContain("kv.limits.key", customMessage: "the node enforces the limit too");
    }

    [Fact]
    public async Task A_backup_beyond_the_memory_limit_is_found_before_anything_is_removed()
    {
        Write(2, [.. Enumerable.Range(0, 20).Select(static i => ($"key{i}", new string('v', 1000)))]);
        _node.Replica.Administration.ChangeMemoryLimit(
            _node.Replica.Data.MemoryBytes + 10_000, EvictionPolicy.NoEviction);
        (await RefusedAsync()).ShouldStartWith("kv: nothing was changed: the backup needs ");
    }

    [Fact]
    public async Task A_node_that_evicts_takes_a_backup_beyond_its_memory_with_a_warning()
    {
        Write(2, [.. Enumerable.Range(0, 20).Select(static i => ($"key{i}", new string('v', 1000)))]);
        _node.Replica.Administration.ChangeMemoryLimit(
            _node.Replica.Data.MemoryBytes + 10_000, EvictionPolicy.AllKeysLru);
        (await RestoreAsync()).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Error.ShouldEndWith("the node will evict some of the keys\n");
    }

    [Fact]
    public async Task A_full_node_can_be_replaced_by_a_backup_that_fits()
    {
        Write(2, ("a", "1"));
        _node.Replica.Administration.ChangeMemoryLimit(_node.Replica.Data.MemoryBytes + 100, EvictionPolicy.NoEviction);
        _node.Replica.Writes.Set("large"u8, new byte[1000]);
        (await RestoreAsync("--merge")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldContain("OOM");
        (await RestoreAsync("--replace")).ShouldBe(ExitCode.Ok, _kv.Error);
        (Get("a"), Get("large")).ShouldBe(("1", null));
    }

    [Fact]
    public async Task A_user_who_may_flush_but_not_import_removes_nothing()
    {
        Write(2, ("a", "1"));
        await _kv.RunAsync(_node.Port, "ACL", "SETUSER", "default", "-kvdata|import");
        (await RefusedAsync()).ShouldContain("NOPERM");
    }

    [Theory]
    [InlineData("--replace")]
    [InlineData("--merge")]
    [InlineData("--newer")]
    public async Task An_interrupted_restore_is_completed_by_the_same_command(string mode)
    {
        Write(2, [.. Enumerable.Range(0, 2000).Select(static i => ($"key{i}", "v"))]);
        _node.OnBatch = () => _node.WriteRefusal = _node.Replica.Data.Count > 0 ? "MISCONF the disk is full" : null;
        (await RestoreAsync(mode)).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldEndWith($"run it again with {mode}\n");
        _node.OnBatch = () => _node.WriteRefusal = null;
        (await RestoreAsync(mode)).ShouldBe(ExitCode.Ok, _kv.Error);
        _node.Replica.Data.Count.ShouldBe(2000);
    }

    [Theory]
    [InlineData(ExitCode.ErrorReply)]
    [InlineData(ExitCode.Ok, "--allow-partial")]
    public async Task A_restore_that_skips_a_clients_key_fails_unless_that_is_accepted(int code, params string[] flags)
    {
        Write(2, ("a", "1"), ("b", "2"));
        _node.OnBatch = () => Set(_node.Logged.Contains("KVDATA IMPORT CHECK") ? ["a"] : []);

        (await RestoreAsync(["--merge", .. flags])).ShouldBe(code, _kv.Error);

        _kv.Output.ShouldBe("1 key restored, 1 kept as they are\n");
        (Get("a"), Get("b")).ShouldBe(("live", "2"));
    }

    [Theory]
    [InlineData(ExitCode.ErrorReply, null, "live")]
    [InlineData(ExitCode.Ok, "1", null, "--allow-partial")]
    [InlineData(ExitCode.Ok, "1", null, "--overwrite")]
    public async Task A_write_during_the_check_is_replaced_only_on_request(
        int code, string? restored, string? written, params string[] flags)
    {
        Write(2, ("a", "1"));
        _node.OnBatch = () =>
        {
            if (!_node.Logged.Contains("KVDATA IMPORT CHECK"))
                return;
            Set("new");
            _node.OnBatch = null;
        };

        (await RestoreAsync(["--replace", .. flags])).ShouldBe(code, _kv.Error);

        (Get("a"), Get("new")).ShouldBe((restored, written));
    }

    [Fact]
    public async Task A_user_whose_restore_could_overwrite_new_writes_is_refused_unless_that_is_accepted()
    {
        Write(2, ("a", "1"));
        await _kv.RunAsync(_node.Port, "ACL", "SETUSER", "default", "-kvdata|publish");

        (await RefusedAsync()).ShouldContain("+kvdata|mark +kvdata|stage +kvdata|publish");

        (await RestoreAsync("--replace", "--allow-partial")).ShouldBe(ExitCode.Ok, _kv.Error);
        Get("a").ShouldBe("1");
    }

    [Fact]
    public async Task A_restore_is_logged_once_and_without_its_entries()
    {
        Write(2, ("a", "secret"), ("b", "secret"));
        (await RestoreAsync()).ShouldBe(ExitCode.Ok, _kv.Error);
        _node.Logged.ShouldBe(["KVDATA IMPORT CHECK"]);
    }

    [Fact]
    public async Task Newer_writes_only_entries_that_are_later_than_what_the_database_has()
    {
        string[] names = ["absent", "older", "older-deleted", "same", "later", "deleted"];
        Set("older", "older-deleted", "deleted");
        _node.Replica.Writes.Delete("older-deleted"u8);
        Set("same");
        Write(2, _node.Replica.Data.NewestVersion("same"u8), [.. names.Select(static name => (name, "backup"))]);
        Set("later");
        _node.Replica.Writes.Delete("deleted"u8);

        (await RestoreAsync("--newer")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("3 keys restored, 3 skipped (the database has the same or a later version)\n");
        names.Select(Get).ShouldBe(["backup", "backup", "backup", "live", "live", null]);
        (await RestoreAsync("--newer", "--json")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("""{"restored":0,"expired":0,"skipped":6}""" + "\n");
    }

    [Theory]
    [InlineData("h", FieldOfH)]
    [InlineData(FieldOfH, "h")]
    public async Task Newer_keeps_a_later_string_or_hash_in_the_place_of_the_other(string inBackup, string later)
    {
        Write(2, (inBackup, "backup"));
        Set(later);
        (await RestoreAsync("--newer")).ShouldBe(ExitCode.Ok, _kv.Error);
        (Get(inBackup), Get(later)).ShouldBe((null, "live"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Newer_does_not_undo_a_later_flush_or_deletion_of_the_hash(bool flushes)
    {
        Write(2, (FieldOfH, "backup"));
        Set(FieldOfH);
        if (flushes)
            _node.Replica.Writes.FlushAll();
        else
            _node.Replica.Writes.Delete("h"u8);
        (await RestoreAsync("--newer")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldStartWith("0 keys restored, 1 skipped");
    }

    [Theory]
    [InlineData("--newer")]
    [InlineData("--replace")]
    public async Task A_field_is_restored_with_its_deadline_unless_that_has_passed(string flag)
    {
        Write(4, ("\u00ff\u00e0\u0001h\0\0\u0002\0\0\0\0\0f", "v"), ("\u00ff\u00e0\u0001h\0\0\0\0\0\0\0\u0001g", "v"));

        (await RestoreAsync(flag)).ShouldBe(ExitCode.Ok, _kv.Error);

        _node.Replica.Data.CountMembers("h"u8).Live.ShouldBe(1);
        _node.Replica.Data.Live.FieldDeadlineOf([0xFF, 0x10, 1, .. "hf"u8]).ShouldBe(1L << 41);
    }

    [Fact]
    public async Task Newer_gives_a_missing_field_the_later_expiry_of_its_hash()
    {
        Write(2, (FieldOfH, "backup"));
        Set(FieldOfH + "2");
        _node.Replica.Writes.SetExpiry("h"u8, FakeNode.StartMs + 60_000);

        (await RestoreAsync("--newer")).ShouldBe(ExitCode.Ok, _kv.Error);

        (Get(FieldOfH), _node.Replica.Data.Live.ExpiryOfCollection("h"u8))
            .ShouldBe(("backup", FakeNode.StartMs + 60_000));
    }

    [Theory]
    [InlineData("--plain-keys", "\u00ff\0" + KeyInDatabase1)]
    [InlineData("--encoded-keys", KeyInDatabase1)]
    public async Task A_format_1_backup_with_two_readings_is_read_with_a_warning_or_as_told(string flag, string stored)
    {
        Write(1, (KeyInDatabase1, "v"));
        (await RestoreAsync()).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Error.ShouldContain("restore it again with --plain-keys");
        Get(KeyInDatabase1).ShouldBe("v");
        (await RestoreAsync("--replace", flag)).ShouldBe(ExitCode.Ok, _kv.Error);
        (Get(stored), _node.Replica.Data.EntryCount, _kv.Error).ShouldBe(("v", 1, ""));
    }

    [Theory]
    [InlineData("", "--plain-keys")]
    [InlineData("\u00ff\0", "--encoded-keys")]
    public async Task The_order_of_a_format_1_backup_shows_how_to_read_it(string prefix, string wrongFlag)
    {
        var names = Enumerable.Range(0, 20).Select(static i => KeyInDatabase1 + i).ToList();
        Write(1, [.. names.OrderBy(name => Slot.Of(Bytes(prefix + name))).Select(static name => (name, "v"))]);
        (await RefusedAsync(wrongFlag)).ShouldEndWith($"leave out {wrongFlag}\n");
        (await RestoreAsync("--replace")).ShouldBe(ExitCode.Ok, _kv.Error);
        names.ShouldAllBe(name => Get(prefix + name) == "v");
    }

    [Theory]
    [InlineData(1, "\u00ff")]
    [InlineData(1, "\u00ff\u00d8jpeg")]
    [InlineData(2, "\u00ff\0a")]
    [InlineData(1, "\u00ff\u0020\u0001km")]
    [InlineData(2, "\u00ff\u0020\u0001km")]
    public async Task A_name_that_is_no_storage_key_is_restored_as_the_key_that_it_spells(uint format, string name)
    {
        Write(format, (name, "v"));
        (await RestoreAsync()).ShouldBe(ExitCode.Ok, _kv.Error);
        Get("\u00ff\0" + name).ShouldBe("v");
    }

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private Task<int> RestoreAsync(params string[] flags) =>
        _kv.RunAsync(["restore", _file, "--at", _node.Port, .. flags]);

    private async Task<string> RefusedAsync(params string[] flags)
    {
        Set("kept");
        (await RestoreAsync(["--replace", .. flags])).ShouldBe(ExitCode.ErrorReply);
        (Get("kept"), _node.Replica.Data.EntryCount).ShouldBe(("live", 1));
        return _kv.Error;
    }

    private void Set(params string[] names) =>
        Array.ForEach(names, name => _node.Replica.Writes.Set(Bytes(name), "live"u8));

    private string? Get(string name) =>
        _node.Replica.Data.Live.TryGet(Bytes(name), out var entry) ? Encoding.Latin1.GetString(entry.Value) : null;

    private void Write(uint format, params (string Name, string Value)[] entries) =>
        Write(format, new VersionStamp(1, new(9)), entries);

    private void Write(uint format, VersionStamp version, (string Name, string Value)[] entries)
    {
        var output = new ArrayBufferWriter<byte>();
        var encoder = new BackupEncoder(output, FakeNode.StartMs);
        foreach (var (name, value) in entries)
            encoder.Add(new EntryRecord(RecordKind.Value, version, default, 0, Bytes(name), Bytes(value)));
        encoder.Complete();
        File.WriteAllBytes(_file, WithFormat(output.WrittenSpan.ToArray(), format));
    }

    // The encoder writes only the current format, and the header's checksum starts the chain of all others.
    private static byte[] WithFormat(Span<byte> file, uint format)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(file[8..], format);
        var checksum = Checksum(file[..20]);
        checksum.CopyTo(file[20..]);
        for (var rest = file[BackupFormat.HeaderBytes..]; !rest.IsEmpty;)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(rest);
            var end = BackupFormat.BlockHeadBytes + (length == 0 ? BackupFormat.TotalsBytes : length);
            checksum = Checksum([.. checksum, .. rest[..4], .. rest[8..end]]);
            checksum.CopyTo(rest[4..]);
            rest = rest[end..];
        }
        return file.ToArray();
    }

    private static byte[] Checksum(ReadOnlySpan<byte> bytes) =>
        BitConverter.GetBytes(Crc32c.Of(bytes));
}
