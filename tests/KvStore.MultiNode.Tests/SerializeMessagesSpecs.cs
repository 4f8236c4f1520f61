using System.Runtime.Serialization;
using KvStore.Engine;
using KvStore.Node;

namespace KvStore.MultiNode.Tests;

/// <summary>
/// Akka.NET's own check of messages: every local one is serialised and read again, unless it says of itself that it
/// never leaves the node.
/// </summary>
public sealed class SerializeMessagesSpecs : StoreSpec
{
    private const string Settings =
        """
        akka.actor.serialize-messages = on
        # Its guard would refuse some of Akka's own local messages.
        akka.remote.untrusted-mode = off
        akka.actor.serializers.akka-alone = "KvStore.MultiNode.Tests.JsonForAkkaAlone, KvStore.MultiNode.Tests"
        akka.actor.serialization-bindings { "System.Object" = akka-alone }

        """;

    [Fact]
    public async Task Two_stores_on_disks_replicate_with_every_message_serialised()
    {
        var seeds = ReserveAddresses(2);
        var ((first, port), (second, _)) = (await StartAsync(seeds[0], seeds), await StartAsync(seeds[1], seeds));
        SpecNode[] nodes = [first, second];
        await AwaitIdenticalAsync(nodes, keys: 0);

        (await nodes[0].Client.TalkAsync("SET key value\n")).ShouldBe("OK\n");
        await AwaitIdenticalAsync(nodes, keys: 1);
        await VerifyAsync(port, nodes: 2);
        JsonForAkkaAlone.Refused.ShouldBeEmpty();
    }

    // A serialised reference can't point into another local actor system, so each node has only one here.
    private async Task<(SpecNode Node, int Port)> StartAsync(PeerProxy address, PeerProxy[] seeds)
    {
        var own = $"kv {{ node.name = n{address.Port}, gateway.port = 0, data-folder = \"\"\"{Folder}\"\"\" }}";
        var config = SpecNode.Configuration(address, seeds, Settings + own);
        var runtime = ActorEngine.Use(ActorSystem.Create(address.Address.System, config));
        var store = new StoreNode(runtime, NodeSettings.From(config), identity: default, TimeProvider.System);
        await store.StartAsync();
        return (Track(new SpecNode(runtime, address)), store.Endpoints.Gateway!.Port);
    }
}

/// <summary>
/// Akka.NET's local messages to itself are not all serialisable in another way; those of the store are, or say that
/// they need not be.
/// </summary>
public sealed class JsonForAkkaAlone(ExtendedActorSystem system) : NewtonSoftJsonSerializer(system)
{
    private static volatile string s_refused = "";

    /// <summary>The last type of the store's that came here; empty where none did.</summary>
    public static string Refused => s_refused;

    /// <inheritdoc/>
    public override int Identifier => 7_777;

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj)
    {
        if (obj.GetType() is { Namespace: { } space } type && space.StartsWith("KvStore", StringComparison.Ordinal))
        {
            s_refused = type.FullName!;
            throw new SerializationException(
                $"{type.FullName} has no serializer, and does not say that it needs none.");
        }
        return base.ToBinary(obj);
    }
}
