using System.Runtime.Serialization;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Dispatch.SysMsg;
using Akka.Remote.Serialization;
using Akka.Serialization;
using Google.Protobuf;

namespace KvStore.Engine.Transport;

/// <summary>
/// Completes Akka.NET's <c>untrusted-mode</c>, which lets <c>Kill</c> and <c>Suspend</c> through, and a
/// <c>PoisonPill</c> inside a <c>Publish</c>. It wraps the stock serializers, so such messages are refused however they
/// are addressed. It also bounds nesting, since they recurse and copy the rest of a message at each level.
/// </summary>
internal abstract class GuardedSerializer(ExtendedActorSystem system, Serializer stock)
    : SerializerWithStringManifest(system)
{
    /// <summary>An Identify with its id, in a Publish, in a selection, has four levels.</summary>
    private const int MaxDepth = 8;

    private const string Section = "akka.actor.serializers";
    private const string PubSub = "akka-pubsub";

    private static readonly string[] Guarded =
    [
        "akka-containers", "akka-misc", "akka-system-msg", "proto", "daemon-create", "akka-cluster",
        "reliable-delivery", PubSub,
    ];

    // Identify, its answer, an actor reference, the remote watcher's heartbeat and its answer, and Status.Success.
    private static readonly string[] AcceptedMisc = ["ID", "AID", "AR", "RWHB", "RWHR", "STS"];

    [ThreadStatic]
    private static int t_depth;

    public override int Identifier => stock.Identifier;

    /// <summary>Replaces the stock serializers. Call it before the system receives anything.</summary>
    public static void Register(ActorSystem system)
    {
        var pubSub = DistributedPubSub.DefaultConfig();
        var serializers = system.Settings.Config.WithFallback(pubSub).GetConfig(Section);
        var replacements = Guarded.Where(serializers.HasPath).Select(name =>
        {
            var type = Type.GetType(serializers.GetString(name), throwOnError: true)!;
            var guard = typeof(Around<>).MakeGenericType(type);
            // Pub/sub restores its own entry when it starts. Of two entries with one identifier, the later one reads.
            var entry = name == PubSub ? $"{name}-guard" : name;
            return $"{Section}.{entry} = \"{guard.AssemblyQualifiedName}\"\n";
        });
        system.Settings.InjectTopLevelFallback(
            ConfigurationFactory.ParseString(string.Concat(replacements)).WithFallback(pubSub));
    }

    public override string Manifest(object o) => Serialization.ManifestFor(stock, o);

    public override byte[] ToBinary(object obj) => stock.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            if (++t_depth > MaxDepth)
                throw new SerializationException($"a message is nested more than {MaxDepth} levels deep");
            return stock switch
            {
                MiscMessageSerializer when !AcceptedMisc.Contains(manifest) => throw Refusal(manifest),
                SerializerWithStringManifest named => named.FromBinary(bytes, manifest),
                _ => stock.FromBinary(bytes, string.IsNullOrEmpty(manifest) ? null : AcceptedType(manifest)),
            };
        }
        finally
        {
            t_depth--;
        }
    }

    // Death watch needs three system messages; the others are for remote deployment.
    private static Type AcceptedType(string manifest) =>
        Type.GetType(manifest) is { } type
        && (type == typeof(Watch) || type == typeof(Unwatch) || type == typeof(DeathWatchNotification)
            || type.IsAssignableTo(typeof(IMessage)))
            ? type
            : throw Refusal(manifest);

    private static SerializationException Refusal(string manifest) =>
        new($"a message of kind {manifest} is not accepted from another node (akka.remote.untrusted-mode)");

    private sealed class Around<T>(ExtendedActorSystem system)
        : GuardedSerializer(system, (Serializer)Activator.CreateInstance(typeof(T), system)!);
}
