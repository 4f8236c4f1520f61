using System.Globalization;
using System.Net;

namespace KvStore.Hosting.Tests;

[Collection(nameof(LeakTests))]
[CollectionDefinition(nameof(LeakTests), DisableParallelization = true)]
public sealed class LeakTests
{
    private const string Listening = "0A";

    [LinuxFact]
    public async Task A_cluster_leaves_no_thread_port_or_file()
    {
        List<string> listeners;
        var folder = "";
        await using (var cluster = await KvTestCluster.StartAsync(2, node => folder = node.DataFolder))
        {
            await cluster.Client.ExecuteAsync("EVAL", "return redis.call('SET', 'k', 'v')", 0);
            int[] ports =
                [.. cluster.Nodes.SelectMany(static n => new[] { n.Port, IPEndPoint.Parse(n.Node.PeerAddress).Port })];
            listeners = [.. Listeners().Where(one => ports.Contains(one.Port)).Select(static one => one.Inode)];
            listeners.Count.ShouldBeGreaterThanOrEqualTo(ports.Length);
            NodeThreads().ShouldNotBeEmpty();
        }

        // Another process may take a free port at once, so a socket is known by its inode.
        Listeners().Select(static one => one.Inode).Intersect(listeners, StringComparer.Ordinal).ShouldBeEmpty();
        Directory.Exists(folder).ShouldBeFalse();
        await Eventually.AreTrueAsync(
            static () => Task.FromResult(NodeThreads().Count == 0), static () => string.Concat(NodeThreads()));
    }

    // The columns of these tables are described in proc_net(5).
    private static IEnumerable<(int Port, string Inode)> Listeners() =>
        from table in Directory.GetFiles("/proc/net", "tcp*")
        from line in File.ReadLines(table)
        let columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where columns[3] == Listening
        select (int.Parse(columns[1].Split(':')[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture), columns[9]);

    private static List<string> NodeThreads() =>
    [
        .. Directory.GetDirectories("/proc/self/task").Select(NameOf)
            .Where(static name => name.StartsWith("kv-", StringComparison.Ordinal)
                || name.StartsWith("akka", StringComparison.Ordinal)),
    ];

    private static string NameOf(string thread)
    {
        try
        {
            return File.ReadAllText(Path.Combine(thread, "comm"));
        }
        catch (IOException)
        {
            // It has just ended.
            return "";
        }
    }
}
