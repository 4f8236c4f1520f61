using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Simulator.Checks;
using KvStore.Simulator.Checks.Answers;
using KvStore.Simulator.Checks.Collections;
using KvStore.Simulator.Checks.Consensus;
using KvStore.Simulator.Checks.Groups;
using KvStore.Simulator.Checks.Leading;
using KvStore.Simulator.Checks.Liveness;
using KvStore.Simulator.Checks.Overload;
using KvStore.Simulator.Checks.Recoveries;
using KvStore.Simulator.Checks.Replicas;
using KvStore.Simulator.Checks.Rest;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Runs;

// The invariants that a run checks. The "Breaks" line of a mutant file refers to these numbers, so do not renumber
// them. Checks/Judgement.cs lists the cases that a check may leave out.
//
//  1. A version identifies one mutation, and one value and expiry for each key in it. The members of a run share a
//     version.
//  2. A replica has every mutation that its version vector covers, or something newer.
//  3. Data reported as durable survives any crash. Except under always, it also survives one flipped bit or the loss of
//     the log's end, or recovery refuses to start.
//  4. Acknowledged writes survive as their level and fsync policy promise; of two sequential writes the later wins.
//  5. Each key's history is linearizable across nodes at quorum and above. Within a stable period it is on one node and
//     at leader too, where transactions honour WATCH. Without faults they and scripts are also atomic across keys, and
//     all of this holds at the default levels.
//  6. Expired values never reappear, unless they were renewed in time or their deadline is still to come.
//  7. Deleted values never reappear.
//  8. Digests are equal exactly when contents are.
//  9. Refused commands have no effect, and every value read was written.
// 10. After the faults all nodes serve, follow one leader, converge, collect every tombstone and become quiet.
// 11. A session token is honoured on every node.
// 12. A rebuilding replica's values are in a durable backup, unless its disk is replaced or damaged.
// 13. A request to another node runs at most once, and at levels one and leader never after it was given up. Under
//     faults, a plain write at the default levels may run again, but not after its reply. So may a write that its lost
//     leader has run beyond its boundary. A request to the leader runs after its client's earlier writes and before its
//     later reads.
// 14. A node that is cut off answers within 3 s. If the leader's failure is the only fault, every node does. With
//     groups, each command for another group may add 6 s, and nothing is promised during a move. Above leader, a node
//     without enough voters may add the consistency timeout to each command.
// 15. Every element was pushed once and has a name of its own. It stays until it is delivered or trimmed. A pop whose
//     outcome is unknown accounts for as many elements as it asked for, and no other command for any. An abandoned wait
//     counts as its node ended it. An element that is pushed in a stable period is delivered at most once in it.
//     Consumer groups of one name that different leaders created count separately. A pop that is blocked when its node
//     dies takes nothing, unless its key was already on offer.
// 16. Without faults, no pop stays blocked for 2.5 s while its key has an element.
// 17. Sorted sets are in order, and at rest all nodes list the same types, members and pending entries. Every stream
//     entry has then reached its consumer group or can still be read by it, unless a reply with its id was lost.
// 18. Each epoch has one slot map, two groups never serve one slot, and only a move writes to a slot that its node does
//     not serve. A replica that the voters forgot no longer counts as part of its group.
// 19. When a move is committed, the sender has every write of the donor's replicas, the importer shows the same keys,
//     and every replica of the receiver has them on disk.
// 20. A key's versions grow across moves.
// 21. After the faults all nodes have one map, the rebalance ends, and no group has stray keys.
// 22. No node follows a short jump ahead of its wall clock, and at rest each follows its wall clock. The other checks
//     judge expiry by the nodes' time.
// 23. With --groups --calm, three more clients pass data on under locks, at the default levels. The next holder of a
//     lock reads that data, in whichever groups the two are.
// 24. All leaders that commit a number commit the same mutation. Committed versions grow, and in the end every replica
//     has every acknowledged one.
// 25. Above leader, transactions on lists are strictly serializable. As in Elle, the longest read of a list orders its
//     appends, and the dependencies must form no cycle with real time.
// 26. Above leader, every read of all accounts finds the same total.
// 27. No reply at any level shows a write of a round before it is committed.
// 28. At quorum and linearizable, no command fails at the other nodes if the leader's death or isolation is the only
//     fault. This is checked in one group of three or more nodes.
// 29. A protocol becomes active only when no registered replica can go back. Until then no node gets a message that it
//     cannot read, and none ever gets such a folder. The active version never falls, and rises once all are upgraded.
// 30. Above leader, a hash or field whose renewal is committed lives until its new deadline, even if the client got a
//     timeout. Invariant 4 does not cover this, since it lets a key be absent that has had a deadline.
// 31. A replica that the voters forgot returns with every value and deletion that the majority lacked, or a later
//     write. A file counts only where versions cannot decide. The merge removes nothing that the replica showed, and
//     brings back nothing that the majority had received, unless a deadline that the majority knew has passed. It is
//     one write.
// 32. With --liveness, each SET, GET and DEL through a healthy node succeeds within 5 s, at every level but all. The
//     client repeats it after an error, and the time counts from its first attempt or from the end of the recovery.
// 33. Meanwhile no healthy node answers OOM, stays above its memory limit for 40 s, or has over 64 waiting requests.
// 34. With --overload, no command fails, no leader changes, no peer lags, and counters are exact. Light clients are
//     answered within 1 s and heavy ones within 5 s, and no link queues more than it sends in a second.
// 35. No rebuild, repair or truncation removes the last "live copy" of a committed write: one in the keyspace, tail or
//     intact log records of any machine, running or not, or a later write of the same history. Set-aside and damaged
//     files do not count. Only a fault, kv keep, kv forget or kv.log.accept-damage may take it. This has no excuse,
//     even with --disasters.
// 36. With --watch, mirrors that are fed only by KVWATCH end with the keys, versions and deadlines of the database.
//     Their readers pause, and change nodes at random. They look up the deadlines of a changed hash's fields.
// 37. Between a store's turns, no batch waits for a credit that has room, or for a wait that is over.
// 38. With --modules, the history of each sketch and time series is linearizable at quorum and above.
// 39. With --cold, each cold value is where its node would read it. A read fails, and a client gets IOERR, only at a
//     place where the disk had a fault, and never for a read that hangs. At rest no value is damaged or overdue, and
//     the count of cold bytes is exact.
// 40. With --resets, at most one node of a group leads at any moment.
// 41. With --losses, every write that a client was told of survives. The next leader has those of a lost leader, and no
//     other write of that leader takes effect later. Under any faults, a node that returns discards no such write.
// 42. A node never gives up a complete copy before it has another. Its folder keeps the old one during a load, and if
//     it has to found a database, it does so on all of that copy. Only a damaged, replaced or full disk may take it.
// 43. With --recoveries, a voter whose disk is intact gives up its vote only if the voters or an operator decide so.
// 44. A node with a log founds a database on incomplete contents only on an operator's command, after it has said what
//     is missing.
// 45. With --recoveries, a deposed leader's uncopied, unacknowledged writes never take effect, if all commands wait for
//     a copy, the takeover has heard all other nodes, and their own node has not served them alone.
// 46. With --losses, each command at a node that has not failed gets one reply, and no error of the cluster. Invariants
//     5, 15, 16, 25 and 26 hold for those commands, also at the default levels unless kv.consistency.local is set.
// 47. With --losses, the survivors show each search index as its last acknowledged create, drop or flush left it. Such
//     a command of a failed leader takes effect within a second of the takeover, or never.
// 48. With --damage, invariants 5, 10, 24 and 35 hold without an operator, on any number of damaged disks.
// 49. With terms, invariants 5, 13, 15, 25, 26 and 41 hold at the default levels for the whole run, under all faults
//     of the fault model. Only reads are left out, for one leader timeout while a deposed node still leads.
//
// With groups, the invariants about replicas hold within each group, and those about clients across groups. A flush may
// clear a key up to three times during its call.
//
// In addition, a machine's versions only grow, keys are deleted only on request, by a counted eviction or by a round
// that finds them expired, nodes exit only for disk failures, and work is bounded: 20,000,000 events a run and 500,000
// a simulated second.
//
// A "stable period" is a time in which each group has one leader, whose clock has passed all earlier writes. Other
// faults may happen in it. It ends when another node leads, the leader dies, or a forgotten replica merges its writes.
// For the clients of one node, it ends when that node loses its data. After the first period, a key is judged from its
// next SET. A run without faults is one period, and so is one with --losses. Within the fault model, so is one
// above leader or with terms.

