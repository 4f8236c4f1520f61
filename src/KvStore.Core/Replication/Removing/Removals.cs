namespace KvStore.Core.Replication.Removing;

// `kv cluster remove` and the console only start a removal and poll it. The node that is removed runs the state
// machine, because it alone knows when its writes have ended. It sends a RemovalReport twice a second, on which its
// peers act. No step ends by a timeout. Each ends when a condition holds:
//
// 1. Leader: the node follows another leader, which is active.
// 2. Vote: the leader has taken its vote, every voter has installed that epoch, and every replica has a slot map
//    without it as an acceptor. The node does not drop its own vote, because changes of the voters merge: two nodes
//    that each did so could leave no voter.
// 3. Clients: it answers LOADING, and the nodes of other groups have closed their links.
// 4. Writes: it refuses writes, and every other replica has synced its mutations and has its users and settings.
// 5. Folder: the file "removed" is synced.
// 6. Leaving: a peer has synced a registry in which the node is forgotten.
//
// The node repeats its checks at each tick (RemovalChecks). If one fails, it waits, except in two cases:
//
// * It still has its vote, and has not reached Clients. It gives up, and takes the vote back if it then learns that the
//   leader had taken it.
// * Its vote is taken, and exactly half of the other voters serve. It takes the vote back. Before Clients it gives up,
//   and later it waits for the leader to take the vote again. It installs that change from the last epoch in which it
//   voted, so it does not need the absent voter.
//
// From Folder on, the replica ignores its peers. It would otherwise learn that it is forgotten, rebuild, and vote
// again. The folder is marked before the replica is forgotten for the same reason. A crash between the two leaves an
// absent replica with no vote and no writes of its own, which `kv forget` removes.

