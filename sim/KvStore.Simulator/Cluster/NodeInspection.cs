using System.Runtime.CompilerServices;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Node.Log;
using KvStore.Node.Replication;
using KvStore.Node.Services;
using KvStore.Node.Shards;
using KvStore.Node.Store;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Waits;

namespace KvStore.Simulator.Cluster;

/// <summary>
/// Looks inside a node between its turns, which is where a simulation has the advantage over any other test. It reads
/// private fields, so that the product needs no hooks for it.
/// </summary>
internal static class NodeInspection
{
    /// <summary>The store's actor and its cell; null before it has been made.</summary>
    public static (StoreActor? Store, ActorCell? Cell) StoreOf(ActorSystem system)
    {
        var provider = ((ExtendedActorSystem)system).Provider;
        return provider.ResolveActorRef(
            provider.DefaultAddress + "/user/node/store") is LocalActorRef { Cell: var cell }
            && ActorOf(cell) is StoreActor store
            ? (store, cell)
            : (null, null);
    }

    /// <summary>The replica that a store owns.</summary>
    public static Replica ReplicaOf(StoreActor store) => ShardOf(store).Replica;

    /// <summary>The log of a store; null in memory.</summary>
    public static StoreDisk? DiskOf(StoreActor store) => ShardOf(store).Log as StoreDisk;

    /// <summary>The blocked commands that wait on a store.</summary>
    public static WaitQueues WaitersOf(StoreActor store) => ServicesOf(store).Commands.Waiters;

    /// <summary>The batches that wait on a store.</summary>
    public static ReadyQueue ReadyOf(StoreActor store) => ServicesOf(store).Commands.Ready;

    /// <summary>The memory that a store holds for its clients.</summary>
    public static MemoryBudget BudgetOf(StoreActor store) => ServicesOf(store).Commands.Memory;

    /// <summary>The membership events that a store has seen.</summary>
    public static ClusterEventLog EventsOf(StoreActor store) => ClusterOf(store).Events;

    /// <summary>
    /// The mutations that a replica has accepted and not published yet; the span is good until its next turn.
    /// </summary>
    public static (ReadOnlyMemory<byte> Records, int Count) PendingOf(Replica replica) =>
        (replica.Status.Pending.Records, replica.Status.Pending.Count);

    /// <summary>The hybrid clock of a replica. Its next version is above this.</summary>
    public static ulong ClockOf(Replica replica) => ContextOf(replica).Clock.Last;

    /// <summary>Where a replica is in its life.</summary>
    public static ReplicaStage StageOf(Replica replica) => ContextOf(replica).Stage;

    /// <summary>The keyspace of a replica.</summary>
    public static Keyspace KeyspaceOf(Replica replica) => replica.Data.Keyspace;

    /// <summary>The memory that the arena of a replica has taken from the system.</summary>
    public static long ArenaBytesOf(Replica replica) => KeyspaceOf(replica).Memory.Reserved;

    /// <summary>The actor that a store tells what is to be published.</summary>
    public static ClusterLink LinkOf(StoreActor store) => ClusterOf(store).Link;

    public static CommitState CommitsOf(Replica replica)
    {
        var (tail, origin) = (replica.Quorum.Tail, IncarnationId.OfCommits(replica.Status.Registry.Generation));
        var mark = new OriginMark(tail.Committed, tail.CommittedClock);
        var entry = ProposalOf(tail)?.Entry;
        return new(replica.Status.ReplicaId, origin, mark, entry?.Last > mark.Number ? entry : null)
        {
            IsRepairing = ContextOf(replica).Stage.Salvage is not null,
        };
    }

    // The property would drop a decided entry, and a check must change nothing.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_proposal")]
    private static extern ref Proposal? ProposalOf(Tail tail);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_context")]
    private static extern ref ReplicaContext ContextOf(Replica replica);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_shard")]
    private static extern ref Shard ShardOf(StoreActor store);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_cluster")]
    private static extern ref ClusterServices ClusterOf(StoreActor store);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_services")]
    private static extern ref NodeServices ServicesOf(StoreActor store);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_actor")]
    private static extern ref ActorBase? ActorOf(ActorCell cell);
}
