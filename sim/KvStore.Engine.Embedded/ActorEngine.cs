using KvStore.Engine.Seam;
using KvStore.Loop;

namespace KvStore.Engine;

/// <summary>The members of the <c>ActorEngine</c> in src/KvStore.Engine that a node uses.</summary>
public static class ActorEngine
{
    /// <summary>Its name in INFO and metrics.</summary>
    public static string Name => "embedded";

    /// <summary>False: this engine's configurations do not remember their fallbacks.</summary>
    public static bool IsOverridden(Config config, string path) => false;

    /// <summary>Whether this node's own failure detector suspects a member, whatever the others report.</summary>
    public static bool Suspects(Cluster cluster, UniqueAddress member)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Suspects(member);
    }

    /// <summary>False, since this runtime does not publish who has seen its gossip.</summary>
    public static bool HasSeenGossip(ClusterEvent.CurrentClusterState state, Address member) => false;

    /// <summary>An actor's log.</summary>
    public static ILoggingAdapter GetLogger(IActorContext context) => context.GetLogger();

    /// <summary>Runs a node in an actor system that the caller has created.</summary>
    public static INodeRuntime Use(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        return new EmbeddedRuntime(system);
    }

    /// <summary>Not supported.</summary>
    public static IServiceLookup Discover(ActorSystem system, string name, Address self) =>
        throw new NotSupportedException("The embedded engine has no discovery.");

    /// <summary>Null: this engine has no event loop.</summary>
    public static PollLoop? LoopOf(IActorRef actor) => null;

    /// <summary>Has no effect: this engine sends every message at once.</summary>
    public static void SendDeferred()
    {
    }

    /// <summary>Null: this engine runs no actor on a loop.</summary>
    public static PollLoop? HomeOf(IActorContext actor) => null;

    /// <summary>Not supported, since no actor has a loop to call it on.</summary>
    public static void RunAsTurn(IThreadPoolWorkItem work) => throw new NotSupportedException();

    /// <summary>Has no effect: this engine runs no actor within the turn of another.</summary>
    public static void ServeOthers()
    {
    }

    /// <summary>Has no effect: this engine sends every message at once.</summary>
    public static void LetSendsWait(bool mayWait) => _ = mayWait;

    /// <summary>Runs an action periodically, outside any actor. It must neither block nor throw.</summary>
    public static IDisposable Repeat(TimeSpan period, Action action) =>
        TimeProvider.System.CreateTimer(_ => action(), state: null, period, period);
}
