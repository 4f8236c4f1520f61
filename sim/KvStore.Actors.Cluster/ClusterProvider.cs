using KvStore.Actors.Remoting;

namespace KvStore.Actors.Membership;

/// <summary>Remoting, and the membership that starts with the system: <c>akka.actor.provider = cluster</c>.</summary>
internal sealed class ClusterProvider : RemoteProvider
{
    internal override void OnStarted(ActorSystemImpl system) => Cluster.Get(system);
}
