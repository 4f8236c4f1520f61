using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication;

/// <summary>
/// The parts that most others stand on, put together as a replica puts them, without the rest of it. The replica is
/// incarnation 1 of store 10; the others of a test are incarnations 2, 3 … of stores 20, 30 ….
/// </summary>
internal sealed class PartBench
{
    public const long StartMs = 1_000_000;

    public PartBench(bool durable = false)
    {
        var settings = new ReplicaSettings { Durable = durable, StatusIntervalMs = 500, RequestTimeoutMs = 2_000 };
        Context = new ReplicaContext(settings, new ReplicaIdentity("n1", new(1), new(10), "n1#1"), hashSeed: 7);
        Peers = new Peers(Context);
        Origins = new Origins(Context, Registrations);
        Context.Advance(StartMs);
    }

    public ReplicaContext Context { get; }

    public ReplicaStage Lifecycle => Context.Stage;

    public Outbox Log => Context.Outbox;

    public ClockReservation Clock => Context.Reservation;

    public Durability Durability => Context.Durability;

    public Registrations Registrations => Peers.Registrations;

    public Peers Peers { get; }

    public Origins Origins { get; }

    public void Pass(long ms)
    {
        for (; ms > 0; ms -= 100)
        {
            Context.Advance(Context.NowMs + Math.Min(ms, 100));
            Context.Tick();
        }
    }

    /// <summary>What was put into the log so far is on disk, and a start would miss it.</summary>
    public void Sync()
    {
        Log.Flush();
        Durability.SyncStarting(Origins.Vector(), Registrations.Registry);
        Durability.SyncDone();
        Durability.SyncClaimed();
    }

    /// <summary>A peer comes up, is heard, and says what is in a status of <see cref="StatusOf"/>.</summary>
    public Peer Hear(ReplicaStatus status)
    {
        Peers.MemberUp(status.Member);
        var peer = Peers.Learn(status, out _).ShouldNotBeNull();
        peer.Note(status, Context.Time.WallMs);
        Peers.Health.OnStatus(status, isOfThisDatabase: true);
        return peer;
    }

    /// <summary>What incarnation <paramref name="number"/> says while it serves.</summary>
    public static ReplicaStatus StatusOf(int number, VersionVector? applied = null) =>
        new(
            new((ulong)number),
            $"n{number}#{number}",
            $"n{number}",
            Ready: true,
            Entries: 0,
            applied ?? VersionVector.Empty)
        {
            Complete = true,
            ReplicaId = new((ulong)number * 10),
        };

    public static RegisteredReplica EntryOf(int number) => new(
        new((ulong)number * 10), $"n{number}", new((ulong)number), 1, ReplicaId.None, Durable: true, Complete: true,
        Forgotten: false);

    /// <summary>Of one generation, with the incarnations of these numbers.</summary>
    public static ReplicaRegistry RegistryOf(params int[] numbers) =>
        numbers.Aggregate(ReplicaRegistry.Begin(1), static (registry, number) => registry.With(EntryOf(number)));

    public static VersionVector VectorOf(int origin, long number, ulong clock) =>
        new([new(new((ulong)origin), new OriginMark(number, clock))]);

    /// <summary>The clock of versions at a time.</summary>
    public static ulong ClockAt(long ms) => (ulong)ms << HybridClock.CounterBits;
}