/// <summary>All invariants of a run, and what calls them.</summary>
internal sealed class Invariants
{
    private readonly RunView _view;
    private readonly Invariant[] _all;
    private readonly Invariant[] _applied;
    private readonly CoverageProbe _probe;

    // What was found in the middle of an actor's turn, whose supervisor takes the exception for the actor's own.
    private InvariantViolationException? _found;

    public Invariants(RunView view, Func<RunView, Invariant>? another = null)
    {
        _view = view;
        _probe = new CoverageProbe(view);
        _all = All(view);
        if (another is not null)
            _all = [.. _all, another(view)];
        _applied = Array.FindAll(_all, static i => i.Applies);
        view.Ledger.Accepted = OnAccepted;
        view.History.Called = operation => Each(i => i.OnCalled(operation));
        view.History.Returned = operation => Each(i => i.OnReturned(operation));
        view.Ledger.Contradicted = (known, other) => Each(i => i.OnContradicted(known, other));
        view.Cluster.Started = OnStarted;
        view.Cluster.Ending = OnEnding;
        view.Cluster.Accepted = TakeDown;
        view.Cluster.Recovered = machine => Each(machine, i => i.OnRecovered(machine));
        view.Cluster.RebuildBegun = machine => Each(machine, i => i.OnRebuildBegun(machine));
        view.Cluster.BoundariesSeen = view.Boundaries.Note;
        view.Cluster.Truncating = (_, truncation) => view.Boundaries.OnTruncating(truncation);
        view.Cluster.Truncating += (machine, truncation) => Each(machine, i => i.OnTruncating(machine, truncation));
        view.Cluster.Founded = machine => Each(machine, i => i.OnFounded(machine));
        view.Cluster.CommitsChanged = machine => Each(machine, i => i.OnCommitsChanged(machine));
        view.Cluster.Operator.Kept = machine => Each(machine, i => i.OnKept(machine));
        view.Cluster.Operator.Forgot = replica => Each(i => i.OnForgotten(replica));
        view.Cluster.MapChanged += (_, map) => view.Forks.OnMapChanged(map);
        view.Cluster.MapChanged += (machine, map) => Each(machine, i => i.OnMapChanged(machine, map));
    }

