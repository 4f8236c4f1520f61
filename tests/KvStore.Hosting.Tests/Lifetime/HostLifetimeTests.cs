using System.Diagnostics;
using System.Reflection;
using Akka.Actor;
using KvStore.Testing.Network;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace KvStore.Hosting.Tests.Lifetime;

public sealed class HostLifetimeTests : IDisposable
{
    private readonly TestApplications _apps = new();
    private readonly ReservedPort _seed = new();

    public void Dispose()
    {
        _apps.Dispose();
        _seed.Dispose();
    }

    [Fact]
    public async Task A_write_before_the_host_runs_starts_the_node_in_the_content_root()
    {
        await File.WriteAllTextAsync(Path.Combine(_apps.Root, "kv.conf"), "kv.clients.password-file = password");
        await File.WriteAllTextAsync(Path.Combine(_apps.Root, "password"), "secret");
        using var host = _apps.WithNode(static node => node.ConfigFile = "kv.conf");

        await ClientOf(host).IncrementAsync("n");
        await host.StartAsync();

        (await ClientOf(host).IncrementAsync("n")).ShouldBe(2);
        File.Exists(Path.Combine(_apps.Root, "data", "node", "identity")).ShouldBeTrue();
    }

    [Fact]
    public async Task A_write_that_cannot_start_the_node_fails_with_the_cause()
    {
        await File.WriteAllTextAsync(Path.Combine(_apps.Root, "occupied"), "");
        using var host = _apps.WithNode(static node => node.DataFolder = "occupied");

        (await Should.ThrowAsync<KvConnectionException>(ClientOf(host).SetAsync("k", "v"))).Message
            .ShouldMatch("cannot start.*occupied");
        await Should.ThrowAsync<KvNodeException>(host.StartAsync());
        (await Should.ThrowAsync<KvNodeException>(NodeOf(host).WaitUntilReadyAsync())).Message
            .ShouldMatch("cannot start.*occupied");
    }

    [Fact]
    public async Task A_folder_in_the_working_directory_is_still_found()
    {
        var relative = Path.GetFileName(_apps.Root);
        try
        {
            await using (var released = await KvNode.StartAsync(new() { DataFolder = relative }))
                await released.Client.IncrementAsync("n");
            using var host = _apps.WithNode(node => node.DataFolder = relative);
            await host.StartAsync();

            (await ClientOf(host).IncrementAsync("n")).ShouldBe(2);
        }
        finally
        {
            Directory.Delete(relative, recursive: true);
        }
    }

    [Theory]
    [InlineData("a", true, true)]
    [InlineData("node", true, false)]
    [InlineData("b", false, false)]
    public async Task Only_a_renamed_first_seed_warns_of_the_unnamed_nodes_data(string name, bool isFirst, bool warns)
    {
        var unnamed = Directory.CreateDirectory(Path.Combine(_apps.Root, "data", "node")).FullName;
        if (name != "node")
            await File.WriteAllTextAsync(Path.Combine(unnamed, "identity"), "");
        using var host = _apps.WithNode(node =>
            (node.Name, node.PeerPort, node.Seeds) = (name, isFirst ? _seed.Number : 0, [$"localhost:{_seed.Number}"]));

        await host.StartAsync();
        await host.StopAsync();

        _apps.Lines.Any(line => line.Contains($"ignores the data in {unnamed}")).ShouldBe(warns);
    }

    [Fact]
    public async Task A_copy_without_its_seed_says_why_it_refuses_commands()
    {
        using var host = _apps.WithNode(WithoutSeed);
        await host.StartAsync();

        (await Should.ThrowAsync<KvConnectionException>(ClientOf(host).SetAsync("k", "v"))).Message
            .ShouldContain(" s: the node ");
    }

