using System.Text.Json.Serialization;
using KvStore.Core.Replication.Messages;

namespace KvStore.Simulator.Plans;

/// <summary>What goes wrong, or is done to the cluster.</summary>
internal enum FaultKind
{
    /// <summary>kill -9; the process is started again after the duration.</summary>
    Kill,

    /// <summary>kill -9 in the middle of its next write to the disk.</summary>
    KillInWrite,

    /// <summary>One machine loses its power, and what it had not synced.</summary>
    PowerCut,

    /// <summary>All machines lose their power at once, and come back one by one.</summary>
    PowerCutOfAll,

    /// <summary>A process does nothing for the duration, as in a virtual machine that is moved.</summary>
    Pause,

    /// <summary>A wall clock is set forward or back.</summary>
    ClockStep,

    /// <summary>One machine can't talk to any other.</summary>
    Isolate,

    /// <summary>The machines fall into two halves that can't talk to each other.</summary>
    Halves,

    /// <summary>Two halves that can't talk to each other, but both to one machine.</summary>
    Bridge,

    /// <summary>One machine does not hear another, which hears it.</summary>
    OneWay,

    /// <summary>What one machine sends another arrives when the duration is over.</summary>
    Clog,

    /// <summary>A disk has no space left.</summary>
    DiskFull,

    /// <summary>A disk answers nothing for the duration.</summary>
    DiskStall,

    /// <summary>The next sync of a disk fails, with which a node ends.</summary>
    SyncFails,

    /// <summary>A bit on a disk has changed when the node, which is killed, reads it again.</summary>
    BitRot,

    /// <summary>As before, and no node is killed: the next process that reads it finds it, whenever that is.</summary>
    BitRotUnnoticed,

    /// <summary>A node leaves in order, and is started again a little later.</summary>
    Leave,

    /// <summary>A node joins that was never there.</summary>
    Join,

    /// <summary>A node is killed, and comes back under its name with an empty disk.</summary>
    Replace,

    /// <summary>An operator has a snapshot taken.</summary>
    Snapshot,

    /// <summary>An operator has keyspaces compared.</summary>
    Repair,

    /// <summary>An operator gives up a replica that is away.</summary>
    Forget,

    /// <summary>An operator takes the vote from a node, or gives it back; in plans above level one.</summary>
    ChangeVoters,

    /// <summary>All nodes stop. One starts with an empty disk, and the others after the duration.</summary>
    ReplaceAndStartFirst,

    /// <summary>
    /// A node is cut off and restarted, a new machine joins it there, and the others forget it before the duration is
    /// over.
    /// </summary>
    JoinTheForgotten,

    /// <summary>An operator moves the leadership. This and the following occur in plans at level leader.</summary>
    MoveLeader,

    /// <summary>As <see cref="Kill"/>, of the current leader.</summary>
    KillLeader,

    /// <summary>As <see cref="Isolate"/>, of the current leader.</summary>
    IsolateLeader,

    /// <summary>As <see cref="Kill"/>, of the next node that has a pop blocked on another.</summary>
    KillWaiter,

    /// <summary>A store gets a false or outdated event about a member, and the truth after the duration.</summary>
    WrongMembership,

    /// <summary>If all nodes serve, the leader is killed or isolated.</summary>
    FailOver,

    /// <summary>If all nodes serve, the leader or another node stops cleanly and starts again.</summary>
    RollingRestart,

    /// <summary>The followers' messages are delayed during a renewal. Afterwards the leader may be killed.</summary>
    DelayRenewal,

    /// <summary>Nodes are added or retired until there are as many as the value says.</summary>
    Resize,

    /// <summary>Two new or wiped nodes found a database. The node with the data starts after the duration.</summary>
    EmptyPair,

    /// <summary>A copy from when its node was the only voter commits alone for the duration.</summary>
    OldCopyAlone,

    /// <summary>As <see cref="OldCopyAlone"/>, and a new node without a vote joins the copy.</summary>
    OldCopyWithNonVoter,

    /// <summary>An old copy of one of three voters commits with another that lags.</summary>
    OldCopyWithLaggard,

    /// <summary>An operator spreads the slots over all groups. This and the following occur with groups.</summary>
    Rebalance,

    /// <summary>An operator drains one group.</summary>
    Drain,

    /// <summary>An operator cancels the rebalance.</summary>
    CancelRebalance,

    /// <summary>A node fails within milliseconds of the next time that a move enters some phase.</summary>
    FailInMove,

    /// <summary>A new group joins, named or as spares, and gets slots with the next rebalance.</summary>
    AddGroup,

    /// <summary>An operator drains a group, and stops its nodes for good once it is reported as drained.</summary>
    RemoveGroup,

    /// <summary>A machine is lost for good. An operator forgets it after the duration, and adds a spare.</summary>
    ReplaceBySpare,

