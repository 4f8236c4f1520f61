namespace KvStore.Node.Tests.Sharding;

public sealed class AdvertisedAddressTests : NodeSpec
{
    [Fact]
    public async Task A_node_in_cluster_mode_names_its_advertised_address()
    {
        await using var node = await StartNodeAsync(
            "kv.gateway { cluster-mode = on, advertised-host = \"kv.example\", advertised-port = 7000 }");

        await AwaitReplyContainingAsync(node, "CLUSTER NODES\n", " kv.example:7000@0 myself,master - ");
        (await node.TalkAsync("INFO server\n")).ShouldContain("redis_mode:cluster");
    }

    [Fact]
    public void An_advertised_host_with_a_port_is_refused() => Should.Throw<NodeSettingsException>(
        static () => NodeSettings.From(NodeFixture.Configuration("kv.gateway.advertised-host = \"kv.example:7000\"")))
        .Message.ShouldContain("without a port");
}
