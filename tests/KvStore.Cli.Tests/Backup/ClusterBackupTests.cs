using KvStore.Cli.Errors;

namespace KvStore.Cli.Tests.Backup;

/// <summary>The pins in a backup, and the warning of a stale one.</summary>
public sealed class ClusterBackupTests : IDisposable
{
    private readonly KvRun _kv = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-backup-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [InlineData("g1-1", 0, true)]
    [InlineData("g1-1", 10_000, true)]
    [InlineData("g1-3", 10_000, false)]
    public async Task A_backup_warns_if_its_node_is_cut_off(string cutOff, int sinceMs, bool warns)
    {
        using var cluster = new FakeCluster("g1-1", "g1-2", "g1-3");
        cluster.Net.Split(cluster[cutOff].Replica);
        cluster.Pass(sinceMs + 100);

        _kv.OnPause = () => cluster.Pass(100);
        var code = await _kv.RunAsync("backup", $"{_folder}/first", "--at", cluster["g1-1"].Port);
        await RunAsync(cluster, $"backup {_folder} --exact --json --allow-partial");

        code.ShouldBe(warns ? 1 : 0);
        _kv.Error.Contains("g1-1 hears no majority", StringComparison.Ordinal).ShouldBe(warns, _kv.Error);
        _kv.Output.Contains("\"stale\":true", StringComparison.Ordinal).ShouldBe(warns);
    }

    [Fact]
    public async Task A_backup_waits_for_a_write_that_its_node_has_not_heard_of()
    {
        using var cluster = new FakeCluster("g1-1", "g1-2", "g1-3");
        cluster.Net.Loses = (_, to, _) => to == cluster["g1-1"].Replica.Incarnation;
        cluster.Net.Turn(cluster["g1-2"].Replica, static replica => replica.Writes.Set("k"u8, "v"u8));
        cluster.Pass(200);
        cluster.Net.Loses = static (_, _, _) => false;

        await RunAsync(cluster, $"backup {_folder} --exact");

        _kv.Output.ShouldStartWith("1 key,");
        _kv.Error.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("g2-1", null, "", "0 a: g2, 0 b: g2, 1  g1")]
    [InlineData("g2-1", null, " --newer", "0 a: g2, 0 b: g2, 1  g1")]
    [InlineData("g2-1", null, " --without-pins", "")]
    [InlineData("g2-1", "a:", "", "0 a: g1, 0 b: g1, 1  g1")]
    [InlineData("g3-1", null, "", "0 a: g1, 0 b: g1, 1  g1")]
    [InlineData("g1-2", null, "", "0 a: g1, 0 b: g1, 1  g1")]
    public async Task A_restore_brings_pins_back_and_keeps_those_of_one_group_together(
        string secondNode, string? present, string flag, string pins)
    {
        using var source = new FakeCluster("g1-1", "g2-1");
        await RunAsync(source, "shards pin a: --group g2", "shards pin b:", "shards pin --db 1 --group g1");
        await RunAsync(source, $"backup {_folder}");
        using var target = new FakeCluster("g1-1", secondNode);
        await RunAsync(target, "rebalance --yes");
        if (present is not null)
            await RunAsync(target, $"shards pin {present}");

        await RunAsync(target, $"restore {_folder}{flag}");

        PinsOf(target).ShouldBe(pins);
    }

    [Theory]
    [InlineData("+kvshards", "0 bull: g1, 1  g1", "", ExitCode.Ok)]
    [InlineData("-kvshards", "", "run kv shards pin 'bull:'", ExitCode.ErrorReply)]
    public async Task A_file_of_format_6_is_restored_with_the_pins_that_the_user_may_add(
        string rule, string pins, string warning, int exitCode)
    {
        using var cluster = new FakeCluster("g1-1");
        _kv.OnPause = () => cluster.Pass(100);
        var port = cluster["g1-1"].Port;
        var path = Path.Combine(Repository.Root, "tests/KvStore.Cli.Tests/Backup/Fixtures/format6.kvb");
        await _kv.RunAsync(port, "ACL", "SETUSER", "default", rule);

        (await _kv.RunAsync("restore", path, "--at", port)).ShouldBe(exitCode, _kv.Error);

        _kv.Output.ShouldEndWith("2 keys restored\n");
        _kv.Error.ShouldContain(warning);
        PinsOf(cluster).ShouldBe(pins);
    }

    private static string PinsOf(FakeCluster cluster) => string.Join(", ", cluster["g1-1"].Replica.Groups.Map.Pins.All
        .Select(static pin => $"{pin.Database} {pin.Prefix} {pin.Group}").Order(StringComparer.Ordinal));

    private async Task RunAsync(FakeCluster cluster, params string[] lines)
    {
        _kv.OnPause = () => cluster.Pass(100);
        foreach (var line in lines)
        {
            (await _kv.RunAsync([.. line.Split(' '), "--at", cluster["g1-1"].Port])).ShouldBe(ExitCode.Ok, _kv.Error);
            cluster.Pass(600);
        }
    }
}
