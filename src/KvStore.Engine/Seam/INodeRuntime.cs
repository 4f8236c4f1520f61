namespace KvStore.Engine.Seam;

/// <summary>
/// The actor systems of one node. This folder and <c>ActorEngine</c> are all that the store and the host know of their
/// engine beyond the Akka.NET API.
/// </summary>
public interface INodeRuntime
{
    /// <summary>The system of the store and the gateway. Shutting it down leaves the cluster too.</summary>
    ActorSystem System { get; }

    /// <summary>The current membership.</summary>
    ClusterMembership Membership { get; }

    /// <summary>The channel to nodes of other clusters.</summary>
    IOutsideLine Outside { get; }

    /// <summary>The transport's counters; null where it keeps none.</summary>
    RemotingStatistics? Statistics { get; }

    /// <summary>Whether KvStore's rule downs members, and not a provider or strategy of Akka.NET.</summary>
    bool HasDowningRule => false;

    /// <summary>The transport's counters for each peer; null where it keeps none.</summary>
    IReadOnlyList<PeerStatistics>? Peers => null;

    /// <summary>The node's log; null where the user has chosen the loggers.</summary>
    NodeLog? Log => null;

    /// <summary>Lists a bounded number of the node's actors, each before its children.</summary>
    /// <param name="start">The path of the first actor; empty for the top-level actors.</param>
    /// <param name="depth">The number of levels.</param>
    IReadOnlyList<ActorSummary> ListActors(string start, int depth) => [];

    /// <summary>
    /// Makes <paramref name="store"/> the receiver of the peers' messages, and returns the current membership. Each
    /// later one is sent to the store as a <see cref="ClusterMembership"/> message.
    /// </summary>
    ClusterMembership Attach(IActorRef store);

    /// <summary>
    /// Counts a message that the store sends to peers, so that the runtime can bound what waits for one that does not
    /// answer. Called on the store's turn.
    /// </summary>
    void CountSent(int sizeBytes);

    /// <summary>
    /// Sends a message to the store of a member without the engine's envelopes, at most once. The receiver must have
    /// called <see cref="ReceiveDirect"/>. False if the transport cannot do that now, or at all.
    /// </summary>
    /// <param name="member">The member.</param>
    /// <param name="message">The message.</param>
    /// <param name="encode">Turns it into bytes.</param>
    bool TrySendDirect(Address member, object message, Func<object, byte[]> encode) => false;

    /// <summary>Whether the transport has frames for such messages.</summary>
    bool HasDirectFrames => false;

    /// <summary>Has the store get such messages of other members, without a sender.</summary>
    /// <param name="decode">Turns bytes into a message, or throws <see cref="FormatException"/>.</param>
    void ReceiveDirect(Func<byte[], object> decode)
    {
    }

    /// <summary>Tells the downing rule, if there is one, what the store knows of the members.</summary>
    /// <param name="votesIn">Returns the group in which a member may vote, or null. Called on any thread.</param>
    /// <param name="isUnheard">Whether a member's store has fallen silent. Called on any thread.</param>
    void ReportMembers(Func<Member, string?> votesIn, Func<Member, bool> isUnheard)
    {
    }
}

/// <summary>One membership of a node in a cluster.</summary>
/// <param name="System">The actor system that is the member.</param>
/// <param name="StoreProxy">
/// The actor that peers address in place of the store; null where the store is in <paramref name="System"/> itself.
/// </param>
public sealed record ClusterMembership(ActorSystem System, IActorRef? StoreProxy = null)
    : INoSerializationVerificationNeeded
{
    /// <summary>The cluster extension of <see cref="System"/>.</summary>
    public Cluster Cluster { get; } = Cluster.Get(System);
}
