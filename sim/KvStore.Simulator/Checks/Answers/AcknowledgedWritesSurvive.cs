using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Node.Disk;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// What a client was told is written is there, or something newer in its place, when the machine that said so has read
/// its disk again, and in the end. With a write everything is promised that its origin had numbered before it, since no
/// reply leaves before all that was executed before it is as safe. What that machine is held to:
/// <list type="bullet">
/// <item>Under fsync always: everything that it answered, and every value that it showed, whatever ended its
/// process.</item>
/// <item>Under interval and never: the same until its power is cut. A kill -9 leaves what was written.</item>
/// <item>In memory: nothing by itself, once its process is over. But a node that had applied the write, and still runs,
/// has it.</item>
/// <item>A committed write: every machine has it in the end, unless a majority has lost its data.</item>
/// </list>
/// A disk that was replaced or damaged, and a replica that gave up what it had since it had been forgotten, are held to
/// nothing from before.
/// </summary>
internal sealed class AcknowledgedWritesSurvive(RunView view) : Invariant(view)
{
    private readonly Dictionary<Machine, Holding> _holdings = [];
    private readonly Dictionary<IncarnationId, Account> _accounts = [];
    private readonly Dictionary<string, VersionStamp> _taken = [with(StringComparer.Ordinal)];
    private readonly Promises _committed = new();
    private readonly List<Written> _flushes = [];

    public override string Name => "acknowledged writes survive";

    private bool IsInMemory => View.Plan.Durability is null;

    private bool IsAlwaysSynced => View.Plan.Durability?.Fsync == FsyncPolicy.Always;

    public override void OnAccepted(Written written)
    {
        if ((written.Kind == RecordKind.Deleted || written.ExpiresAtMs != 0)
            && written.Version > _taken.GetValueOrDefault(written.Key))
            _taken[written.Key] = written.Version;
        if (written.Kind == RecordKind.Flush)
            _flushes.Add(written);
    }

    public override void OnStarted(Machine machine)
    {
        var process = machine.Process!;
        if (!_holdings.TryGetValue(machine, out var holding))
            _holdings.Add(machine, holding = new Holding(process));
        var disk = DiskPast.Of(machine);
        if (disk?.HasKeptAllSince(holding.Disk, IsAlwaysSynced) != true)
            holding.Promises = new Promises();
        (holding.Process, holding.Disk) = (process, disk);
        holding.Applied.Clear();
        _accounts[process.Incarnation] = new Account(holding.Promises);
    }

    public override void OnRebuildBegun(Machine machine)
    {
        var holding = _holdings[machine];
        // Replies that are still under way were of what it has given up.
        _accounts.Remove(holding.Process.Incarnation);
        holding.Promises = new Promises();
        holding.Applied.Clear();
        _accounts[machine.Process!.Replica!.Incarnation] = new Account(holding.Promises);
        View.Coverage.Hit("check promises ended by a rebuild");
    }

    // A client's flush has removed its keys. They come back only if a peer still has them, and that one is held to it.
    public override void OnTruncating(Machine machine, TruncationItem truncation)
    {
        if (_flushes.Exists(flush => flush.Origin == truncation.Origin && View.Boundaries.IsDropped(flush)))
            OnRebuildBegun(machine);
        // "Copies survive a loss" checks that no such write was acknowledged, unless wait-for-copy is off.
        if (!View.Plan.MayUseTerms)
            return;
        foreach (var holding in _holdings.Values)
            holding.Promises.Remove(View.Boundaries.IsDropped);
    }

    public override void OnReturned(ClientOperation operation)
    {
        foreach (var (key, value) in Writes.Done(operation))
            Promise(operation, key, value);
        foreach (var element in operation.Outcome == Outcome.Ok ? ElementCalls.Pushed(operation) : [])
        {
            if (View.Elements.First(ValueText.LastNumber(element)!.Value) is { } pushed)
                Promise(pushed.Written);
        }
        // A forwarded command shows the leader's values, which its gateway may lack if they lie beyond a gap.
        if (View.Plan.Forwards)
            return;
        if (!IsAlwaysSynced || !_accounts.TryGetValue(operation.Incarnation, out var account))
            return;
        foreach (var (_, value) in Reads.Of(operation))
        {
            if (ValueText.LastNumber(value) is not { } number || View.Values.MutationOf(number) is not { } shown)
                continue;
            account.Promises.Add(shown);
        }
    }