/// <summary>
/// Retires a running node. That node goes through each <see cref="RemovalStep"/>, and its peers act on its reports.
/// No step is stored: each waits for a fact, so a repeated removal passes those that are done.
/// </summary>
/// <remarks>
/// Invariants: a replica asks to be forgotten only after the voters do without it, all other replicas have synced its
/// writes, and its folder is marked. From then on it takes no part in replication. Until then it takes its vote back if
/// the removal is refused, or the other voters need it for a majority.
/// </remarks>
public sealed class Removals
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Leadership _leadership;
    private readonly Electorate _electorate;
    private readonly RemovalChecks _checks;
    private readonly RetiringVote _vote;
    private readonly PeerRemovals _others;
    private long _reportAtMs;
    private long _watchedUntilMs;

    internal Removals(
        ReplicaContext context, Peers peers, Leadership leadership, Electorate electorate, Registrar registrar,
        RemovalChecks checks)
    {
        (_context, _peers, _leadership) = (context, peers, leadership);
        (_electorate, _checks) = (electorate, checks);
        _vote = new(context, peers, registrar, checks);
        _others = new(context, peers, leadership, electorate, registrar);
    }

    /// <summary>The removal of this node.</summary>
    public RemovalProgress Own { get; private set; } = new(RemovalStep.None);

    /// <summary>True once this node is removed, and a client that follows the removal here has been told so.</summary>
    public bool MayExit => Own.Step == RemovalStep.Removed && _context.ElapsedMs >= _watchedUntilMs;

    /// <summary>True while a peer's removal waits for this replica's log.</summary>
    public bool AwaitsSync { get; private set; }

    /// <summary>True once this replica must ignore its peers: it would rebuild and rejoin when forgotten.</summary>
    internal bool IsRetired => Own.Step >= RemovalStep.Folder;

    private string Name => _context.Identity.Name;

    private IncarnationId Self => _context.Identity.Incarnation;

    private bool HasBegun => Own.Step != RemovalStep.None;

    /// <summary>Starts to remove a node of this group, unless that is refused, running or done.</summary>
    public RemovalProgress Start(string name)
    {
        var progress = ProgressOf(name);
        if (progress is not { Step: RemovalStep.None, Refusal: null })
            return progress;
        var target = _peers.Registry.Current.First(e => e.Name == name).Incarnation;
        if (target == Self)
            Begin();
        else
            _context.Outbox.SendAtOnce(target, new RemovalRequest(target));
        return new(RemovalStep.Leader, "starting");
    }

    /// <summary>How far a node's removal is, or else whether it would be refused.</summary>
    public RemovalProgress ProgressOf(string name)
    {
        if (name == Name && HasBegun)
        {
            _watchedUntilMs = Own.Step == RemovalStep.Removed ? 0 : _context.ElapsedMs + _context.Times.TimeoutMs;
            return Own;
        }
        if (_context.Stage.IsServing && _others.IsForgotten(name))
            return ProgressOfForgotten(name);
        if (_others.Find(name) is { } progress)
            return progress;
        return new(RemovalStep.None, Refusal(name) ?? "");
    }

    /// <summary>Reports that the owner has done <see cref="RemovalStep.Clients"/>.</summary>
    public void ClientsDrained()
    {
        CorruptStateException.ThrowUnless(Own.Step == RemovalStep.Clients, "A removal has skipped a step.");
        _peers.Guard.Close("This node is being removed. Use another node.");
        Enter(RemovalStep.Writes, "waiting for the others to sync its writes");
    }

    /// <summary>Reports that the owner has done <see cref="RemovalStep.Folder"/>.</summary>
    /// <param name="failure">Why it could not, and will try again; null on success.</param>
    public void FolderMarked(string? failure = null)
    {
        CorruptStateException.ThrowUnless(Own.Step == RemovalStep.Folder, "A removal has skipped a step.");
        Await(failure, RemovalStep.Leaving, "waiting for the others to forget it");
    }

    internal void Tick()
    {
        if (!HasBegun)
            _vote.Keep();
        if (_others.IsEmpty && Own.Step is RemovalStep.None or RemovalStep.Removed)
            return;
        _others.RemoveOldReports();
        AwaitsSync = _others.AwaitSync;
        Advance();
        if (HasBegun && _context.ElapsedMs >= _reportAtMs)
            Report();
    }

    internal void Receive(PeerMessage message)
    {
        switch (message)
        {
            case RemovalRequest request when request.Target == Self:
                Begin();
                break;
            case RemovalReport report when !IsRetired && _context.Stage.IsServing:
                _others.OnReport(report, isRetiring: HasBegun);
                break;
            case RemovalReport { Step: RemovalStep.Removed } answer
                when answer.Replica == Self && Own.Step == RemovalStep.Leaving:
                Own = new(RemovalStep.Removed);
                break;
            default:
                break;
        }
    }

    private RemovalProgress ProgressOfForgotten(string name)
    {
        if (_peers.All.Any(peer => peer.Name == name && peer.IsReachable))
            return new(RemovalStep.Leaving, "waiting for it to leave the cluster");
        return new(RemovalStep.Removed);
    }

    private void Begin()
    {
        if (HasBegun)
            return;
        _vote.Offer();
        Enter(RemovalStep.Leader, "waiting for another node to lead");
    }

    private void Advance()
    {
        switch (Own.Step)
        {
            case RemovalStep.Leader or RemovalStep.Vote when !_vote.IsGiven && Refusal(Name) is { } refusal:
                Refuse(refusal);
                break;
            case RemovalStep.Leader when _leadership is { Followed: not null, HasHandedOver: true }:
                Enter(RemovalStep.Vote, "waiting for the leader to take its vote");
                break;
            case RemovalStep.Vote when _vote.IsGiven && _checks.Refusal(Name) is { } cause:
                RefuseOrWait(cause);
                break;
            case RemovalStep.Vote:
                Await(_checks.VoteObstacle(), RemovalStep.Clients, "sending its clients to other nodes");
                break;
            // Its clients are gone, so it goes on. The leader takes the vote again once all voters are back.
            case RemovalStep.Clients or RemovalStep.Writes when _vote.IsNeededBack:
                _vote.TakeBack();
                break;
            case RemovalStep.Writes:
                Await(LastObstacle(), RemovalStep.Folder, "marking its folder");
                break;
            default:
                break;
        }
    }

    // A check has failed after the leader took the vote.
    private void RefuseOrWait(string cause)
    {
        if (_vote.IsNeededBack)
            Refuse($"{cause}. {Name} has its vote back, and is not being removed");
        else
            Own = Own with { Detail = Waiting(cause) };
    }

    // Why the folder must not be marked yet; null if it may be.
    private string? LastObstacle()
    {
        var obstacle = _checks.VoteObstacle() ?? _checks.WritesObstacle();
        if (obstacle is null)
            return null;
        // A failed check tells the operator more, because it says what to do.
        return _checks.Refusal(Name) is { } cause ? Waiting(cause) : obstacle;
    }

    private string Waiting(string cause) =>
        $"waiting {(_electorate.Find(Self) is null ? "without" : "with")} its vote: {cause}";

    private void Refuse(string refusal)
    {
        Enter(RemovalStep.None, refusal);
        _others.Note(Name, Own);
        _vote.OnRefused();
    }

    private string? Refusal(string name)
    {
        if (RunningRemoval(name) is { } other)
            return $"{other} is being removed; remove one node at a time";
        return _checks.Refusal(name);
    }

    // The node whose removal prevents that of the named one; null if there is none.
    private string? RunningRemoval(string name) => HasBegun && name != Name ? Name : _others.FindRunning();

    private void Await(string? obstacle, RemovalStep next, string detail)
    {
        if (obstacle is null)
            Enter(next, detail);
        else
            Own = Own with { Detail = obstacle };
    }

    private void Enter(RemovalStep step, string detail)
    {
        Own = new(step, detail);
        _leadership.IsRetiring = step != RemovalStep.None;
        Report();
    }

    private void Report()
    {
        _reportAtMs = _context.ElapsedMs + _context.Settings.StatusIntervalMs;
        _context.Outbox.BroadcastAtOnce(new RemovalReport(Self, Own.Step, Own.Detail));
    }
}
