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

/// <summary>How far the removal of a node is.</summary>
/// <param name="Step">Its step.</param>
/// <param name="Detail">What the step waits for; without a step, why the node must not be removed, or empty.</param>
public readonly record struct RemovalProgress(RemovalStep Step, string Detail = "")
{
    /// <summary>Why the node is not being removed; null if it is, or may be.</summary>
    public string? Refusal => Step == RemovalStep.None && Detail.Length > 0 ? Detail : null;
}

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
    private readonly Registrar _registrar;
    private readonly RemovalChecks _checks;

    // The peers' recent reports, and this replica's recent refusal, by name. Bounded by the registry.
    private readonly Dictionary<string, (RemovalProgress Progress, long UntilMs)> _heard = new(StringComparer.Ordinal);
    private long _reportAtMs;
    private long _watchedUntilMs;

    // The incarnation whose vote a removal may take. After a refusal, the news that it has may still be in flight.
    private IncarnationId _voter;
    private long _mayLoseVoteUntilMs;

    internal Removals(
        ReplicaContext context, Peers peers, Leadership leadership, Electorate electorate, Registrar registrar,
        RemovalChecks checks)
    {
        (_context, _peers, _leadership) = (context, peers, leadership);
        (_electorate, _registrar, _checks) = (electorate, registrar, checks);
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

    private bool HasGivenVote => _peers.Registry.FindCurrent(_voter) is { Votes: false } && _context.Stage.IsServing;

    /// <summary>Starts to remove a node of this group, unless that is refused, running or done.</summary>
    public RemovalProgress Start(string name)
    {
        var progress = ProgressOf(name);
        if (progress is not { Step: RemovalStep.None, Refusal: null })
            return progress;
        var target = _peers.Registry.Current.First(e => e.Name == name).Incarnation;
        if (target == _context.Identity.Incarnation)
            Begin();
        else
            _context.Outbox.SendAtOnce(target, new RemovalRequest(target));
        return new(RemovalStep.Leader, "starting");
    }

    /// <summary>How far a node's removal is, or else whether it would be refused.</summary>
    public RemovalProgress ProgressOf(string name)
    {
        if (name == Name && Own.Step != RemovalStep.None)
        {
            _watchedUntilMs = Own.Step == RemovalStep.Removed ? 0 : _context.ElapsedMs + _context.Times.TimeoutMs;
            return Own;
        }
        if (_context.Stage.IsServing && IsForgotten(name))
        {
            return _peers.All.Any(peer => peer.Name == name && peer.IsReachable)
                ? new(RemovalStep.Leaving, "waiting for it to leave the cluster")
                : new(RemovalStep.Removed);
        }
        return _heard.TryGetValue(name, out var heard) ? heard.Progress : new(RemovalStep.None, Refusal(name) ?? "");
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
        if (Own.Step == RemovalStep.None && _voter != IncarnationId.None)
            KeepVote();
        if (_heard.Count == 0 && Own.Step is RemovalStep.None or RemovalStep.Removed)
            return;
        foreach (var name in _heard.Keys.Where(n => _heard[n].UntilMs < _context.ElapsedMs || IsForgotten(n)))
            _heard.Remove(name);
        AwaitsSync = _heard.Values.Any(static heard => heard.Progress.Step >= RemovalStep.Writes);
        Advance();
        if (Own.Step != RemovalStep.None && _context.ElapsedMs >= _reportAtMs)
            Report();
    }

    internal void Receive(PeerMessage message)
    {
        switch (message)
        {
            case RemovalRequest request when request.Target == _context.Identity.Incarnation:
                Begin();
                break;
            case RemovalReport report when !IsRetired && _context.Stage.IsServing:
                OnReport(report);
                break;
            case RemovalReport { Step: RemovalStep.Removed } answer
                when answer.Replica == _context.Identity.Incarnation && Own.Step == RemovalStep.Leaving:
                Own = new(RemovalStep.Removed);
                break;
            default:
                break;
        }
    }

    private void Begin()
    {
        if (Own.Step != RemovalStep.None)
            return;
        if (_peers.Registry.FindCurrent(_context.Identity.Incarnation) is { Votes: true } self)
            _voter = self.Incarnation;
        Enter(RemovalStep.Leader, "waiting for another node to lead");
    }

    private void Advance()
    {
        switch (Own.Step)
        {
            case RemovalStep.Vote when HasGivenVote && _checks.Refusal(Name) is { } cause:
                if (_checks.IsVoteNeeded())
                    Refuse($"{cause}. {Name} has its vote back, and is not being removed");
                else
                    Own = Own with { Detail = Waiting(cause) };
                break;
            case RemovalStep.Leader or RemovalStep.Vote when !HasGivenVote && Refusal(Name) is { } refusal:
                Refuse(refusal);
                break;
            // Its clients are gone, so it goes on. The leader takes the vote again once all voters are back.
            case RemovalStep.Clients or RemovalStep.Writes when HasGivenVote && _checks.IsVoteNeeded():
                TakeVoteBack();
                break;
            case RemovalStep.Leader when _leadership is { Followed: not null, HasHandedOver: true }:
                Enter(RemovalStep.Vote, "waiting for the leader to take its vote");
                break;
            case RemovalStep.Vote:
                Await(_checks.VoteObstacle(), RemovalStep.Clients, "sending its clients to other nodes");
                break;
            case RemovalStep.Writes:
                var obstacle = _checks.VoteObstacle() ?? _checks.WritesObstacle();
                if (obstacle is not null && _checks.Refusal(Name) is { } reason)
                    obstacle = Waiting(reason);
                Await(obstacle, RemovalStep.Folder, "marking its folder");
                break;
            default:
                break;
        }
    }

    private string Waiting(string cause) =>
        $"waiting {(_electorate.Find(_context.Identity.Incarnation) is null ? "without" : "with")} its vote: {cause}";

    private void Refuse(string refusal)
    {
        Enter(RemovalStep.None, refusal);
        _heard[Name] = (Own, _context.ElapsedMs + _context.Times.TimeoutMs);
        _mayLoseVoteUntilMs = _context.ElapsedMs + _context.Times.SettleMs;
        KeepVote();
    }

    private void KeepVote()
    {
        if (HasGivenVote)
            TakeVoteBack();
        if (!_checks.AllAgree())
            _mayLoseVoteUntilMs = _context.ElapsedMs + _context.Times.SettleMs;
        else if (_context.ElapsedMs > _mayLoseVoteUntilMs)
            _voter = IncarnationId.None;
    }

    // Unlike a new voter, it need not wait for absent ones: it can install the change from the voters that it had.
    private void TakeVoteBack()
    {
        var self = _peers.Registry.FindCurrent(_voter)!;
        _registrar.Announce(_peers.Registry.With(self with { VoteChanges = self.VoteChanges + 1 }));
    }

    private void OnReport(RemovalReport report)
    {
        var entry = _peers.Registry.Entries.FirstOrDefault(e => e.Incarnation == report.Replica && e.Name != "");
        if (entry is null || entry.Name == Name || report.Step == RemovalStep.Removed)
            return;
        if (!entry.Forgotten)
            _heard[entry.Name] = (new(report.Step, report.Detail), _context.ElapsedMs + _context.Times.TimeoutMs);
        if (report.Step == RemovalStep.Leaving)
            Forget(entry);
        // Changes of the voters merge, so two nodes that each dropped their own vote could leave none.
        else if (report.Step >= RemovalStep.Vote && entry is { Votes: true, Forgotten: false } && MayTakeVotes())
            _registrar.ChangeVoters(added: null, entry.Name);
    }

    // A change would also drop the reserved vote of a forgotten replica, for which the removal must wait.
    private bool MayTakeVotes() =>
        _leadership.IsLeading && Own.Step == RemovalStep.None && _electorate.Voters.All(_electorate.HasInstalled)
        && !_peers.Registry.ReservedVotes.Any();

    private void Forget(RegisteredReplica entry)
    {
        // It answers no more, so neither writers nor an election should wait to find that out.
        if (_peers.Find(entry.Incarnation) is { } peer)
            _peers.Health.OnStopped(peer.Member, isRemoved: false);
        if (!entry.Forgotten)
            _registrar.Announce(_peers.Registry.Forget(entry.ReplicaId));
        if (_peers.Registrations.Synced.Find(entry.ReplicaId) is { Forgotten: true })
            _context.Outbox.SendAtOnce(
                entry.Incarnation, new RemovalReport(entry.Incarnation, RemovalStep.Removed, ""));
    }

    private string? Refusal(string name)
    {
        var other = Own.Step != RemovalStep.None && name != Name
            ? Name
            : _heard.Keys.FirstOrDefault(n => _heard[n].Progress.Step != RemovalStep.None && !IsForgotten(n));
        return other is null ? _checks.Refusal(name) : $"{other} is being removed; remove one node at a time";
    }

    private bool IsForgotten(string name) => name.Length > 0 && _peers.Registry.Entries.Any(e => e.Name == name)
        && !_peers.Registry.Current.Concat(_peers.Registry.ReservedVotes).Any(e => e.Name == name);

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
        _context.Outbox.BroadcastAtOnce(new RemovalReport(_context.Identity.Incarnation, Own.Step, Own.Detail));
    }
}
