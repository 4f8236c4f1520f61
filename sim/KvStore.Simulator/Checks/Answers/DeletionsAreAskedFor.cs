using System.Text;
using KvStore.Commands;
using KvStore.Commands.Execution;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Answers;

/// <summary>
/// A node deletes a key when a client has it do so, and not otherwise: above all not since the key has expired, for a
/// deletion has a version of its own, and would win over one who has given the key more time. A node may
/// delete one more key for each eviction that it counts, and a round may confirm that a key has expired.
/// </summary>
internal sealed class DeletionsAreAskedFor(RunView view) : Invariant(view)
{
    private readonly Dictionary<IncarnationId, int> _machines = [];

    // Of each machine, the operations that may be executed yet: those that it has not answered.
    private readonly Dictionary<int, List<ClientOperation>> _open = [];
    private readonly Dictionary<NodeProcess, long> _unasked = [];

    // By key: its writes that have a deadline. By name: its last committed deletion.
    private readonly Dictionary<string, List<Written>> _expiring = [with(StringComparer.Ordinal)];
    private readonly Dictionary<string, VersionStamp> _deleted = [with(StringComparer.Ordinal)];
    private int _seen;

    public override string Name => "deletions are asked for";

    public override void OnStarted(Machine machine)
    {
        _machines[machine.Process!.Incarnation] = machine.Index;
        // A forwarded command runs on any machine, and may outlive its gateway.
        _open[machine.Index] = View.Plan.Forwards ? _open.GetValueOrDefault(0) ?? [] : [];
    }

    public override void OnRebuildBegun(Machine machine) =>
        _machines[machine.Process!.Replica!.Incarnation] = machine.Index;

    public override void OnReturned(ClientOperation operation)
    {
        TakeCalls();
        if (operation.Reply is not null && !(View.Plan.Forwards && operation.Outcome == Outcome.Unknown))
            _open[operation.Machine].Remove(operation);
    }

    public override void OnAccepted(Written written)
    {
        NoteDeadline(written);
        if (written.Kind != RecordKind.Deleted)
            return;
        var machine = View.Origins.GetValueOrDefault(written.Origin).Machine?.Index ?? 0;
        if (written.IsCommitted ? ConfirmsExpiry(written) : !_machines.TryGetValue(written.Origin, out machine))
            return;
        // The read at rest, which is no client's, may delete spent marks.
        if (GroupMember.IsMark(written))
            return;
        TakeCalls();
        Checked();
        if (_open[machine].Exists(operation => IsAskedFor(operation, written.Key)))
            return;
        var process = View.Cluster.Machines[machine].Process!;
        _unasked[process] = _unasked.GetValueOrDefault(process) + 1;
        if (written.IsCommitted || _unasked[process] > process.LastReplica!.Status.Counters.Evicted)
            Fail($"n{machine + 1} has deleted a key, and no client has asked for it: {written}");
    }

    public override void OnMoved(Written written, SlotMap map) => NoteDeadline(written);

    // A merge deletes as of an earlier deletion, or of a value that has expired, is hidden or was a copy.
    public override void OnMerged(Written written)
    {
        NoteDeadline(written);
        if (written.WrittenClock > written.Version.Clock
            && View.Of(written).Keys.Of(written.Key) is var key
            && !key.Writes.Any(w => w.Origin != written.Origin && written.Version.Clock - w.Version.Clock <= 1)
            && !key.Rules.Exists(rule => written.Version.Clock - rule.Version.Clock <= 1))
            Fail($"a merge has deleted a key, and no earlier write explains it: {written}");
    }

    private void NoteDeadline(Written written)
    {
        if (written.ExpiresAtMs == 0)
            return;
        _expiring.TryAdd(Covering.KeyOf(written.Key), []);
        _expiring[Covering.KeyOf(written.Key)].Add(written);
    }

    private bool ConfirmsExpiry(Written deletion)
    {
        // The last deletion may be of the other history.
        var before = View.Cluster.Operator.HasSplitHistory ? default : _deleted.GetValueOrDefault(deletion.Key);
        _deleted[deletion.Key] = deletion.Version;
        return _expiring.GetValueOrDefault(Covering.KeyOf(deletion.Key))
            ?.Exists(written => written.Version > before && written.ExpiresAtMs <= View.LatestClockMs) == true;
    }

    private bool IsAskedFor(ClientOperation operation, string deleted)
    {
        // A script names the command that it calls in its text.
        return operation.Command.Equals("FLUSHDB", StringComparison.OrdinalIgnoreCase)
            || (View.Plan.Groups > 1 && operation.Command == "FLUSHALL")
            || operation.Arguments.Any(argument => argument.Contains("FLUSHDB", StringComparison.OrdinalIgnoreCase))
            || operation.Arguments.Contains(Covering.KeyOf(deleted), StringComparer.Ordinal);
    }

    private void TakeCalls()
    {
        var all = View.History.Operations;
        for (; _seen < all.Count; _seen++)
        {
            // Only the subcommands of XGROUP are flagged as writes, and no script is.
            if (StoreCommands.Table.Find(Encoding.ASCII.GetBytes(all[_seen].Command.ToUpperInvariant())) is { } spec
                && (spec.Flags.HasFlag(CommandFlags.Write) || all[_seen].Command is "XGROUP" or "EVAL"))
                _open[all[_seen].Machine].Add(all[_seen]);
        }
    }
}
