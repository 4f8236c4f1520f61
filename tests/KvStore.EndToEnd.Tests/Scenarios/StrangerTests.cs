using System.Globalization;
using KvStore.Core;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>A program that is no member connects to the port between nodes.</summary>
[Trait("Category", "Slow")]
public sealed class StrangerTests : IDisposable
{
    private readonly string _secretFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_secretFile);

    [Fact]
    public async Task Without_the_clusters_secret_a_stranger_gets_nothing_and_breaks_nothing()
    {
        var secret = $"{Guid.NewGuid():n}";
        await File.WriteAllTextAsync(_secretFile, $"{secret}\n");
        await using var cluster = await StartAsync("--set", $"kv.cluster.secret-file=\"{_secretFile}\"");
        var member = PeerStranger.PortOf(cluster.Nodes[1]);
        using var stranger = await StrangerAtAsync(cluster);
        var blind = stranger.Attacks().Select(attack => (attack.What, stranger.Blindly(attack.Pdus)));
        foreach (var (what, bytes) in stranger.Garbage(member).Concat(blind))
        {
            var heard = await stranger.TryAsync(bytes);
            PeerStranger.SaysNothing(heard).ShouldBeTrue($"{what}: {Convert.ToHexString(heard)}");
        }
        await Should.ThrowAsync<IOException>(stranger.DeliverAsync([stranger.Write(member)], $"not {secret}"));
        await ShouldBeUnharmedAsync(cluster);

        // The positive control: with the secret, the same client and the same PDU do write.
        await stranger.DeliverAsync([stranger.Write(member)], secret);
        await Eventually.AreTrueAsync(
            async () => await cluster.Nodes[0].AskAsync("GET hacked") == "yes", () => cluster.Nodes[0].Output);
    }

    [Fact]
    public async Task In_a_cluster_without_a_secret_garbage_poison_and_writes_of_a_non_member_change_nothing()
    {
        await using var cluster = await StartAsync();
        using var stranger = await StrangerAtAsync(cluster);
        foreach (var (_, bytes) in stranger.Garbage(PeerStranger.PortOf(cluster.Nodes[1])))
            await stranger.TryAsync(bytes);
        // Each returns only when Akka has acknowledged it, so the stranger does get through the handshake.
        foreach (var (what, pdus) in stranger.Attacks())
            await Should.NotThrowAsync(stranger.DeliverAsync(pdus), what);
        await ShouldBeUnharmedAsync(cluster);
    }

    private static async Task<ClusterUnderTest> StartAsync(params string[] more)
    {
        var cluster = await ClusterUnderTest.StartAsync(2, more);
        foreach (var node in cluster.Nodes)
            await node.WaitUntilWritableAsync();
        return cluster;
    }

    // A store ignores the mutations of an unknown origin anyway, so the stranger uses the second node's.
    private static async Task<PeerStranger> StrangerAtAsync(ClusterUnderTest cluster)
    {
        string? line = null;
        await Eventually.AreTrueAsync(
            async () => (line = (await cluster.Nodes[0].TalkAsync("KVDATA REPLICAS\n")).Split('\n')
                .FirstOrDefault(static l => l.Contains("n2 | ", StringComparison.Ordinal))) is not null,
            () => cluster.Nodes[0].Output);
        var origin = ulong.Parse(line!.Split(" | ")[2], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return new PeerStranger(cluster.Nodes[0], new IncarnationId(origin));
    }

    private static async Task ShouldBeUnharmedAsync(ClusterUnderTest cluster)
    {
        foreach (var node in cluster.Nodes)
            (await node.AskAsync($"SET {node.Name} yes")).ShouldBe("OK");
        await cluster.WaitUntilIdenticalAsync(keys: cluster.Nodes.Count);
        foreach (var node in cluster.Nodes)
        {
            (await node.AskAsync("EXISTS hacked")).ShouldBe("0");
            (await node.InfoAsync())["kvstore_members"].ShouldBe("2");
            node.Output.ShouldNotContain("out of its cluster");
        }
    }
}
