using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>Parts of the logs read as zeros, but every write is intact on some node. No operator helps.</summary>
[Trait("Category", "Slow")]
public sealed class LostSectorTests
{
    private const int SectorBytes = 512;
    private const string Loading = "LOADING";
    private const string Unavailable = "LOADING|NOQUORUM|TIMEOUT";

    [Fact]
    public async Task A_voter_whose_log_ends_in_zeros_forms_no_majority_with_one_that_missed_those_commits()
    {
        const int lostBytes = 14 * 1024;
        var count = $"EXISTS {string.Join(' ', Enumerable.Range(0, 50).Select(static i => $"key:{i}"))}";
        // The laggard must not wait for a majority, or the damaged voter's vote would never be asked for.
        await using var cluster = await StartAsync(
            "--set", "kv.consistency.level=linearizable", "--set", "kv.cluster.wait-for-majority=off");
        // These are large and the later ones small, so that the zeros cover all later ones, and only keys.
        await SetAsync(cluster.Nodes[0], Enumerable.Range(0, 20), valueBytes: 1000);
        await cluster.WaitUntilIdenticalAsync(20);
        await cluster.Nodes[2].KillAsync();
        for (var i = 20; i < 50; i++)
            await SetAsync(cluster.Nodes[0], [i], valueBytes: 10);
        await cluster.Nodes[0].KillAsync();
        await cluster.Nodes[1].KillAsync();
        var segment = LogFiles.Of(cluster.Nodes[1]).Segments[^1];
        var end = EndOf(segment);
        LogFiles.Zero(segment, end - lostBytes, end);

        var laggard = await cluster.RestartAsFirstSeedAsync(cluster.Nodes[2], emptied: false);
        var damaged = await cluster.RestartAsync(cluster.Nodes[1]);

        await laggard.WaitUntilReadyAsync(members: 2);
        // A request waits for a majority until its timeout, so the two have that long to form one.
        var answers = await Task.WhenAll(laggard.AskAsync(count), damaged.AskAsync(count));
        answers[0].ShouldMatch(Unavailable, laggard.Output);
        answers[1].ShouldMatch(Unavailable, damaged.Output);

        await cluster.RestartAsync(cluster.Nodes[0]);

        await Task.WhenAll(cluster.Nodes.Select(node => ShouldFirstAnswerAsync(node, count, "50", Unavailable)));
        await cluster.WaitUntilIdenticalAsync(50);
    }

    [Fact]
    public async Task Three_nodes_that_have_each_lost_another_sector_start_with_every_key()
    {
        const int keys = 20_000;
        const int valueBytes = 100;
        await using var cluster = await StartAsync();
        await SetAsync(cluster.Nodes[0], Enumerable.Range(0, keys), valueBytes);
        await cluster.WaitUntilIdenticalAsync(keys);
        var digest = await cluster.Nodes[0].AskAsync("DEBUG DIGEST");
        foreach (var node in cluster.Nodes)
            node.Terminate();
        foreach (var (index, node) in cluster.Nodes.Index())
        {
            (await node.WaitForExitAsync()).ShouldBe(0, node.Output);
            var sectors = SectorsOfLog(node);
            (sectors.Count * SectorBytes).ShouldBeGreaterThan(keys * valueBytes);
            var (segment, offset) = sectors[sectors.Count * (index + 1) / 4];
            LogFiles.Zero(segment, offset, offset + SectorBytes);
        }

        await cluster.RestartAsFirstSeedAsync(cluster.Nodes[0], emptied: false);
        await cluster.RestartAsync(cluster.Nodes[1]);
        // Two nodes have every key between them, but neither may answer with fewer.
        var early = Task.WhenAll(cluster.Nodes.Take(2).Select(ShouldHaveEveryKeyAsync));
        await Task.WhenAll(early, ShouldHaveEveryKeyAsync(await cluster.RestartAsync(cluster.Nodes[2])));

        async Task ShouldHaveEveryKeyAsync(NodeUnderTest node)
        {
            await ShouldFirstAnswerAsync(node, "DBSIZE", $"{keys}", Loading);
            (await node.AskAsync("DEBUG DIGEST")).ShouldBe(digest, node.Output);
        }
    }

    // Level all needs every voter, so all three vote before anything is written.
    private static async Task<ClusterUnderTest> StartAsync(params string[] more)
    {
        var cluster = await ClusterUnderTest.StartAsync(3, ["--set", "kv.consistency.voters=3", .. more]);
        try
        {
            await Eventually.AreTrueAsync(
                async () => (await cluster.Nodes[0].AskAllAsync(["CONSISTENCY all", "DEL nothing"]))[1] == "0",
                () => cluster.Nodes[0].Output);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static async Task SetAsync(NodeUnderTest node, IEnumerable<int> keys, int valueBytes) =>
        (await node.AskAllAsync(keys.Select(i => $"SET key:{i} {$"{i}".PadLeft(valueBytes, 'v')}")))
            .ShouldAllBe(static answer => answer == "OK");

    private static long EndOf(string segment) => LogFiles.Records(segment).Max(static r => r.Offset + r.Size);

    private static List<(string Segment, long Offset)> SectorsOfLog(NodeUnderTest stopped) =>
    [
        .. from segment in LogFiles.Of(stopped).Segments
           from sector in Enumerable.Range(0, (int)(EndOf(segment) / SectorBytes))
           select (segment, (long)sector * SectorBytes),
    ];

    private static async Task ShouldFirstAnswerAsync(NodeUnderTest node, string command, string expected, string errors)
    {
        var answer = "";
        await Eventually.AreTrueAsync(
            async () =>
            {
                answer = await AskRunningAsync(node, command);
                return !errors.Split('|').Any(error => answer.Contains(error, StringComparison.Ordinal));
            },
            () => $"{node.Name} still answers {answer}:\n{node.Output}");
        answer.ShouldBe(expected, node.Output);
    }

    // A node that gives up closes its connections, and only its output says why.
    private static async Task<string> AskRunningAsync(NodeUnderTest node, string command)
    {
        try
        {
            return (await node.AskAllAsync([command]))[0];
        }
        catch (Exception error) when (error is IOException or SocketException)
        {
            var exitCode = await node.WaitForExitAsync();
            throw new IOException($"{node.Name} exited with code {exitCode}:\n{node.Output}", error);
        }
    }
}