    /// <inheritdoc cref="Invariant.AfterEvent"/>
    public void AfterEvent() => Each(static i => i.AfterEvent());

    /// <inheritdoc cref="Invariant.OnHealed"/>
    public void OnHealed() => Each(static i => i.OnHealed());

    /// <summary>A second has passed.</summary>
    public void AtCheckpoint()
    {
        if (_found is not null)
            throw new InvariantViolationException(_found.Violation);
        foreach (var machine in _view.Cluster.Running)
        {
            _probe.Look(machine);
            if (!machine.Process!.HasRecovered || machine.IsSpare)
                continue;
            Each(machine, i => i.AtCheckpoint(machine));
        }
    }

    /// <summary>What has not come to rest yet; null when everything has.</summary>
    public string? WhatIsUnsettled() => WhatIsUnsettled(static _ => true);

    /// <summary>As <see cref="WhatIsUnsettled()"/>, within the groups that no fork affects.</summary>
    public string? WhatIsUnsettledBesideForks() => WhatIsUnsettled(view => !_view.Forks.Affects(view.Group));

    /// <summary>The last checks. Those that need rest are made in the groups that have come to it.</summary>
    public void AtEnd(bool isAtRest)
    {
        _view.Forks.Look();
        foreach (var group in _view.Groups)
            group.IsAtRest = isAtRest || WhatIsUnsettled(view => view == group) is null;
        _view.IsAtRest = isAtRest;
        Each(i =>
        {
            if (i.NeedsRest && !i.View.IsAtRest)
                i.Excuse(_view.Forks.Cause);
            else
                i.AtEnd();
        });
    }

