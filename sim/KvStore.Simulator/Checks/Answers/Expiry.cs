using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Simulator.Checks.Replicas;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// What has expired is gone: no node answers with it when its own clock is past the expiry, whatever the others think
/// of the time; and in the end, when all clocks are right, no keyspace takes it for alive. (That it never comes back is
/// a matter of <see cref="NoResurrection"/>: a value that a keyspace once held as expired does not live there again,
/// unless its deadline is still to come.)
/// </summary>
internal sealed class Expiry(RunView view) : Invariant(view)
{
    /// <summary>
    /// A keyspace of the size that is simulated is passed through in this time, looking for what has expired.
    /// </summary>
    private const int SweepMs = 2_000;

    private readonly ReadValues _values = new();
    private readonly List<Read> _unknown = [];
    private readonly Dictionary<ClientOperation, long> _slowestAtCall = [];

    public override string Name => "expiry";

    public override void OnAccepted(Written written)
    {
        _values.Add(written);
        if (written.ExpiresAtMs != 0)
            Checked();
    }

    public override void OnMoved(Written written, SlotMap map) => _values.Add(written);

    public override void OnCalled(ClientOperation operation)
    {
        if (View.Plan.Forwards)
            _slowestAtCall[operation] = View.Cluster.Machines.Min(static m => m.Clock.NowMs);
    }

    public override void OnReturned(ClientOperation operation)
    {
        // A forwarded command may run on any node, so the slowest clock counts.
        var clockMs = _slowestAtCall.Remove(operation, out var slowestMs)
            ? View.Cluster.Machines.Min(m => m.Clock.EarliestMs(operation.Call, slowestMs))
            : View.Cluster.Machines[operation.Machine].Clock.EarliestMs(operation.Call, operation.MachineMsAtCall);
        foreach (var (key, value) in ReadValues.Of(operation))
        {
            var read = new Read(operation, key, value, clockMs);
            // In memory a node may answer a reader before it publishes the value.
            if (_values.Knows(key, value))
                Look(read);
            else
                _unknown.Add(read);
        }
    }

    public override void AtCheckpoint(Machine machine)
    {
        foreach (var read in _unknown)
            Look(read);
        _unknown.Clear();
    }

    public override void AtEnd()
    {
        foreach (var machine in View.Recovered.Where(static m => m.Process!.Replica!.Ready))
            LookAtKeyspace(machine);
    }

    private void Look(Read read)
    {
        if (_values.Judge(read.Key, read.Value, read.ClockMs) is { } objection)
            Fail($"{objection}: {read.Operation}");
    }

    private void LookAtKeyspace(Machine machine)
    {
        var overdueMs = machine.Clock.NowMs - SweepMs;
        var keyspace = NodeInspection.KeyspaceOf(machine.Process!.Replica!);
        foreach (var key in View.Keys.All)
        {
            if (keyspace.TryGet(key.Bytes, out var entry)
                && entry.Kind == EntryKind.Value
                && !StorageKey.NamesExpiry(key.Bytes)
                && keyspace.RuleOf(key.Bytes).DeadlineOf(entry.Version, entry.ExpiresAtMs) is not 0 and var deadlineMs
                && deadlineMs < overdueMs)
                Fail(
                    $"{machine} still has {key.Text} {entry.Version}, which expired at {deadlineMs}, and it is {machine.Clock.NowMs}");
        }
    }

    private sealed record Read(ClientOperation Operation, string Key, string Value, long ClockMs);
}