    [Fact]
    public async Task The_startup_timeout_limits_the_wait_for_readiness_instead_of_the_clients_timeout()
    {
        using var host = _apps.WithNode(
            node =>
            {
                WithoutSeed(node);
                node.WaitUntilReady = true;
            },
            static limits => limits.StartupTimeout = TimeSpan.FromMilliseconds(500));

        (await Should.ThrowAsync<KvConnectionException>(ClientOf(host).SetAsync("k", "v"))).Message
            .ShouldContain("start timed out or was cancelled: the node ");
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => host.StartAsync());
    }

    [Fact]
    public async Task A_stop_that_is_out_of_time_skips_the_leave_and_closes_the_log()
    {
        using var first = _apps.WithNode();
        await first.StartAsync();
        await ClientOf(first).IncrementAsync("n");

        await first.StopAsync(new CancellationToken(canceled: true));

        using var second = _apps.WithNode();
        await second.StartAsync();
        (await ClientOf(second).IncrementAsync("n")).ShouldBe(2);
        await second.StopAsync();
        _apps.Lines.Count(static line => line.Contains("out of time")).ShouldBe(1);
        _apps.Lines.ShouldNotContain(static line => line.Contains("was not clean"));
    }

    [Fact]
    public async Task A_failed_node_stops_the_application_with_an_exit_code()
    {
        using var host = _apps.WithNode();
        await host.StartAsync();
        // No public call makes a node fail.
        var system = (ActorSystem)((string[])["Life", "Store", "System"]).Aggregate(
            host.Services.GetRequiredService(typeof(KvNode)),
            static (owner, name) => owner.GetType().GetRuntimeProperties().First(p => p.Name == name).GetValue(owner)!);

        system.ActorSelection("/user/node/gateway").Tell(Kill.Instance);
        await host.WaitForShutdownAsync().WaitAsync(TimeSpan.FromMinutes(1));

        (var code, Environment.ExitCode) = (Environment.ExitCode, 0);
        code.ShouldBe(1);
    }

    [Fact]
    public async Task A_client_that_the_node_replaces_is_reported_and_a_keyed_one_reaches_its_server()
    {
        await using var server = await KvNode.StartAsync(new() { InMemory = true, GatewayPort = 0 });
        using var host = _apps.Build(services => services.AddKvStoreNode()
            .AddKvStoreClient($"{server.Gateway}").AddKeyedKvStoreClient("server", $"{server.Gateway}"));
        await host.StartAsync();

        await ClientOf(host).IncrementAsync("n");
        await host.Services.GetRequiredKeyedService<KvClient>("server").IncrementAsync("n");
        await host.StopAsync();

        (await server.Client.GetAsync("n")).ToString().ShouldBe("1");
        _apps.Lines.ShouldContain(static line => line.Contains("AddKvStoreClient has no effect"));
    }

    [Fact]
    public async Task The_cache_accepts_the_shortest_and_the_longest_sliding_time()
    {
        await using var cluster = await KvTestCluster.StartAsync(1);
        using var host = _apps.Build(services => services.AddSingleton(cluster[0].Client).AddKvStoreCache());
        var cache = host.Services.GetRequiredService<IDistributedCache>();
        TimeSpan[] times = [TimeSpan.FromTicks(1), TimeSpan.FromDays(364_999), TimeSpan.MaxValue];

        foreach (var time in times)
            await cache.SetStringAsync($"{time}", "v", new DistributedCacheEntryOptions { SlidingExpiration = time });
        await cluster.AdvanceTimeAsync(TimeSpan.FromSeconds(1));

        (await Task.WhenAll(times.Select(time => cache.GetStringAsync($"{time}")))).ShouldBe([null, "v", "v"]);
    }

    [Fact]
    public async Task A_wait_for_readiness_before_the_host_runs_starts_the_node()
    {
        using var host = _apps.WithNode();

        var ready = NodeOf(host).WaitUntilReadyAsync();

        await ready.WaitAsync(TimeSpan.FromMinutes(1));
        NodeOf(host).Gateway.ShouldNotBeNull();
    }

    [Theory]
    [InlineData("a", true, false)]
    [InlineData("node", true, true)]
    [InlineData("node", false, true)]
    public async Task Only_node_files_in_the_working_directory_count_and_ignored_data_is_reported(
        string name, bool inWorkingDirectory, bool inRoot)
    {
        var relative = Path.GetFileName(_apps.Root);
        var (old, rooted) = (Path.GetFullPath(relative), Path.Combine(_apps.Root, relative));
        Directory.CreateDirectory(Path.Combine(old, "node"));
        try
        {
            foreach (var folder in new[] { old, rooted }.Where(folder => folder == old ? inWorkingDirectory : inRoot))
            {
                await using var earlier = await KvNode.StartAsync(new() { DataFolder = folder });
                await earlier.Client.SetAsync("folder", folder);
            }
            using var host = _apps.WithNode(node => (node.Name, node.DataFolder) = (name, relative));

            var found = await ClientOf(host).GetAsync("folder");
            await NodeOf(host).StopAsync();

            if (name == "node")
                found.ToString().ShouldBe(inWorkingDirectory ? old : rooted);
            _apps.Lines.Where(static line => line.Contains("ignores the data"))
                .Select(line => line.Contains($"data in {Path.Combine(inRoot ? rooted : old, "node")}"))
                .ToArray().ShouldBe(inWorkingDirectory ? new[] { true } : []);
        }
        finally
        {
            Directory.Delete(old, recursive: true);
        }
    }

    [Fact]
    public async Task A_start_that_stalls_on_the_disk_blocks_neither_a_cancellation_nor_a_stop()
    {
        // Reading a named pipe stands for the stalled disk, and Windows has none in its folders.
        if (!OperatingSystem.IsWindows())
            await Task.WhenAll(StallAsync("cancelled"), StallAsync("stopped"));

        async Task StallAsync(string name)
        {
            var folder = Directory.CreateDirectory(Path.Combine(_apps.Root, "data", name));
            var (pipe, patience) = (Path.Combine(folder.FullName, "identity"), TimeSpan.FromMinutes(1));
            using (var create = Process.Start("mkfifo", [pipe]))
                await create.WaitForExitAsync();
            using var host = _apps.WithNode(node => node.Name = name);
            using var cancel = new CancellationTokenSource();
            var start = host.StartAsync(cancel.Token);
            await using var writer = await Task
                .Run(() => File.Open(pipe, FileMode.Open, FileAccess.Write, FileShare.ReadWrite)).WaitAsync(patience);

            await (name == "stopped" ? NodeOf(host).StopAsync() : cancel.CancelAsync()).WaitAsync(patience);

            (await Assert.ThrowsAnyAsync<Exception>(() => start.WaitAsync(patience))).Message
                .ShouldContain($"was {name}");
        }
    }

    private static KvNode NodeOf(IHost host) => host.Services.GetRequiredService<KvNode>();

    private static KvClient ClientOf(IHost host) => host.Services.GetRequiredService<KvClient>();

    private void WithoutSeed(KvNodeOptions node)
    {
        (node.Name, node.PeerPort, node.Seeds) = ("b", 0, [$"127.0.0.1:{_seed.Number}"]);
        node.ConfigureClient = static client => client.FailOverTimeout = TimeSpan.FromMilliseconds(80);
    }
}
