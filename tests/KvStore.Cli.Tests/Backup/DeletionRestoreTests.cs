using System.Text;
using KvStore.Cli.Errors;
using KvStore.Core.Backup;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Cli.Tests.Backup;

/// <summary>Restores a set-aside backup that a real node wrote; see <c>Fixtures/README.md</c>.</summary>
public sealed class DeletionRestoreTests : IDisposable
{
    private static readonly string Fixture =
        Path.Combine(Repository.Root, "tests", "KvStore.Cli.Tests", "Backup", "Fixtures", "format5-deletions.kvb");

    private readonly FakeNode _node = new("node-1", new(7));
    private readonly KvRun _kv = new();

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("--merge", "4 of 4", "h.new s.kept")]
    [InlineData("--newer", "3 of 4", "rewritten h.new h.later s.kept")]
    public async Task Deletions_spare_the_backups_members_and_with_newer_also_later_writes(
        string mode, string applied, string left)
    {
        var data = _node.Replica.Data;
        string[] names = ["gone", "rewritten", "h.old", "h.new", "h.later", "s.gone", "s.kept"];
        var createdAtMs = new BackupDecoder(await File.ReadAllBytesAsync(Fixture)).CreatedAtMs;
        foreach (var name in (string[])["gone", "h.old", "s.gone", "s.kept"])
            data.Writes.Set(NameOf(name), "v"u8);
        _node.Replica.Persistence.Restore(
            new ClockReservationItem((ulong)createdAtMs << HybridClock.CounterBits));
        data.Writes.Set(NameOf("rewritten"), "v"u8);
        data.Writes.Set(NameOf("h.later"), "v"u8);

        (await _kv.RunAsync("restore", Fixture, mode, "--at", _node.Port)).ShouldBe(ExitCode.Ok, _kv.Error);

        _kv.Output.ShouldContain($"{applied} deletions applied");
        string.Join(' ', names.Where(name => data.Live.TryGet(NameOf(name), out _))).ShouldBe(left);
    }

    [Fact]
    public async Task A_check_counts_the_deletions()
    {
        await _kv.RunAsync("backup", "--check", Fixture);
        _kv.Output.ShouldEndWith(", deletions: 4\n");
        await _kv.RunAsync("backup", "--check", Fixture, "--json");
        _kv.Output.ShouldEndWith(",\"deletions\":4}\n");
    }

    private static byte[] NameOf(string name) => name.Split('.') is [var key, var field]
        ? new StorageKey(0, Encoding.ASCII.GetBytes(key), KeyType.Hash, Encoding.ASCII.GetBytes(field)).ToArray()
        : Encoding.ASCII.GetBytes(name);
}
