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
using KvStore.Simulator.Checks.Replicas;
using KvStore.Simulator.Checks.Rest;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Runs;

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
