using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Tests;

public sealed class NodeSettingsTests
{
    [Fact]
    public void The_reference_configuration_is_the_defaults()
    {
        var settings = NodeSettings.From(ConfigurationFactory.ParseString(NodeSettings.Reference));
        settings.ShouldBe(new NodeSettings());
    }

    [Theory]
    [InlineData("level = default, read = Default, write = default, conditional = default")]
    [InlineData("level = one, read = one, write = one")]
    public void The_default_level_has_its_name_in_the_settings_and_one_still_means_it(string set) =>
        NodeSettings.From(NodeFixture.Configuration($"kv.consistency {{ {set} }}")).Gateway!.Levels
            .ShouldBe(new GatewaySettings().Levels);

    [Theory]
    [InlineData("value = 512m", 514, 1024)]
    [InlineData("value = 512m, request = 1m, reply = 2m", 1, 2)]
    public void Requests_and_replies_have_room_for_a_value_unless_they_are_lowered(string set, int request, int reply)
    {
        var limits = NodeSettings.From(NodeFixture.Configuration($"kv.limits {{ {set} }}")).Limits;
        (limits.MaxRequestBytes >> 20, limits.MaxReplyBytes >> 20).ShouldBe((request, reply));
    }

    [Theory]
    [InlineData("kv.gateway.port = 70000", "kv.gateway.port")]
    [InlineData("kv.gateway.max-clients = 0", "kv.gateway.max-clients")]
    [InlineData("kv.limits.key = 2m", "kv.limits.key")]
    [InlineData("kv.scripts.time-limit = 0s", "kv.scripts.time-limit")]
    [InlineData("kv.limits.memory = 100k", "kv.limits.memory")]
    [InlineData("kv.limits.values-in-memory = 100k", "kv.limits.values-in-memory is 102400; it must be 0")]
    [InlineData("kv.limits.values-in-memory = 1m", "kv.limits.values-in-memory needs a data folder")]
    [InlineData("kv.gateway.redis-version = 7", "kv.gateway.redis-version")]
    [InlineData("kv.limits.eviction = volatile-newest", "kv.limits.eviction")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 1m", "maximum-frame-size")]
    [InlineData("kv.limits.value = 513m", "kv.limits.value")]
    [InlineData("kv.limits.subscriber = 1k", "kv.limits.subscriber")]
    [InlineData("kv.consistency.write = two", "kv.consistency.write is 'two'; it may be default, one, leader, quorum, all")]
    [InlineData("kv.consistency.local = on", "kv.consistency.local is 'on'; it may be off, reads or all")]
    [InlineData("kv.consistency.level = safe", "kv.consistency.level is 'safe'; it may be default, one, leader, quorum, all")]
    [InlineData("kv.consistency.voters = 0", "kv.consistency.voters")]
    [InlineData("kv.notify-keyspace-events = KEq", "kv.notify-keyspace-events: Invalid event class character")]
    [InlineData("kv.gateway.host = 0.0.0.0", "kv.protected-mode = off")]
    [InlineData("kv.gateway.host = 0.0.0.0, kv.clients.users = [bob on]", "kv.protected-mode = off")]
    [InlineData("kv.clients.users = [\"bob on +nothing\"]", "kv.clients.users: user 'bob', rule 2")]
    [InlineData("kv.clients.password-file = /none", "kv.clients.password-file: '/none' can't be read")]
    [InlineData("kv.clients { password = a, password-file = /none }", "set only one of them")]
    [InlineData("kv.gateway.tls.client-certificates = required", "kv.gateway.tls.certificate-path is missing")]
    [InlineData("kv.gateway.tls.client-certificates = all", "none, optional or required")]
    [InlineData("kv.gateway.tls.certificate-path = /none", "'/none' can't be used: there is no such file")]
    public void A_value_out_of_its_range_is_named(string setting, string named) =>
        Should.Throw<NodeSettingsException>(() => NodeSettings.From(
            NodeFixture.Configuration(setting))).Message.ShouldContain(named);

    [Theory]
    [InlineData("kv.gateway.host = 0.0.0.0, kv.clients.password = secret")]
    [InlineData("kv.gateway.host = 0.0.0.0, kv.clients.users = [default off]")]
    [InlineData("kv.gateway.host = 0.0.0.0, kv.protected-mode = off")]
    [InlineData("kv.gateway.host = 127.0.0.2")]
    public void Others_are_listened_to_where_not_anybody_gets_in_or_that_is_wanted(string setting) =>
        NodeSettings.From(NodeFixture.Configuration(setting)).Gateway.ShouldNotBeNull();

    [Theory]
    [InlineData("level = linearizable", ConsistencyLevel.Linearizable, ConsistencyLevel.Linearizable)]
    [InlineData("level = linearizable, read = one, write = all", ConsistencyLevel.Linearizable, ConsistencyLevel.All)]
    [InlineData("read = quorum", ConsistencyLevel.Quorum, ConsistencyLevel.One)]
    public void Reads_and_writes_default_to_the_higher_of_their_own_level_and_the_common_one(
        string settings, ConsistencyLevel read, ConsistencyLevel write) =>
        NodeSettings.From(NodeFixture.Configuration($"kv.consistency {{ {settings} }}")).Gateway!.Levels
            .ShouldBe(new(read, write, ConsistencyLevel.Leader));

    [Fact]
    public void Memory_may_be_limited_to_more_than_an_int_can_tell_and_the_store_may_be_a_cache()
    {
        var replica =
            NodeSettings.From(NodeFixture.Configuration("kv.limits { memory = 12g, eviction = allkeys-lru }")).Replica;
        replica.MemoryLimitBytes.ShouldBe(12L << 30);
        replica.Eviction.ShouldBe(EvictionPolicy.AllKeysLru);
    }
}
