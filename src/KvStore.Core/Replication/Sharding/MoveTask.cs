using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>The parts of a replica that a <see cref="MoveTask"/> works with.</summary>
internal sealed record MoveParts(
    ReplicaContext Context,
    Peers Peers,
    Contents Contents,
    MutationStream Stream,
    ClientWrites Writes,
    SyncScheduler Syncs,
    Tail Tail,
    ColdTier Cold,
    Commits Commits)
{
    public Causality Causality => Stream.Causality;

    /// <summary>True if the write window has had room since the last slice.</summary>
    public bool HadRoom { get; set; }

    /// <summary>Whether a slice may be written now.</summary>
    public bool MayWrite => HasTurn && Context.Leader.IsEligible && Context.Reservation.MayStamp;

    public GroupBarrier Barrier { get; } =
        new(Context, Peers.Registrations, Peers, Stream.Origins, Tail, Stream.Causality);

    public NodeDirectory Directory { get; } = new(Context, Peers);

    public MapStore Store { get; } = new(Context, Contents);

    public HeldWriters HeldWriters => field ??= new(Context, Store);

    private bool HasTurn => HadRoom || !Stream.Window.IsFull;
}

/// <summary>This replica's part in one attempt of a move. It ends when the map no longer gives it that part.</summary>
internal abstract class MoveTask(SlotMove move, PinTable pins)
{
    /// <summary>The move as it was when the task began.</summary>
    public SlotMove Move => move;

    /// <summary>The pins by which its region is read.</summary>
    public PinTable Pins => pins;

    public MoveReport Report { get; protected set; } = new(move.Attempt, MoveStage.Waiting);

    /// <summary>The report that other nodes act on.</summary>
    public virtual MoveReport Announced => Report;

    /// <summary>True if <see cref="Work"/> can do something now.</summary>
    public abstract bool HasWork { get; }

    /// <summary>Advances as far as other nodes allow. Called after every input.</summary>
    public abstract void Settle();

    /// <summary>Does one slice of work, of about a millisecond.</summary>
    public abstract void Work();

    /// <summary>Releases what it has attached to the replica.</summary>
    public virtual void End()
    {
    }

    protected void Enter(MoveStage stage, string error = "")
    {
        CorruptStateException.ThrowUnless(stage > Report.Stage, "A move would repeat a stage that it has reported.");
        Report = Report with { Stage = stage, Error = error };
    }
}
