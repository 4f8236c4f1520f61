using KvStore.Engine.Seam;

namespace KvStore.Engine;

/// <summary>A node on the embedded engine: one actor system, which rejoins under a new uid when downed.</summary>
internal sealed class EmbeddedRuntime(ActorSystem system) : INodeRuntime, IOutsideLine
{
    public ActorSystem System => system;

    public ClusterMembership Membership { get; } = new(system);

    public IOutsideLine Outside => this;

    public RemotingStatistics? Statistics => null;

    public bool HasDowningRule => Membership.Cluster.Downing is not null;

    public bool IsOpen => true;

    public IReadOnlyCollection<Address> RemovedAddresses => Membership.Cluster.RemovedAddresses;

    public ClusterMembership Attach(IActorRef store) => Membership;

    public void ReportMembers(Func<Member, string?> votesIn, Func<Member, bool> isUnheard) =>
        Membership.Cluster.Downing?.Update(votesIn, isUnheard);

    public void CountSent(int sizeBytes)
    {
        // Messages wait in the transport's own queues, which are bounded.
    }

    public void Listen(IActorRef listener) => Membership.Cluster.ListenOutside(listener);

    public (Address From, ReadOnlyMemory<byte> Content)? Read(object message) =>
        message is OutsideMessage outside ? (outside.From, outside.Content) : null;

    public void Tell(Address to, byte[] content) => Membership.Cluster.TellOutside(to, content);

    public void JoinInstead(IReadOnlyCollection<Address> others) => Membership.Cluster.JoinInstead(others);
}