    public override void AtCheckpoint(Machine machine)
    {
        // One that gives up what it had keeps it until the first of another's comes, and serves no more.
        if (!IsInMemory || !machine.Process!.Replica!.Ready)
            return;
        var holding = _holdings[machine];
        foreach (var (origin, mark) in machine.Process!.Replica!.Status.Vector())
        {
            if (!_accounts.TryGetValue(origin, out var account))
                continue;
            var from = holding.Applied.GetValueOrDefault(origin);
            var to = Math.Min(mark.Number, account.Number);
            if (to > from)
                holding.Applied[origin] = AddAll(holding.Promises, origin, from, to);
        }
    }

    public override void OnRecovered(Machine machine)
    {
        if (machine.Disk is null || !IsIntact(machine))
            return;
        View.Coverage.Hit("check promised keys looked for after a recovery", _holdings[machine].Promises.Count);
        Look(
            machine,
            machine.Process!.Replica!,
            $"{machine} has recovered from a disk that has kept everything, and lacks");
    }

    public override void OnLeft(string what, Machine machine, Replica left)
    {
        if (IsAlwaysSynced)
            Look(machine, left, $"{what} one would recover without");
    }

    public override void AtEnd()
    {
        foreach (var machine in View.Recovered.Where(IsIntact))
            Look(machine, machine.Process!.Replica!, $"{machine} lacks in the end");
        if (_committed.Count == 0)
            return;
        if (!View.IsAtRest)
        {
            Excuse("a fork kept the group from settling");
            return;
        }
        if (View.Plan.HasDisasters && View.Majority.SoundUntil < TimeSpan.MaxValue)
        {
            Excuse("a majority lost its data");
            return;
        }

        Checked();
        foreach (var machine in View.Recovered)
        {
            if (_committed.WhatIsMissing(machine.Process!.Replica!, IsGone, View.Keys, Excuse) is { } missing)
                Fail($"{machine} lacks in the end {missing}");
        }
    }

    private void Promise(ClientOperation operation, string key, string value)
    {
        if (ValueText.LastNumber(value) is not { } number)
            return;
        if (View.Values.AnsweredMutationOf(number) is { } written)
            Promise(written);
        else
            Fail($"{operation} is in no mutation that was accepted: {key}");
    }

    private void Promise(Written written)
    {
        if (written.IsCommitted && View.Includes(View.Origins[written.Origin].Machine))
            _accounts.TryAdd(written.Origin, new Account(_committed));
        if (!_accounts.TryGetValue(written.Origin, out var account) || account.Number >= written.Number)
            return;
        account.Number = AddAll(account.Promises, written.Origin, account.Number, written.Number);
    }

    private long AddAll(Promises promises, IncarnationId origin, long from, long to)
    {
        foreach (var written in View.Ledger.Between(origin, from, to))
            promises.Add(written);
        return to;
    }

    private void Look(Machine machine, Replica replica, string how)
    {
        if (_holdings[machine].Promises.Count > 0)
            Checked();
        if (_holdings[machine].Promises.WhatIsMissing(replica, IsGone, View.Keys, Excuse) is { } missing)
            Fail($"{how} {missing}");
    }

    private bool IsGone(Written written) =>
        written.Rule.Exists
        || View.Keys.Of(written.Key).Rules.Exists(
            rule => rule.DeadlineMs != 0 || rule.FromClock > written.Version.Clock)
        || (View.Keys.Of(written.Key).FieldRules is [.., { DeadlineMs: not 0 } last] && last.Governs(written.Version))
        || _taken.GetValueOrDefault(written.Key) >= written.Version
        || Covering.NamesFor(written.Key).Any(covering => _taken.GetValueOrDefault(covering) >= written.Version);

    /// <summary>What was promised of an origin, and up to which of its numbers.</summary>
    private sealed class Account(Promises promises)
    {
        public Promises Promises => promises;

        public long Number { get; set; }
    }

    /// <summary>What a machine is held to, since its disk has kept everything.</summary>
    private sealed class Holding(NodeProcess process)
    {
        public NodeProcess Process { get; set; } = process;

        public Promises Promises { get; set; } = new();

        public DiskPast? Disk { get; set; }

        /// <summary>Up to which number of each origin its process, in memory, is held to what it has applied.</summary>
        public Dictionary<IncarnationId, long> Applied { get; } = [];
    }
}
