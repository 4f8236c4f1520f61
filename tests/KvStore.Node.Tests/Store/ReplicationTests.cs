using KvStore.Core.Replication.Messages;
using KvStore.Node.Replication;

namespace KvStore.Node.Tests.Store;

public sealed class ReplicationTests : NodeSpec
{
    [Fact]
    public async Task The_engine_carries_messages_between_replicas_with_their_own_serializer()
    {
        await using var fixture = await StartNodeAsync();
        var serialization = fixture.Node.System.Serialization;
        var message = new Acknowledge(new(7), new(8), 42);
        var serializer = serialization.FindSerializerFor(message).ShouldBeOfType<PeerSerializer>();
        serialization.Deserialize(serializer.ToBinary(message), serializer.Identifier, serializer.Manifest(message))
            .ShouldBe(message);
    }

    [Fact]
    public async Task Info_names_no_field_twice()
    {
        await using var fixture = await StartNodeAsync();
        var names = (await fixture.TalkAsync("*1\r\n$4\r\nINFO\r\n"))
            .Split("\r\n")
            .Where(static l => l.Contains(':', StringComparison.Ordinal))
            .Select(static l => l.Split(':')[0])
            .ToList();
        names.Count.ShouldBeGreaterThan(50);
        names.GroupBy(static n => n).Where(static g => g.Count() > 1).Select(static g => g.Key).ShouldBeEmpty();
    }

    [Fact]
    public async Task Info_says_what_operators_ask_for()
    {
        await using var fixture = await StartNodeAsync("kv { node.name = tested, gateway.redis-version = 7.0.15 }");
        // In one turn with the deletion, which a tick may collect.
        (await fixture.TalkAsync("SET a 1\nSET b 2\nDEL a\nINFO\n")).ShouldContain("\nentries_with_tombstones:2\n");
        var info = await fixture.TalkAsync("*1\r\n$4\r\nINFO\r\n");
        string[] fields =
        [
            "redis_version:7.0.15", "node_name:tested", "loading:0", "mutations_published:3", "mutations_received:0",
            "mutations_applied:0", "kvstore_members:1", "db0:keys=1", "connected_clients:1",
        ];
        foreach (var field in fields)
            info.ShouldContain(field + (field.StartsWith("db0", StringComparison.Ordinal) ? "," : "\r\n"));
        (await fixture.TalkAsync("CLUSTER INFO\n")).ShouldContain("tested");
    }
}
