using KvStore.Cli.Tests.Import.Redis;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using KvStore.Testing;

namespace KvStore.EndToEnd.Tests.Migration;

/// <summary>An export while n3 has acknowledged a write that the other nodes lack.</summary>
[Trait("Category", "Slow")]
public sealed class ExportAbsenceTests : IAsyncLifetime
{
    /// <summary>The permissions that docs/reference/import-formats.md asks for.</summary>
    private const string Rules =
        "~* +@read +@connection +info +time +session +kvcluster +function|dump +function|list";

    private RealServer _server = null!;
    private KvConnection _target = null!;
    private KvTestCluster? _cluster;
    private ProductProcess? _follower;

    private KvTestCluster Cluster => _cluster!;

    private ProductProcess Follower => _follower!;

    public async Task InitializeAsync() => _target = await (_server = new("redis-server")).ConnectAsync();

    public async Task DisposeAsync()
    {
        await (_follower?.DisposeAsync() ?? default);
        await (_cluster?.DisposeAsync() ?? default);
        _target.Dispose();
        _server.Dispose();
    }

    [ProgramsFact("redis-server")]
    public async Task A_finish_names_a_cut_off_node_and_is_safe_only_once_its_writes_have_arrived()
    {
        await DivergeAsync();

        (await FinishAsync(1)).ShouldContain("not safe to switch: n3 is absent");
        await Follower.WaitForLineAsync(static line => line.Contains("n3 is absent", StringComparison.Ordinal));

        await HealAndFinishAsync();
    }

    [ProgramsFact("redis-server")]
    public async Task A_finish_names_a_node_that_the_voters_forgot_until_it_has_merged_its_writes()
    {
        await DivergeAsync("kv.replication.forget-after = 5s");
        await Cluster[0].Client.ExecuteAsync("DEL", "common");
        await Eventually.AreTrueAsync(
            async () => $"{await Cluster[0].Client.ExecuteAsync("KVDATA", "REPLICAS")}"
                .Contains("forgotten", StringComparison.Ordinal),
            () => "n3 is not forgotten");

        (await FinishAsync(1)).ShouldContain("the voters have forgotten n3");

        await HealAndFinishAsync();
    }

    [ProgramsFact("redis-server")]
    public async Task A_finish_without_a_dead_node_needs_force_and_is_not_called_safe()
    {
        await DivergeAsync();
        await Cluster.CrashAsync(Cluster[2]);

        (await FinishAsync(1)).ShouldContain("n3 is absent");
        var forced = await FinishAsync(0, "--force");

        forced.ShouldContain("absent node");
        forced.ShouldNotContain("safe");
        (await _target.SayAsync("KEYS *")).ToString().ShouldBe("[common]");
    }

    private async Task DivergeAsync(string? hocon = null)
    {
        _cluster = await KvTestCluster.StartAsync(3, options => options.Hocon = hocon);
        await Cluster[0].Client.ExecuteAsync(["ACL", "SETUSER", "export", "on", ">secret", .. Rules.Split(' ')]);
        await Cluster[0].Client.ExecuteAsync("SET", "common", 1);
        await Cluster.WaitForConvergenceAsync();
        _follower = StartKv("--follow");
        await Follower.WaitForLineAsync(static line => line.Contains("caught up", StringComparison.Ordinal));
        using var cutOff = await KvConnection.OpenAsync(new("127.0.0.1", Cluster[2].Port));
        await cutOff.SayAsync("CONSISTENCY one");
        Cluster.Isolate(Cluster[2]);
        await cutOff.SayAsync("SET lonely 1");
        await Cluster.WaitUntilReadyAsync();
    }

    // The finish runs while n3 returns. It may refuse, but whenever it succeeds, the target must have the write.
    private async Task HealAndFinishAsync()
    {
        var healed = Cluster.HealAsync();
        var output = "";
        await Eventually.AreTrueAsync(
            async () =>
            {
                await using var kv = StartKv("--finish");
                var exitCode = await kv.WaitForExitAsync();
                output = kv.Output;
                return exitCode == 0;
            },
            () => $"{output}\n{Follower.Output}");
        await healed;

        output.ShouldContain("safe to switch: the target has");
        (await _target.SayAsync("EXISTS lonely")).Integer.ShouldBe(1);
    }

    private async Task<string> FinishAsync(int exitCode, params string[] flags)
    {
        await using var kv = StartKv(["--finish", .. flags]);
        (await kv.WaitForExitAsync()).ShouldBe(exitCode, $"{kv.Output}\n{Follower.Output}");
        return kv.Output;
    }

    private ProductProcess StartKv(params string[] flags) => ProductProcess.StartBy(
        ["env", "REDISCLI_AUTH=secret"],
        "kv",
        [
            "export", .. flags, $"redis://:{RealServer.Password}@127.0.0.1:{_server.Port}",
            "--at", $"{Cluster[0].Port}", "--user", "export", "--timeout", "60",
        ]);
}
