using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Peer;

namespace KvStore.MultiNode.Tests;

/// <summary>
/// A node of this version in one cluster with one of the version before, as while nodes are replaced.
/// </summary>
public sealed class VersionSpecs : StoreSpec
{
    [Fact]
    public async Task A_node_of_the_version_before_has_and_gives_all_data()
    {
        var older = $"akka.actor.serializers.kv-peer = \"{typeof(OlderPeerSerializer).AssemblyQualifiedName}\"\n";
        var nodes = await StartStoresAsync(["", older]);

        (await nodes[0].Client.TalkAsync("SET from new\n")).ShouldBe("OK\n");
        (await nodes[1].Client.TalkAsync("SET to old\n")).ShouldBe("OK\n");
        await AwaitIdenticalAsync(nodes, keys: 2);
        // The older one does not understand that it is asked for this, and says it all the same.
        (await nodes[0].Client.TalkAsync("WAIT 1 30000\n")).ShouldBe("1\n");
    }
}

/// <summary>Stands in for an older version, which does not know one kind of message.</summary>
public sealed class OlderPeerSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public override int Identifier => 6100;

    public override string Manifest(object o) => PeerCodec.Manifest(o);

    public override byte[] ToBinary(object obj) => PeerCodec.Encode(Understood(obj));

    public override object FromBinary(byte[] bytes, string manifest) => Understood(PeerCodec.Decode(bytes, manifest));

    private static object Understood(object message) => message is AcknowledgeRequest
        ? throw new FormatException("A peer speaks a newer version of the replication protocol.")
        : message;
}
