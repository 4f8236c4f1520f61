using System.Diagnostics.CodeAnalysis;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks;

/// <summary>
/// Something that must hold, looked at where it can break. What it is not interested in it does not override.
/// </summary>
internal abstract class Invariant(RunView view)
{
    /// <summary>The omission of a check that counts each write once. "Returns are whole" judges the copies.</summary>
    protected const string MergedWrites = "writes that a merge repeats";

    /// <summary>The omission of a check that relies on a node's disk.</summary>
    protected const string DamagedDisks = "nodes with a damaged disk";

    private readonly HashSet<string> _excuses = [with(StringComparer.Ordinal)];
    private readonly HashSet<string> _omissions = [with(StringComparer.Ordinal)];
    private bool _hasChecked;

    /// <summary>What it is called in a violation.</summary>
    public abstract string Name { get; }

    /// <summary>The run.</summary>
    public RunView View => view;

    /// <summary>Whether the run's mode promises it. If not, none of its methods is called.</summary>
    public virtual bool Applies => true;

    /// <summary>Whether it is excused, and <see cref="AtEnd"/> is left out, if the run does not come to rest.</summary>
    public virtual bool NeedsRest => false;

    /// <summary>How far it has judged the run.</summary>
    public Judgement Judgement => !Applies ? new(Name, Standing.NotApplicable)
        : new(Name, _excuses.Count > 0 ? Standing.Excused : _hasChecked ? Standing.Judged : Standing.Idle)
        {
            Excuses = [.. _excuses],
            Omissions = [.. _omissions],
        };

    /// <summary>A mutation was accepted somewhere; called once for each.</summary>
    public virtual void OnAccepted(Written written)
    {
    }

    /// <summary>
    /// A mutation was accepted on a slot that its node did not serve, as the imports and deletions of a move are.
    /// Invariants of the whole cluster get this instead of <see cref="OnAccepted"/>.
    /// </summary>
    public virtual void OnMoved(Written written, SlotMap map)
    {
    }

    /// <summary>A returning replica has written an entry again. To most invariants it is just a mutation.</summary>
    public virtual void OnMerged(Written written) => OnAccepted(written);

    /// <summary>A leader has committed a number, be it a write or a receipt.</summary>
    public virtual void OnCommitted(Written written)
    {
    }

    /// <summary>A process has opened its log, or has other <see cref="NodeProcess.Commits"/>.</summary>
    public virtual void OnCommitsChanged(Machine machine)
    {
    }

    /// <summary>The operator has chosen this machine's history.</summary>
    public virtual void OnKept(Machine machine)
    {
    }

    /// <summary>The operator has given up a replica.</summary>
    public virtual void OnForgotten(ReplicaId replica)
    {
    }

    /// <summary>A process has adopted or restored a slot map. It is in the middle of its turn.</summary>
    public virtual void OnMapChanged(Machine machine, SlotMap map)
    {
    }

    /// <summary>A mutation was published that is another than was accepted under its number.</summary>
    public virtual void OnContradicted(Written known, Written published)
    {
    }

    /// <summary>A process was started. Its data folder has not been read yet.</summary>
    public virtual void OnStarted(Machine machine)
    {
    }

    /// <summary>A process has read its data folder, and not yet done anything else.</summary>
    public virtual void OnRecovered(Machine machine)
    {
    }

    /// <summary>A process is about to end by a crash; what it holds can be read for the last time.</summary>
    public virtual void OnEnding(Machine machine)
    {
    }

    /// <summary>A replica has given up what it had, to join anew.</summary>
    public virtual void OnRebuildBegun(Machine machine)
    {
    }

    /// <summary>A replica has begun to drop its writes beyond a boundary.</summary>
    public virtual void OnTruncating(Machine machine, TruncationItem truncation)
    {
    }

    /// <summary>A replica has founded a database on what it had.</summary>
    public virtual void OnFounded(Machine machine)
    {
    }

    /// <summary>Something else than a process has recovered what a crash would leave at this moment.</summary>
    /// <param name="what">After what crash, and of which machine.</param>
    /// <param name="machine">The machine, which goes on.</param>
    /// <param name="left">What was recovered; to be read during the call.</param>
    public virtual void OnLeft(string what, Machine machine, Replica left)
    {
    }

    /// <summary>An event has run; called only in runs with upgrades or bad links, since it is costly.</summary>
    public virtual void AfterEvent()
    {
    }

    /// <summary>In a liveness run, the majority has been healed and the lasting faults have begun.</summary>
    public virtual void OnHealed()
    {
    }

    /// <summary>A client has sent a command.</summary>
    public virtual void OnCalled(ClientOperation operation)
    {
    }

    /// <summary>An operation was answered, or given up.</summary>
    public virtual void OnReturned(ClientOperation operation)
    {
    }

    /// <summary>
    /// A second has passed; called for each machine with a process whose store is there and has recovered.
    /// </summary>
    public virtual void AtCheckpoint(Machine machine)
    {
    }

    /// <summary>
    /// What is still to come to rest, in words; null when nothing is. Asked once a second when the faults are over.
    /// </summary>
    public virtual string? WhatIsUnsettled() => null;

    /// <summary>The faults are long over. Everything has come to rest, unless groups have forked.</summary>
    public virtual void AtEnd()
    {
    }

    /// <summary>Records why the promise is waived for a part of the run. Null is no reason.</summary>
    public void Excuse(string? reason)
    {
        if (reason is not null)
            _excuses.Add(reason);
    }

    /// <summary>Records a kind of key or write that the model does not cover. Null is none.</summary>
    /// <returns>Whether there is an omission.</returns>
    public bool Omit(string? kind)
    {
        if (kind is not null)
            _omissions.Add(kind);
        return kind is not null;
    }

    /// <summary>Records that something was checked which could have failed.</summary>
    protected void Checked() => _hasChecked = true;

    /// <summary>Ends the run.</summary>
    [DoesNotReturn]
    protected void Fail(string message) => throw new InvariantViolationException(new Violation(Name, message));

    /// <summary>Ends the run, unless there is an excuse, which is then counted.</summary>
    protected void FailUnless(string? excuse, string message)
    {
        if (excuse is null)
            Fail(message);
        Excuse(excuse);
    }

    /// <summary>Whether a machine's disk is intact. A damaged one is counted as omitted.</summary>
    protected bool IsIntact(Machine machine) => !Omit(machine.IsDamaged ? DamagedDisks : null);

    /// <summary>Ends the run, unless a fork affects one of these groups (<see cref="ForkWatch"/>).</summary>
    protected void FailUnlessForked(string message, params IEnumerable<string> groups)
    {
        view.Forks.Look();
        FailUnless(groups.Any(view.Forks.Affects) ? view.Forks.Cause : null, message);
    }

    /// <summary>Checks that the history of a key is linearizable.</summary>
    protected void Check(KeySegments segments)
    {
        if (segments.Check() is { } violation)
            Fail(violation);
        if (segments.Checked > 0)
            Checked();
        if (segments.Undecided > 0)
            Excuse("a history was too expensive to decide");
        view.Coverage.Hit($"check calls on keys: {Name}", segments.Checked);
    }
}
