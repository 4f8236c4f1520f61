using System.Diagnostics.CodeAnalysis;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability.Models;
using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// Where all clients talk to one node, what they see is linearizable, key by key, also over crashes of that node, as
/// long as its disk has kept what it had promised. When it has not, or the replica gives up what it had, a new
/// <see cref="StablePeriod"/> begins once the node's clock has passed all earlier writes.
/// <para>
/// Keys that expire: by the clock of the node, which may be ahead or behind, and is stepped. By how much a key may go
/// early is therefore the sum of all that the clocks of the run differ by. A clock that goes back may show a key again
/// that had expired, until something new is written: from that moment on keys with expiries are not checked any more.
/// </para>
/// </summary>
internal sealed class OneNodeIsLinearizable(RunView view) : Invariant(view)
{
    private readonly Dictionary<string, List<KeyCall>> _keys = [with(StringComparer.Ordinal)];
    private readonly HashSet<string> _expiring = [with(StringComparer.Ordinal)];
    private readonly List<StablePeriod> _periods = [new(TimeSpan.Zero, IsFirst: true)];
    private DiskPast? _disk;
    private bool _hasStarted;

    // The greatest that any write was stamped with.
    private ulong _clock;

    public override string Name => "one node is linearizable";

    public override bool Applies => View.Plan.Workload.OneNode;

    public override void OnStarted(Machine machine)
    {
        if (machine.Index != 0)
            return;
        var disk = DiskPast.Of(machine);
        var isAlwaysSynced = View.Plan.Durability?.Fsync == Node.Disk.FsyncPolicy.Always;
        if (_hasStarted && disk?.HasKeptAllSince(_disk, isAlwaysSynced) != true)
            End();
        (_disk, _hasStarted) = (disk, true);
    }

    public override void OnRebuildBegun(Machine machine)
    {
        if (machine.Index == 0)
            End();
    }

    public override void OnAccepted(Written written) => _clock = Math.Max(_clock, written.Version.Clock);

    // The node had lost this write, and it wins over a deletion whose tombstone is gone.
    public override void OnMerged(Written written)
    {
        OnAccepted(written);
        if (_periods[^1].Until > View.Now)
            Excuse(StablePeriods.EndedByMerge);
        End();
    }

    public override void AtCheckpoint(Machine machine)
    {
        if (machine.Index == 0
            && _periods[^1].Until <= View.Now
            && machine.Process!.Replica is { Ready: true } replica
            && NodeInspection.ClockOf(replica) >= _clock)
            _periods.Add(new(View.Now, IsFirst: _clock == 0));
    }

    public override void AtEnd()
    {
        Split();
        var clockGoesBack = View.Cluster.Machines[0].Clock.SetBackAt;
        foreach (var (key, calls) in _keys)
        {
            var end = _expiring.Contains(key) ? clockGoesBack : TimeSpan.MaxValue;
            if (calls[^1].Call >= end)
                Excuse("a clock went back under keys that expire");
            foreach (var period in _periods)
            {
                var judged = period.Until < end ? period : period with { Until = end };
                Check(new KeySegments(key, judged.HistoryOf(calls), BeginningMs, View.EarlyMs));
            }
        }
    }

    private static long BeginningMs => MachineClock.Beginning.ToUnixTimeMilliseconds();

    private void End()
    {
        Omit(StablePeriods.Gaps);
        if (_periods[^1].Until > View.Now)
            _periods[^1].Until = View.Now;
    }

    private void Split()
    {
        var flushes = new List<ClientOperation>();
        foreach (var operation in View.History.Operations)
        {
            if (operation.Command is "FLUSHALL" or "FLUSHDB" && operation.Arguments.Length == 1)
                flushes.Add(operation);
            foreach (var call in KeyCall.Of(operation))
                Add(call);
        }
        foreach (var (key, calls) in _keys)
        {
            if (flushes.Count > 0)
                _keys[key] = [
                    .. calls.Concat(flushes.SelectMany(flush => KeyCall.OfFlush(flush, key)))
                        .OrderBy(static c => c.Call),
                ];
        }
    }

    private void Add(KeyCall call)
    {
        if (!TryParse(call, out var command))
            return;
        if (!_keys.TryGetValue(call.Key, out var calls))
            _keys.Add(call.Key, calls = []);
        calls.Add(call);
        if (command.Expiry is not null)
            _expiring.Add(call.Key);
    }

    // What has no model here is a mistake, whose reply no client has seen: it changes nothing.
    private static bool TryParse(KeyCall call, [NotNullWhen(true)] out KeyCommand? command)
    {
        try
        {
            command = KeyCommand.Parse(call.Arguments);
            return true;
        }
        catch (NotSupportedException) when (!call.IsKnown)
        {
            command = null;
            return false;
        }
    }
}