    /// <summary>How far each invariant has judged the run.</summary>
    /// <param name="hasFailed">Whether a violation has ended the run before its last checks.</param>
    public IReadOnlyList<Judgement> Judgements(bool hasFailed)
    {
        foreach (var invariant in _applied)
            invariant.Excuse(hasFailed ? "a violation ended the run" : null);
        return
        [
            .. _all.Select(static i => i.Judgement)
                .GroupBy(static judgement => judgement.Invariant, StringComparer.Ordinal)
                .Select(Judgement.Of),
        ];
    }

    /// <summary>Takes what has been counted into the coverage.</summary>
    public void Count() => _probe.Count();

    private Invariant[] All(RunView view) =>
    [
        new NodesRun(view),
        new UpgradesAreSafe(view),
        new SlotsHaveOneOwner(view),
        new MovesKeepKeys(view),
        .. view.Groups.Select(static group => new VersionIdentity(group)),
        .. view.Groups.Select(static group => new StampsGrow(group)),
        new DeletionsAreAskedFor(view),
        .. view.Groups.Select(static group => new VectorHonesty(group)),
        .. view.Groups.Select(static group => new NoResurrection(group)),
        new ClockJumpsAreIgnored(view),
        new Expiry(view),
        .. view.Groups.Select(static group => new SyncedHonesty(group)),
        .. view.Groups.Select(static group => new SessionHonesty(group)),
        new LeftOnDisk(view, (what, machine, left) => Each(machine, i => i.OnLeft(what, machine, left))),
        .. view.Groups.Select(static group => new AcknowledgedWritesSurvive(group)),
        new DiscardedDataIsSetAside(view),
        new CompleteCopiesStay(view),
        new VotesStay(view),
        new IncompleteDataIsNotServed(view),
        .. view.Groups.Select(static group => new ReturnsAreWhole(group)),
        new TruthfulErrors(view),
        new CalmClustersAnswer(view),
        new NothingOutOfThinAir(view),
        new OneNodeIsLinearizable(view),
        new EntriesAreDecidedOnce(view),
        new LastCopiesStay(view),
        new QuorumIsLinearizable(view),
        new ModulesAreLinearizable(view),
        new TransactionsAreSerializable(view),
        new BankKeepsItsTotal(view),
        new RenewalsKeepTheirValues(view),
        new OnlyCommittedIsSeen(view),
        .. view.Groups.Select(static group => new BadLinksKeepOneLeader(group)),
        .. view.Groups.Select(static group => new CopiesSurviveALoss(group)),
        .. view.Groups.Select(static group => new UncopiedWritesStayLost(group)),
        new SurvivorsSeeOneRedis(view),
        new IndexChangesStay(view),
        new LeaderIsLinearizable(view),
        new WatchedKeysAreUnchanged(view),
        new RequestsRunOnce(view),
        new GivenUpWritesNeverRun(view),
        new ClientsSeeTheirWrites(view),
        new LocksGuardTheirData(view),
        new RepliesWaitForTheLog(view),
        new FailoverIsQuick(view),
        new MajorityServes(view),
        new MemoryStaysLevel(view),
        new NoWaitWithRoom(view),
        new OverloadOnlySlows(view),
        new ElementsAreDeliveredOnce(view),
        new WaitersAreServed(view),
        new DeadWaitersTakeNothing(view),
        .. view.Groups.Select(static group => new DigestsTellTheTruth(group)),
        new NoDefects(view),
        new ColdValuesAreReadable(view),
        .. view.Groups.Select(static group => new Progress(group)),
        new SparesArePlaced(view),
        .. view.Groups.Select(static group => new OneLeader(group)),
        new RebalancesEnd(view),
        new OperationsSucceed(view),
        .. view.Groups.Select(static group => new CollectionDrains(group)),
        new WatchesMissNothing(view),
        new QuietAtRest(view),
        new CollectionsAtRest(view),
        new GroupsSkipNoEntry(view),
    ];

