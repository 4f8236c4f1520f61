using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

[Trait("Category", "Gate")]
public sealed class StartTests
{
    [Fact]
    public async Task An_error_in_the_configuration_names_file_line_and_column_and_exits_with_2()
    {
        var file = Path.Combine(Path.GetTempPath(), $"kvstore-{Guid.NewGuid():n}.conf");
        await File.WriteAllTextAsync(file, "kv {\n  gateway { port = abc }\n}\n");
        try
        {
            await using var node = ProductProcess.Start("KvStore.Host", "node", "--config", file);
            (await node.WaitForExitAsync()).ShouldBe(2);
            node.Output.ShouldContain($"{file}:2:20:");
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("kv.limit.key=1k", "did you mean kv.limits")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size=1m", "maximum-frame-size")]
    [InlineData("kv.gateway.port=70000", "kv.gateway.port is 70000")]
    [InlineData("akka.cluster.split-brain-resolver.active-strategy=keep-all", "'keep-all' is not one of")]
    [InlineData("akka.remote.dot-netty.tcp.hostname=0.0.0.0", "kv.protected-mode = off")]
    [InlineData("akka.cluster.seed-nodes=[\"here\"]", "akka.tcp://kvstore@")]
    public async Task A_setting_that_cannot_be_is_one_clear_line_and_exits_with_2(string setting, string says)
    {
        await using var node = ProductProcess.Start(
            "KvStore.Host", "node", "--set", $"kv.data-folder=\"{DataFolders.Next()}\"", "--set", setting);
        (await node.WaitForExitAsync()).ShouldBe(2);
        node.Output.ShouldContain(says);
        node.Output.Split('\n').Length.ShouldBe(1);
    }

    [Theory]
    [InlineData("--gateway-port", "--remoting-port")]
    [InlineData("--remoting-port", "--gateway-port")]
    public async Task A_port_that_is_taken_is_one_line_leaves_no_folder_and_exits_with_3(string taken, string free)
    {
        using var holder = new TcpListener(IPAddress.Loopback, 0);
        holder.Start();
        var port = ((IPEndPoint)holder.LocalEndpoint).Port;
        var folder = DataFolders.Next();
        foreach (var command in (string[])["node", "local"])
        {
            await using var node = ProductProcess.Start(
                "KvStore.Host", command, "--set", $"kv.data-folder=\"{folder}\"", taken, $"{port}", free, "0");
            (await node.WaitForExitAsync()).ShouldBe(3);
            node.Output.ShouldStartWith($"kvstore: a port is taken: 127.0.0.1:{port} is in use.");
            node.Output.ShouldNotContain('\n');
        }
        Directory.EnumerateFileSystemEntries(folder).ShouldBeEmpty();
    }

    [Fact]
    public async Task An_interrupt_ends_a_node_that_a_script_has_started_in_the_background()
    {
        var program = Path.Combine(AppContext.BaseDirectory, "KvStore.Host.dll");
        var script = $"dotnet '{program}' node --gateway-port 0 --remoting-port 0 > log &"
            + " until grep -q '^listening' log; do sleep 0.1; done; kill -INT $!; wait $!";
        using var shell = Process.Start(
            new ProcessStartInfo("sh", ["-c", script]) { WorkingDirectory = DataFolders.Next() })!;
        await shell.WaitForExitAsync().WaitAsync(ProductProcess.Patience);
        shell.ExitCode.ShouldBe(0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Local_starts_processes_says_where_they_are_and_stops_them_all(bool byInterrupt)
    {
        var folder = DataFolders.Next();
        await using var local = ProductProcess.Start(
            "KvStore.Host",
            "local",
            "2",
            "--set",
            $"kv.data-folder=\"{folder}\"",
            "--gateway-port",
            "0",
            "--remoting-port",
            "0");
        await local.WaitForLineAsync(static l => l.Contains("redis-cli", StringComparison.Ordinal));
        // More may follow, of a node that a busy machine keeps from answering at once.
        var lines = local.Output.Split('\n')
            .TakeWhile(static l => !l.Contains("redis-cli", StringComparison.Ordinal))
            .ToList();
        lines[0].ShouldBe($"starting 2 nodes; data and logs are in {folder}");
        lines[^1].ShouldStartWith("Try:  printf");
        var rows = lines
            .Where(static l => l.StartsWith('n') && l.Contains("127.0.0.1:", StringComparison.Ordinal))
            .ToList();
        rows.Count.ShouldBe(2);
        var log = await File.ReadAllTextAsync(Path.Combine(folder, "n2.log"));
        log.ShouldContain("gateway listens on");
        log.ShouldNotContain("ERROR");
        if (byInterrupt)
            local.Interrupt();
        else
            local.Terminate();
        (await local.WaitForExitAsync()).ShouldBe(0);
        foreach (var row in rows)
        {
            var pid = int.Parse(row.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]);
            Directory.Exists($"/proc/{pid}").ShouldBeFalse($"process {pid} outlived its parent");
        }
    }

    [Fact]
    public async Task Nodes_stop_when_their_parent_is_killed()
    {
        await using var local = ProductProcess.Start(
            "KvStore.Host",
            "local",
            "1",
            "--set",
            $"kv.data-folder=\"{DataFolders.Next()}\"",
            "--gateway-port",
            "0",
            "--remoting-port",
            "0");
        var row = await local.WaitForLineAsync(
            static l => l.StartsWith("n1 ", StringComparison.Ordinal)
                && l.Contains("127.0.0.1:", StringComparison.Ordinal));
        var pid = int.Parse(row.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1]);
        await local.KillAsync();
        await Eventually.AreTrueAsync(
            () => Task.FromResult(!Directory.Exists($"/proc/{pid}")),
            () => $"process {pid} outlived its parent");
    }
}
