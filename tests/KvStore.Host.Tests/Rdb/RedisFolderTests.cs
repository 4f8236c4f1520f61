using System.Diagnostics;
using KvStore.Backup.Redis;
using KvStore.Commands.Views;
using KvStore.Host.Tests.Configuration;
using KvStore.Hosting.Backups;
using KvStore.Node;
using KvStore.Node.Observation;

namespace KvStore.Host.Tests.Rdb;

public sealed class RedisFolderTests : IDisposable
{
    private static readonly DateTime Switch = new(2020, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly RedisConfFolder _dir = new();

    public void Dispose() => _dir.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void The_files_that_0_5_0_or_a_killed_start_left_in_place_are_kept_as_the_originals(int moves)
    {
        Put("dump.rdb", days: -1);
        Put("appendonlydir/log", days: -1);
        if (moves > 0)
            Should.Throw<OperationCanceledException>(() => Open().TakeOver(false, true, (_, _) => Kill(--moves)));

        TakeOver().Save(static file => file.Write("new"u8));

        Files().ShouldBe("appendonly.aof before-kvstore/appendonlydir/log before-kvstore/dump.rdb dump.rdb");
        RdbConcerns.OfFiles(TakeOver(), "").ShouldBeEmpty();

        static void Kill(int left) => new CancellationToken(canceled: left == 0).ThrowIfCancellationRequested();
    }

    [Fact]
    public void Files_that_are_put_there_later_are_named_and_never_overwritten()
    {
        var folder = TakeOver();
        for (var i = 0; i < 2; i++)
        {
            Put("dump.rdb", days: -1);
            folder.Save(static file => file.Write("new"u8));
        }
        Put("appendonlydir/log", days: 1);

        RdbConcerns.OfFiles(folder, "")[0].Remedy.ShouldContain($"kv import {_dir.PathOf("appendonlydir")}");
        RdbConcerns.OfFiles(TakeOver(), "").Count.ShouldBe(3);
        Files().ShouldBe(
            "appendonly.aof dump.rdb not-imported.2/dump.rdb not-imported/appendonlydir/log not-imported/dump.rdb");
    }

    [Fact]
    public void A_node_that_starts_without_data_keeps_its_last_save()
    {
        TakeOver().Save(static file => file.Write("new"u8));

        new RedisFolder(new(_dir.PathOf("dump.rdb")), "", "") { DataFolder = _dir.PathOf("data/new") }
            .TakeOver(false, false, static (_, _) => { });

        Files().ShouldBe("appendonly.aof not-imported/dump.rdb");
    }

    [Fact]
    public void A_node_without_a_data_folder_moves_files_at_its_first_save_and_keeps_one_earlier_save()
    {
        Put("dump.rdb", days: -1);
        Put("appendonlydir/log", days: -1);
        Start();
        Files().ShouldBe("appendonlydir/log dump.rdb");

        for (byte run = 1; run <= 3; run++)
        {
            var folder = Start();
            folder.Save(static file => file.WriteByte(0));
            folder.Save(file => file.WriteByte(run));
        }

        Files().ShouldBe("dump.rdb not-imported/appendonlydir/log not-imported/dump.rdb previous-run/dump.rdb");
        File.ReadAllBytes(_dir.PathOf("previous-run/dump.rdb")).ShouldBe([2]);

        RedisFolder Start()
        {
            var folder = new RedisFolder(new(_dir.PathOf("dump.rdb")), _dir.PathOf("appendonlydir"), "");
            folder.TakeOver(false, false, static (_, _) => { });
            return folder;
        }
    }

    [Fact]
    public async Task A_node_that_has_seen_a_Redis_in_its_folder_does_not_save_after_that_has_stopped()
    {
        // Only Linux shows the folders of other processes.
        if (!OperatingSystem.IsLinux())
            return;
        Put("dump.rdb", days: -1);
        var program = File.CreateSymbolicLink(_dir.PathOf("redis-server"), "/bin/sh").FullName;
        using var redis = Process.Start(new ProcessStartInfo(program, ["-c", "echo; read line"])
        {
            WorkingDirectory = _dir.PathOf("."),
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
        await redis.StandardOutput.ReadLineAsync();
        var folder = Open();
        Should.Throw<IOException>(() => folder.TakeOver(false, true, static (_, _) => { }));
        redis.StandardInput.Close();
        await redis.WaitForExitAsync();

        Should.Throw<IOException>(() => folder.Save(static file => file.Write("new"u8)));

        Files().ShouldBe("dump.rdb redis-server");
    }

    [Fact]
    public void The_single_AOF_of_Redis_6_leaves_no_file_that_a_job_could_copy()
    {
        Put("appendonly.aof", days: -1);
        TakeOver();
        TakeOver();
        Files().ShouldBe("before-kvstore/appendonly.aof");
        Directory.Exists(_dir.PathOf("appendonly.aof")).ShouldBeTrue();
    }

    [Fact]
    public void A_placeholder_is_never_taken_for_data_even_after_Redis_has_moved_it()
    {
        TakeOver();
        _dir.Settings(_dir.Dir + "appendonly yes\naof-load-truncated no").Import.ShouldBe(new ImportSettings
        {
            Aof = _dir.PathOf("appendonlydir/appendonly.aof.manifest"),
            RdbFile = _dir.PathOf("dump.rdb"),
        });
        _dir.Write("appendonlydir/appendonly.aof.manifest");
        File.Move(_dir.PathOf("appendonly.aof"), _dir.PathOf("appendonlydir/appendonly.aof"));

        TakeOver();

        Files().ShouldBe("appendonly.aof");
    }

    [Fact]
    public void A_node_without_Redis_s_configuration_names_a_file_that_is_newer_than_its_database()
    {
        Put("data/node/identity", days: 0);
        Put("data/appendonly.aof", days: -1);
        Put("data/node/dump.rdb", days: 1);

        UnloadedFiles.Near(_dir.PathOf("data/node"), new(), "a:1").ShouldHaveSingleItem()
            .Remedy.ShouldContain($"kv import {_dir.PathOf("data/node/dump.rdb")} --replace --at a:1");
    }

    [Theory]
    [InlineData("", "3600 1 300 100 60 10000")]
    [InlineData("save 9 1\nsave \"\"\nsave 900 1\nsave 60 5", "900 1 60 5")]
    [InlineData("save \"\"", "")]
    public void Redis_s_configuration_names_the_file_and_its_save_points(string text, string points)
    {
        var rdb = _dir.Settings($"{_dir.Dir}dbfilename a.rdb\n{text}").Rdb;
        (rdb.File, rdb.SavePoints).ShouldBe((_dir.PathOf("a.rdb"), points));
    }

    [Theory]
    [InlineData("", 9999, 9999, 0, false)]
    [InlineData("900 1 60 100", 59, 100, 0, false)]
    [InlineData("900 1 60 100", 60, 99, 0, false)]
    [InlineData("900 1 60 100", 60, 100, 6, true)]
    [InlineData("900 1 60 100", 60, 100, 7, false)]
    [InlineData("900 1 60 100", 900, 0, 0, false)]
    [InlineData("900 1 60 100", 3600, 0, 0, true)]
    public void A_save_is_due_at_a_save_point_unless_saves_would_take_a_tenth_of_the_time(
        string points, long seconds, long changes, long lastSeconds, bool isDue) =>
        SaveSchedule.IsDue(points, new RdbState(0) { LastMs = lastSeconds * 1000 }, seconds * 1000, changes, true)
            .ShouldBe(isDue);

    private void Put(string name, int days) => File.SetLastWriteTimeUtc(_dir.Write(name, name), Switch.AddDays(days));

    private RedisFolder Open() =>
        new(new(_dir.PathOf("dump.rdb")), _dir.PathOf("appendonlydir"), _dir.PathOf("appendonly.aof"))
        {
            DataFolder = _dir.PathOf("data/node"),
            CreatedAt = Switch,
        };

    private RedisFolder TakeOver()
    {
        var folder = Open();
        folder.TakeOver(hasImported: false, hadAof: true, static (_, _) => { });
        return folder;
    }

    private string Files() => string.Join(' ', Directory.GetFiles(_dir.PathOf("."), "*", SearchOption.AllDirectories)
        .Select(path => Path.GetRelativePath(_dir.PathOf("."), path).Replace('\\', '/'))
        .Where(static name => name is not (['.', ..] or "redis.conf")).Order(StringComparer.Ordinal));
}
