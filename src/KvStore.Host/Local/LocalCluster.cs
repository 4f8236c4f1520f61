using System.Runtime.InteropServices;
using KvStore.Core.Replication.Messages;
using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;
using KvStore.Hosting.Configuration;
using KvStore.Node;

namespace KvStore.Host.Local;

/// <summary>
/// <c>local</c>: a cluster of node processes on this machine, for trying things out. Real processes over real sockets,
/// so that one can be killed and started again.
/// </summary>
internal static class LocalCluster
{
    private static readonly TimeSpan StopPatience = TimeSpan.FromSeconds(10);

    public static async Task<int> RunAsync(LocalArguments arguments)
    {
        if (arguments.Refusal is { } refusal)
            return await ExitReason.PrintAsync((refusal, ExitCodes.Configuration));
        using var stop = new CancellationTokenSource();
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, signal => Stop(signal, stop));
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal => Stop(signal, stop));
        try
        {
            var set = arguments.Overrides;
            var folder = LocalFolder.Choose(
                ref set, Environment.GetEnvironmentVariables(), Environment.CurrentDirectory, out var note);
            var config = ConfigurationOf(set);
            var settings = NodeSettings.From(config);
            var groups = new LocalGroups(arguments, settings);
            var idleGroups = groups.Check(folder);
            ThrowIfPortsAreTaken(arguments);
            if (PeerAdmission.LacksSecret(config, settings))
                set = [.. set, LocalFolder.ShareSecret(folder)];
            foreach (var line in new[] { note, idleGroups }.OfType<string>())
                Print(line);
            Print($"starting {Count(arguments.Nodes)}; data and logs are in {folder}");
            return await RunAsync(arguments with { Set = set }, groups, folder, stop.Token);
        }
        catch (Exception error) when (ExitReason.Explain(error, arguments: null) is { } explanation)
        {
            return await ExitReason.PrintAsync(explanation);
        }
    }

    private static Config ConfigurationOf(IReadOnlyList<string> set) =>
        ConfigurationFactory.ParseString(HostConfiguration.Load(
            new NodeArguments(null, null, null, null, [], set), Environment.GetEnvironmentVariables()));

    private static async Task<int> RunAsync(
        LocalArguments arguments, LocalGroups groups, string folder, CancellationToken stop)
    {
        var nodes = new List<ChildNode>();
        try
        {
            var exitCode = await StartAsync(arguments, groups, folder, nodes, stop);
            if (exitCode != ExitCodes.Ok)
                return exitCode;
            var watch = new HealthWatch(nodes, ClientAccess.ReadPassword(ConfigurationOf(arguments.Set)), Print);
            if (!await watch.WaitUntilWholeAsync(groups, stop))
                return nodes.First(static node => node.HasExited).ExitCode;
            PrintTable(nodes, watch);
            await watch.RunAsync(stop);
            Print("stopping");
            return ExitCodes.Ok;
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            return ExitCodes.Ok;
        }
        finally
        {
            await StopAsync(nodes);
        }
    }

    // Before there is anything that would have to be taken back. Of a few nodes each would say the same.
    private static void ThrowIfPortsAreTaken(LocalArguments arguments)
    {
        foreach (var first in (int[])[arguments.GatewayPort, arguments.RemotingPort])
        {
            for (var i = 0; i < arguments.Nodes && first != 0; i++)
                Ports.ThrowIfTaken("localhost", first + i);
        }
    }

    private static string Count(int nodes) => nodes == 1 ? "1 node" : $"{nodes} nodes";

    private static async Task<int> StartAsync(
        LocalArguments arguments,
        LocalGroups groups,
        string folder,
        List<ChildNode> nodes,
        CancellationToken cancellation)
    {
        var portsAreFixed = arguments.RemotingPort != 0;
        IReadOnlyList<string> seeds = portsAreFixed
            ? [.. Enumerable.Range(arguments.RemotingPort, arguments.Nodes).Select(static port => $"127.0.0.1:{port}")]
            : [];
        IReadOnlyList<string> common = [.. groups.Defaults, .. arguments.Set];
        for (var i = 0; i < arguments.Nodes; i++)
        {
            var name = $"n{i + 1}";
            var set = PbmPorts.AddTo(common, i, portsAreFixed);
            nodes.Add(ChildNode.Start(
                new NodeArguments(
                    ConfigFile: null,
                    name,
                    arguments.GatewayPort == 0 ? 0 : arguments.GatewayPort + i,
                    portsAreFixed ? arguments.RemotingPort + i : 0,
                    seeds,
                    set) { WebPort = arguments.WebPort == 0 ? 0 : arguments.WebPort + i, Group = groups.GroupOf(i) },
                new LogFile(Path.Combine(folder, name + ".log")),
                Print,
                arguments.Verbose));
            // With ports that the system chooses, the first node must listen before the others can be told about it.
            if (portsAreFixed || i > 0)
                continue;
            if (!await nodes[0].WaitUntilListeningAsync(cancellation))
                return nodes[0].ExitCode;
            seeds = [nodes[0].Remoting];
        }
        foreach (var node in nodes)
        {
            if (node.Remoting.Length == 0 && !await node.WaitUntilListeningAsync(cancellation))
                return node.ExitCode;
        }
        string[] all = [.. nodes.Select(static n => n.Remoting)];
        foreach (var node in nodes)
            node.SetSeeds(all);
        return ExitCodes.Ok;
    }

    private static void PrintTable(IReadOnlyList<ChildNode> nodes, HealthWatch watch)
    {
        var hasGroups = nodes.Select(watch.GroupOf).Distinct(StringComparer.Ordinal).Skip(1).Any();
        Console.Out.WriteLine();
        Console.Out.WriteLine(
            $"{"node",-6}{(hasGroups ? "group  " : "")}{"pid",-9}{"clients",-18}{"other nodes",-18}web page");
        foreach (var node in nodes)
        {
            var page = node.Web == "none" ? "none: its port is taken" : "http://" + node.Web;
            var group = hasGroups ? $"{watch.GroupOf(node),-7}" : "";
            Console.Out.WriteLine($"{node.Name,-6}{group}{node.Pid,-9}{node.Gateway,-18}{node.Remoting,-18}{page}");
        }
        Console.Out.WriteLine();
        PbmPorts.Print(nodes);
        Console.Out.WriteLine("Ctrl-C stops them all.");
        var last = nodes.Last(node => watch.GroupOf(node) != SlotMap.SpareGroup);
        var hints = Shell.Current.Hints(nodes[0].Gateway.Port, last.Gateway.Port, Installation.Current.FindKv());
        Console.Out.WriteLine("Try:  " + string.Join(Environment.NewLine + "      ", hints));
    }

    private static async Task StopAsync(IReadOnlyList<ChildNode> nodes)
    {
        using var patience = new CancellationTokenSource(StopPatience);
        foreach (var node in nodes)
            node.RequestStop();
        foreach (var node in nodes)
        {
            await node.WaitForExitAsync(patience.Token);
            node.Dispose();
        }
    }

    private static void Stop(PosixSignalContext signal, CancellationTokenSource stop)
    {
        signal.Cancel = true;
        stop.Cancel();
    }

    private static void Print(string line)
    {
        lock (Console.Out)
            Console.Out.WriteLine(line);
    }
}
