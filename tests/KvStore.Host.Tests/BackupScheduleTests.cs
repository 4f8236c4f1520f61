using KvStore.Backup;
using KvStore.Backup.Storage;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Hosting.Backups;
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
        (await client.RunAsync("CONFIG SET requirepass changed")).ShouldContain("OK");
        using var afterChange = node.Client("default:changed");
        var (folder, endpoints) = (Path.Combine(_folder, "backups"), node.Node.Endpoints);
        var settings = new BackupSettings { Folder = folder, Interval = Hour, Keep = 2, IncludesSettings = true };
        await using var schedule = new BackupSchedule(settings, endpoints, node.Node.System.Log, _time);
        File.WriteAllText(folder, "in the way");
        await schedule.TakeIfDueAsync(default);
        endpoints.Backups().LastError.ShouldContain(folder);
        (await afterChange.RunAsync("INFO persistence")).ShouldContain("backup_last_age_seconds:-1");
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
        file.Users.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Old_files_stay_while_the_node_is_cut_off_and_after_another_group_has_lost_its_data()
    {
        await using var node = await ApiNode.StartAsync();
        var (endpoints, live, generation, changes) = (node.Node.Endpoints, 2, 7UL, false);
        var settings = new BackupSettings { Folder = _folder, Interval = Hour, Keep = 2 };
        await using var schedule = new BackupSchedule(settings, endpoints, node.Node.System.Log, _time)
        {
            ReadStatus = () => endpoints.Status! with
            {
                Upkeep = new() { Voters = new(3, live, 3) },
                Shards = WithSecondGroup(changes && Directory.GetFiles(_folder).Length > 2 ? 8 : generation),
            },
        };

        (await HoursKeptAfterAsync(3)).ShouldBe("01 02");
        live = 1;
        (await HoursKeptAfterAsync(3)).ShouldBe("01 02 03");
        endpoints.Backups().LastError.ShouldContain("no majority");
        live = 2;
        (await HoursKeptAfterAsync(1)).ShouldBe("03 06");
        generation = 0;
        (await HoursKeptAfterAsync(1)).ShouldBe("03 06");
        endpoints.Backups().LastError.ShouldContain("group g2");
        // The generation changes while the file of hour 8 is written.
        (generation, changes) = (7, true);
        (await HoursKeptAfterAsync(4)).ShouldBe("03 06 08 10 11");
        endpoints.Backups().LastError.ShouldBeEmpty();

        async Task<string> HoursKeptAfterAsync(int hours)
        {
            for (var hour = 0; hour < hours; hour++, _time.Advance(Hour))
                await schedule.TakeIfDueAsync(default);
            return string.Join(' ', Directory.GetFiles(_folder).Select(static path => path[^11..^9]).Order());
        }

        static ShardStatus WithSecondGroup(ulong data) => new(
            SlotMap.Initial.With(new GroupSlots("g2", RangeSet.Of(1), RangeSet.Of(1))),
            "g1",
            [new(new(new(9), 1, "m", "n9", "g2") { Generation = data, Traits = NodeTraits.Serving }, IsAlive: true)],
            groupSize: 1);
    }

    [Fact]
    public async Task A_node_deletes_only_its_own_older_files_of_its_database()
    {
        using var store = ObjectStore.Open(_folder);
        var (own, now) = (new BackupFolder(store, "n1", database: 7), _time.GetUtcNow());
        var (old, peers) = (own.PathAt(now - Hour), new BackupFolder(store, "n10", 7).PathAt(now - Hour));
        string[] kept =
        [
            own.PathAt(now), own.PathAt(now + Hour), old + ".kvb", peers, peers + ".tmp",
            new BackupFolder(store, "n1", 8).PathAt(now - Hour), Path.Combine(_folder, "kvstore-backup.kvb"),
        ];
        foreach (var path in (string[])[.. kept, old, old + ".tmp"])
            File.WriteAllText(path, "");

        await own.DeleteUnfinishedAsync(default);
        await own.PruneAsync(keep: 1, now, default);

        Directory.GetFiles(_folder).ShouldBe(kept, ignoreOrder: true);
        (await own.ListAsync(now, default)).ShouldBe([now]);
    }
}
