using KvStore.EndToEnd.Tests.Processes;
using Entry = KvStore.EndToEnd.Tests.Upgrade.ExpectedContents.Entry;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>This build reads the data folders and backups of released builds.</summary>
public sealed class ReleaseFixtureTests : FixtureSpec
{
    private const string Last = "2bb3886b5";

    public static TheoryData<string> Others =>
    [
        "9f5f7db", "934514a", "format3", "format4", "307deecd", "307deecd-groups", "b3b63ada", "2706f0e6",
        "2706f0e6-groups", "c8c52c8c", "c8c52c8c-groups", "cf0850d0", "cf0850d0-groups", "87bdfa80", "87bdfa80-groups",
        "5246341e", "5246341e-groups", "2bb3886b5-groups",
    ];

    [Theory]
    [MemberData(nameof(Others))]
    [Trait("Category", "Gate")]
    public Task A_cluster_starts_on_the_folders_of_a_release(string release) => ShouldOpenAsync(release);

    [Fact]
    [Trait("Category", "Gate")]
    public Task The_folders_of_the_last_release_open_and_keep_new_writes_over_a_restart() =>
        The_folders_of_a_release_keep_new_writes_over_a_restart(Last);

    [Theory]
    [MemberData(nameof(Others))]
    [Trait("Category", "Slow")]
    public async Task The_folders_of_a_release_keep_new_writes_over_a_restart(string release)
    {
        var (folder, expected) = await ShouldOpenAsync(release);

        foreach (var node in Nodes)
        {
            await node.WaitUntilWritableAsync();
            (await node.AskAsync($"SET new:{node.Name} upgraded")).ShouldBe("OK");
        }
        (await Nodes[2].AskAsync("SET snap:plain overwritten")).ShouldBe("OK");
        (await Nodes[2].AskAsync("DEL tail:hash")).ShouldBe("1");
        await KillAllAsync();

        await StartAllAsync(Path.Combine(folder, "data"), expected.Flags);
        await ShouldAllMatchAsync(expected with
        {
            Keys =
            [
                .. expected.Keys.Where(static entry => entry is not { Db: 0, Key: "snap:plain" or "tail:hash" }),
                .. Nodes.Select(static node => new Entry(0, $"new:{node.Name}", "string", Value: "upgraded")),
                new(0, "snap:plain", "string", Value: "overwritten"),
            ],
        });
    }

    [Theory]
    [InlineData(Last)]
    [MemberData(nameof(Others))]
    [Trait("Category", "Gate")]
    public async Task A_backup_of_a_release_is_restored_into_an_empty_node(string release)
    {
        var (folder, expected) = await UnpackAsync(release);
        await using var node = await NodeUnderTest.StartAsync("n1", more: expected.Flags);
        await node.WaitUntilWritableAsync();

        await using var kv = ProductProcess.Start(
            "kv", "restore", Path.Combine(folder, "backup"), "--at", $"{node.GatewayPort}");

        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        await expected.ShouldMatchKeysAsync(node.GatewayPort);
    }

    [Theory]
    [InlineData("cf0850d0")]
    [InlineData("cf0850d0-groups")]
    [InlineData("87bdfa80")]
    [InlineData("87bdfa80-groups")]
    [InlineData("5246341e")]
    [InlineData("5246341e-groups")]
    [InlineData("2bb3886b5")]
    [InlineData("2bb3886b5-groups")]
    [Trait("Category", "Gate")]
    public async Task The_history_in_the_folders_of_a_release_restores_a_past_moment(string release)
    {
        var (folder, expected) = await UnpackAsync(release);
        await using var node = await NodeUnderTest.StartAsync("n1", more: expected.Flags);
        await node.WaitUntilWritableAsync();
        var folders = Directory.GetDirectories(Path.Combine(folder, "data"));

        await using var kv = ProductProcess.Start(
            "kv", ["restore", .. folders, "--until", expected.Moment!, "--at", $"{node.GatewayPort}"]);

        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        (await node.AskAllAsync(["SCARD snap:small", "LLEN snap:queue", "BF.EXISTS snap:bloom 299"]))
            .ShouldBe(["3", "349", "1"]);
        (await node.TalkAsync("*2\r\n$4\r\nKEYS\r\n$6\r\ntail:*\r\n")).ShouldBe("*0\r\n");
    }

    private async Task<(string Folder, ExpectedContents Expected)> ShouldOpenAsync(string release)
    {
        var (folder, expected) = await UnpackAsync(release);
        await StartAllAsync(Path.Combine(folder, "data"), expected.Flags);
        await ShouldAllMatchAsync(expected);
        if (release is "2706f0e6-groups" or "c8c52c8c-groups" or "cf0850d0-groups" or "87bdfa80-groups"
            or "5246341e-groups" or "2bb3886b5-groups")
            await ShouldHaveSettingsAndPinsAsync();
        return (folder, expected);
    }

    private async Task ShouldHaveSettingsAndPinsAsync()
    {
        (await Nodes[^1].TalkAsync("CONFIG GET notify-keyspace-events\n")).ShouldContain("xE", Case.Sensitive);
        await using var kv = ProductProcess.Start("kv", "shards", "--at", $"{Nodes[^1].GatewayPort}");
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        kv.Output.ShouldContain("also:");
    }

    private async Task StartAllAsync(string data, string[] flags)
    {
        var count = Directory.GetDirectories(data).Length;
        for (var i = 0; i < count; i++)
        {
            string[] group = count > GroupSize ? ["--group", $"g{(i / GroupSize) + 1}"] : [];
            await StartAsync($"n{i + 1}", data, [.. group, .. flags]);
        }
        foreach (var node in Nodes)
            await node.WaitUntilReadyAsync(count);
    }

    private async Task ShouldAllMatchAsync(ExpectedContents expected)
    {
        // A node serves what its folder has while it fetches the writes that it missed.
        await Nodes[0].ShouldBeIdenticalAsync(Nodes.Count, groups: Nodes.Count / GroupSize);
        foreach (var node in Nodes)
        {
            await expected.ShouldMatchKeysAsync(node.GatewayPort);
            await expected.ShouldMatchUsersAsync(node.GatewayPort);
        }
    }
}
