using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>A node beyond a partition runs commands that delete and write, on data that all nodes had before.</summary>
[Trait("Category", "Slow")]
public sealed class ReturningNodeTests
{
    private const int Count = 100;

    // For each number a new key, a renamed one, a hash and a long string; then a list and two sets.
    private const int Keys = (4 * Count) + 3;

    private static readonly string[] Forgetting = ["--set", "kv.replication.forget-after=5s"];

    [NetworkFact]
    public async Task A_busy_queue_far_below_the_memory_limit_does_not_get_it_forgotten()
    {
        await using var cluster = await DivergeAsync("--set", "kv.limits.memory=64m");
        var jobs = string.Join(' ', Enumerable.Repeat("job", 1_000));
        await cluster.Nodes[0].AskAsync(Each($"RPUSH busy {jobs}\nLTRIM busy 1000 -1", count: 300));
        await Eventually.AreTrueAsync(
            async () => await SecondsAwayAsync(cluster.Nodes[0]) >= 35, () => cluster.Nodes[0].Output);

        cluster.Network.Heal(3);

        await ShouldBeWholeAsync(cluster);
        await cluster.Nodes[0].UntilInfoAsync("replicas_forgotten_by_vote:0");
    }

    [NetworkFact]
    public async Task If_it_was_forgotten_it_merges_them_by_itself()
    {
        await using var cluster = await DivergeAsync(Forgetting);

        await HealOnceForgottenAsync(cluster);

        await ShouldBeWholeAsync(cluster);
        await cluster.Nodes[2].WaitForLineAsync(static line => line.Contains("merged.kvb", StringComparison.Ordinal));
        await cluster.Nodes[2].UntilInfoAsync("set_aside_backups:0");
    }

    [NetworkFact]
    public async Task It_needs_no_writable_folder_without_durability()
    {
        await using var cluster = await DivergeAsync(
            [.. Forgetting, "--set", "kv.durability=off", "--set", "kv.data-folder=\"/dev/null/data\""]);

        await HealOnceForgottenAsync(cluster);

        await ShouldBeWholeAsync(cluster);
    }

    [NetworkFact]
    public async Task If_merging_is_off_the_set_aside_file_restores_them()
    {
        await using var cluster = await DivergeAsync([.. Forgetting, "--set", "kv.replication.merge-on-return=off"]);
        await HealOnceForgottenAsync(cluster);
        await cluster.Nodes[2].UntilInfoAsync("set_aside_backups:1", "loading:0");
        // Its library is merged all the same, and must have arrived for the flush to remove it.
        await Eventually.AreTrueAsync(
            async () => await cluster.Nodes[0].AskAsync("FCALL f 0") == "7"
                && (await cluster.Nodes[0].AskAsync("FUNCTION LIST")).Contains("own", StringComparison.Ordinal),
            () => cluster.Nodes[0].Output);
        (await cluster.Nodes[0].AskAsync("LLEN todo\nEXISTS doing\nFUNCTION FLUSH")).ShouldBe($"{Count}\n0\nOK");

        var output = await SetAsideRemedy.RunAsync(6100, launcher: cluster.Network.LauncherOf(3));

        output.ShouldContain("function library own restored");
        await ShouldBeWholeAsync(cluster);
    }

    private static string Each(string lines, int count = Count) =>
        string.Join('\n', Enumerable.Range(0, count).Select(i => lines.Replace("%", $"{i}", StringComparison.Ordinal)));

    private static async Task<string> FieldAsync(RoutedNode node, string name) =>
        (await node.AskAsync("INFO")).Split('\n', StringSplitOptions.TrimEntries)
            .Single(line => line.StartsWith($"{name}:", StringComparison.Ordinal))[(name.Length + 1)..];

    private static async Task<int> SecondsAwayAsync(RoutedNode node) =>
        (await FieldAsync(node, "replicas_awaited_for_collection")).Split('=') is [_, var seconds]
            ? int.Parse(seconds, System.Globalization.CultureInfo.InvariantCulture)
            : 0;

    private static async Task<RoutedCluster> DivergeAsync(params string[] settings)
    {
        var cluster = new RoutedCluster();
        try
        {
            await cluster.StartAsync("3s", [.. settings, "--set", "kv.consistency.without-majority=serve"]);
            await DivergeAsync(cluster, cluster.Nodes[2]);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private static async Task DivergeAsync(RoutedCluster cluster, RoutedNode alone)
    {
        await cluster.Nodes[0].AskAsync(Each(
            "RPUSH todo job%\nSET draft% text%\nHSET h% old v\n"
            + $"SET long% {new string('x', 4096)}\nSADD a a%\nSADD b b%"));
        await cluster.UntilIdenticalAsync(Keys - Count);
        cluster.Network.Cut(3);
        await alone.WaitForLineAsync(static line => line.Contains("out of its cluster", StringComparison.Ordinal));
        await Eventually.AreTrueAsync(
            async () => await alone.AskAsync("SUNIONSTORE a a b") == $"{2 * Count}", () => alone.Output);
        var replies = await alone.AskAsync(Each(
            "SET new% v\nLMOVE todo doing LEFT RIGHT\nRENAME draft% final%\n"
            + "MULTI\nDEL h%\nHSET h% new v\nEXEC\nAPPEND long% y"));
        replies.ShouldNotContain("ERR");
        const string library = @"#!lua name=own\nredis.register_function('f', function() return 7 end)";
        (await alone.AskAsync($"FUNCTION LOAD \"{library}\"")).ShouldBe("own");
    }

    private static async Task HealOnceForgottenAsync(RoutedCluster cluster)
    {
        await cluster.Nodes[0].UntilInfoAsync("kvstore_members:2", "replicas_forgotten_by_vote:1");
        cluster.Network.Heal(3);
    }

    private static async Task ShouldBeWholeAsync(RoutedCluster cluster)
    {
        await cluster.UntilIdenticalAsync(Keys);
        var node = cluster.Nodes[0];
        (await node.AskAsync(Each("GET new%\nLINDEX doing %\nGET final%\nHLEN h%\nHGET h% new\nSTRLEN long%")))
            .ShouldBe(Each("v\njob%\ntext%\n1\nv\n4097"));
        (await node.AskAsync("SCARD a\nFCALL f 0")).ShouldBe($"{2 * Count}\n7");
    }
}
