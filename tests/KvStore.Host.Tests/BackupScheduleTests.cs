using KvStore.Backup;
using KvStore.Host.Backups;
using KvStore.Host.Tests.Web;
using KvStore.Node;
using KvStore.Node.Observation;
using Microsoft.Extensions.Time.Testing;

namespace KvStore.Host.Tests;

public sealed class BackupScheduleTests : IDisposable
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("kv-schedule-").FullName;
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_node_with_a_password_backs_up_when_due_reports_failures_and_keeps_the_newest()
    {
        await using var node = await ApiNode.StartAsync("kv.clients.password = secret");
        using var client = node.Client("default:secret");
        await client.RunAsync("SET k v", "CONFIG SET maxmemory-policy allkeys-lru");
        var (folder, endpoints) = (Path.Combine(_folder, "backups"), node.Node.Endpoints);
        var settings = new BackupSettings { Folder = folder, Interval = Hour, Keep = 2, IncludesSettings = true };
        await using var schedule = new BackupSchedule(settings, endpoints, node.Node.System.Log, _time);
        File.WriteAllText(folder, "in the way");
        await schedule.TakeIfDueAsync(default);
        endpoints.Backups().LastError.ShouldContain(folder);
        (await client.RunAsync("INFO persistence")).ShouldContain("backup_last_age_seconds:-1");
        File.Delete(folder);

        for (var halfHours = 0; halfHours < 5; halfHours++, _time.Advance(Hour / 2))
            await schedule.TakeIfDueAsync(default);
        await using var restarted = new BackupSchedule(settings, endpoints, node.Node.System.Log, _time);

        (await restarted.TakeIfDueAsync(default)).ShouldBe(Hour / 2);
        endpoints.Backups().ShouldBe(new BackupFigures(3600, 1800, ""));
        var files = Directory.GetFiles(folder).Order().ToList();
        files.Select(static path => path[^11..]).ShouldBe(["010000Z.kvb", "020000Z.kvb"]);
        using var file = new BackupReader(files[1]);
        RestorePlan.Verify(file, hasPlainKeys: null, static _ => { }).Keys.ShouldBe(1);
        file.Settings.ShouldHaveSingleItem().ShouldBe("maxmemory-policy allkeys-lru"u8.ToArray());
        file.Users.ShouldBeEmpty();
    }

    [Fact]
    public void A_node_deletes_only_its_own_older_files_of_its_database()
    {
        var (own, now) = (new BackupFolder(_folder, "n1", generation: 7), _time.GetUtcNow());
        var (old, peers) = (own.PathAt(now - Hour), new BackupFolder(_folder, "n10", 7).PathAt(now - Hour));
        string[] kept =
        [
            own.PathAt(now), own.PathAt(now + Hour), old + ".kvb", peers, peers + ".tmp",
            new BackupFolder(_folder, "n1", 8).PathAt(now - Hour), Path.Combine(_folder, "kvstore-backup.kvb"),
        ];
        foreach (var path in (string[])[.. kept, old, old + ".tmp"])
            File.WriteAllText(path, "");

        own.DeleteUnfinished();
        own.Prune(keep: 1, now);

        Directory.GetFiles(_folder).ShouldBe(kept, ignoreOrder: true);
        own.Newest(now).ShouldBe(now);
    }
}