    private string? WhatIsUnsettled(Func<RunView, bool> isAsked) => _applied.Where(i => isAsked(i.View))
        .Select(static i => i.WhatIsUnsettled())
        .FirstOrDefault(static what => what is not null);

    private void OnAccepted(Written written)
    {
        if (written is { IsCommitted: true, Index: 0 })
            Each(i => i.OnCommitted(written));
        if (written.Kind == RecordKind.Receipt)
            return;
        var group = _view.Of(written);
        group.Keys.Add(written);
        _view.Periods.OnAccepted(written, _view.Origins[written.Origin].Machine.Group);
        if (group == _view)
        {
            _view.Values.Add(written);
            Each(Tell);
            return;
        }
        var (machine, map) = (_view.Origins[written.Origin].Machine, _view.MapOf(written));
        // A fence waits for the entries that were drafted before it, and for a merge.
        var fenced = written.IsCommitted || written.IsMerged ? KeyRegion.None : map.Fenced;
        var served = map[machine.Group].Owned.Without(fenced);
        var isMoved = written.Kind != RecordKind.Flush && !served.Contains(Covering.PlaceOf(written.Key, map));
        if (!isMoved)
        {
            _view.Values.Add(written);
            _view.Keys.Add(written);
        }
        Each(machine, i =>
        {
            if (isMoved && i.View == _view)
                i.OnMoved(written, map);
            else
                Tell(i);
        });

        void Tell(Invariant invariant)
        {
            if (written.IsMerged)
                invariant.OnMerged(written);
            else
                invariant.OnAccepted(written);
        }
    }

    private void TakeDown(Machine machine, IncarnationId incarnation)
    {
        _view.Origins.TryAdd(incarnation, (machine, machine.Process!));
        TakeDown(machine, machine.Process!);
    }

    private void TakeDown(Machine machine, NodeProcess process)
    {
        foreach (var (message, _) in process.Unseen)
            _view.Origins[message.Origin] = (machine, process);
        if (process.LastReplica is { } replica)
            _view.Origins.TryAdd(replica.Incarnation, (machine, process));
        _view.Ledger.TakeDown(process);
    }

    private void OnStarted(Machine machine)
    {
        var process = machine.Process!;
        process.Published = mutations =>
        {
            _view.Origins.TryAdd(mutations.Origin, (machine, process));
            TakeDown(machine, process);
            _view.Ledger.Add(mutations);
        };
        Each(machine, i => i.OnStarted(machine));
    }

    private void OnEnding(Machine machine)
    {
        if (machine.Process!.Replica is null)
            return;
        if (machine.Process.HasRecovered)
            Each(machine, i => i.OnEnding(machine));
        _probe.Look(machine);
    }

    private void Each(Action<Invariant> look) => Each(machine: null, look);

    // An invariant of one group hears only of that group's machines.
    private void Each(Machine? machine, Action<Invariant> look)
    {
        try
        {
            foreach (var invariant in _applied)
            {
                if (machine is null || invariant.View.Includes(machine))
                    look(invariant);
            }
        }
        catch (InvariantViolationException violation)
        {
            // Whatever is found later may follow from the actor's failure.
            throw new InvariantViolationException((_found ??= violation).Violation);
        }
    }
}