    /// <summary>Nothing that one group sends reaches another, which it still hears.</summary>
    OneWayBetweenGroups,

    /// <summary>An operator pins a prefix to the group of the other machine, or removes its pin.</summary>
    Pin,

    /// <summary>As <see cref="Pause"/>, and incoming packets are lost. This and the rest occur in any plan.</summary>
    Suspend,

    /// <summary>As <see cref="Pause"/> or <see cref="Suspend"/>, of the current leader.</summary>
    PauseLeader,

    /// <summary>A machine hears all others, and none hears it.</summary>
    Mute,

    /// <summary>A machine hears nobody, and all hear it.</summary>
    Deafen,

    /// <summary>As <see cref="Mute"/> or <see cref="Deafen"/>, of the current leader.</summary>
    OneWayAtLeader,

    /// <summary>A store gets its membership events only when the duration is over.</summary>
    LateMembership,

    /// <summary>As <see cref="BitRot"/>, and the node is started with <c>kv.log.accept-damage</c>.</summary>
    AcceptDamage,

    /// <summary>A folder is copied. After the duration its node restarts from the copy, accepting damage.</summary>
    RestoreCopy,

    /// <summary>A wall clock is set forward or back, and is corrected after the duration.</summary>
    ClockJump,

    /// <summary>As <see cref="ClockJump"/>, on all machines at once.</summary>
    ClockJumpOfAll,

    /// <summary>A node is killed, loses the end of its log or all of it, and starts without accepting damage.</summary>
    ShortenLog,

    /// <summary>
    /// A minority is killed, and falls behind. Then all are, and one suffers <see cref="ShortenLog"/>. It starts
    /// with that minority, and the others start after the duration.
    /// </summary>
    ShortenLogBesideLaggard,

    /// <summary>
    /// A minority, or one node of two, falls behind. Bits flip on all other disks, each in another write, or for an
    /// odd value once in a snapshot. Then the whole group restarts.
    /// </summary>
    RotBesideLaggard,

    /// <summary>Two machines can't talk to each other. This and the following occur only in their own modes.</summary>
    Reset,

    /// <summary>From now on, all links lose the percentage of messages that the value gives.</summary>
    Loss,

    /// <summary>
    /// If all nodes serve, the links of one fail, usually the leader's. It then dies, and returns after the duration,
    /// with its disk or without.
    /// </summary>
    LoseNode,

    /// <summary>As <see cref="LoseNode"/>, but the node is always killed, and returns within a second.</summary>
    BounceNode,

    /// <summary>If all nodes serve, one is paused for the duration, usually the leader.</summary>
    FreezeNode,

    /// <summary>A disk loses sectors, running or not. If the other machine is 0, they are in a snapshot.</summary>
    DamageSector,
}

/// <summary>One fault of a schedule.</summary>
/// <param name="At">When, after the beginning.</param>
/// <param name="Kind">What.</param>
/// <param name="Machine">The machine, as an index modulo the machines that are there then.</param>
/// <param name="Other">The other machine, likewise.</param>
/// <param name="Duration">For how long.</param>
/// <param name="Value">How much: milliseconds of a clock's step, a choice among machines as bits.</param>
internal readonly record struct Fault(TimeSpan At, FaultKind Kind, int Machine, int Other, TimeSpan Duration, int Value)
{
    /// <summary>The state that it waits for, which also chooses its machines; null if it does not wait.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Trigger? Trigger { get; init; }

    /// <summary>
    /// By how much it sets a machine's clock back: one without power may stand still. What was not synced is then
    /// stamped a second time but for the clock reservation.
    /// </summary>
    public TimeSpan LostTime =>
        (Kind == FaultKind.FailInMove ? InMove.Kind : Kind) == FaultKind.PowerCut && Value % 2 == 0
            ? Duration + TimeSpan.FromMilliseconds(Value % 2_000)
            : TimeSpan.Zero;

    /// <summary>Of <see cref="FaultKind.FailInMove"/>: the phase that it waits for, and the failure.</summary>
    [JsonIgnore]
    public (MovePhase Phase, FaultKind Kind) InMove => (Phases[Value % 4], FailuresInMove[Value / 4 % 6]);

    private static ReadOnlySpan<MovePhase> Phases =>
        [MovePhase.Copying, MovePhase.Fenced, MovePhase.Fenced, MovePhase.Committed];

    private static ReadOnlySpan<FaultKind> FailuresInMove =>
    [
        FaultKind.Kill, FaultKind.PowerCut, FaultKind.PowerCutOfAll, FaultKind.Isolate, FaultKind.Pause,
        FaultKind.DiskStall,
    ];

    /// <inheritdoc/>
    public override string ToString() =>
        $"{At.TotalSeconds:F3} {Kind} machine {Machine} other {Other} for {Duration.TotalSeconds:F1} s value {Value}";
}
