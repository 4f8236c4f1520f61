using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Clients.Generators;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>
/// A hash whose renewal is committed has all its fields until the new deadline, however late the commit was. The
/// commit counts and not its reply, because the client of a late one has usually got a timeout.
/// </summary>
internal sealed class RenewalsKeepTheirValues(RunView view) : StrongInvariant(view)
{
    private readonly HashSet<string> _expiring = new(StringComparer.Ordinal);
    private readonly HashSet<string> _expired = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (Written Write, TimeSpan At)> _renewed = new(StringComparer.Ordinal);

    public override string Name => "renewals keep their values";

    public override bool Applies => View.Plan.RenewingClients is not null;

    public override void OnAccepted(Written written)
    {
        var key = Covering.KeyOf(written.Key);
        if (!RenewalCommands.Uses(key))
            return;
        if (written.Rule.Exists || Covering.IsFieldDeadline(written.Key))
        {
            var (leader, process) = View.Origins[written.Origin];
            if (!_expiring.Add(key) && !_expired.Contains(key) && _renewed.TryAdd(key, (written, View.Now)))
                View.Queue.After(TimeSpan.Zero, () => LookAtLeader(leader, key, written), process.Lifetime);
        }
        else if (written.Kind == RecordKind.Deleted)
        {
            _expired.Add(key);
            if (MustLive(key))
                Fail($"{written} deletes what {_renewed[key].Write} has renewed");
        }
    }

    public override void OnReturned(ClientOperation operation)
    {
        if (operation is not { Outcome: Outcome.Ok, Arguments: ["HLEN", var key] }
            || !MustLive(key) || operation.Call <= _renewed[key].At)
            return;
        Checked();
        if (operation.Reply!.Integer != RenewalCommands.Fields.Length)
            Fail($"{operation} misses what {_renewed[key].Write} has renewed");
    }

    // A value can be missing for a while on some replicas, but if it is on all, it is lost.
    public override void AtCheckpoint(Machine machine)
    {
        var group = View.Of(machine.Group);
        if (NodeInspection.KeyspaceOf(machine.Process!.Replica!).Missing.Now == 0)
            return;
        var registered = machine.Process.Replica!.Status.Registry.Current
            .Select(one => group.Recovered.FirstOrDefault(m => m.Process!.Replica!.Incarnation == one.Incarnation))
            .ToList();
        foreach (var (key, (renewal, _)) in _renewed)
        {
            if (registered.Count > 0 && registered.TrueForAll(m => IsMissing(m, key, renewal)) && MustLive(key))
                Fail($"no replica has what {renewal} has renewed");
        }
    }

    // Its next round may read the key, whether or not a client happens to.
    private void LookAtLeader(Machine leader, string key, Written renewal)
    {
        if (!MustLive(key))
            return;
        Checked();
        if (IsMissing(leader, key, renewal))
            Fail($"{leader} has committed {renewal} without its value");
    }

    private static bool IsMissing(Machine? machine, string key, Written renewal) =>
        machine?.Process!.Replica is { } replica
        && replica.Quorum.Sequencer.Committed >= renewal.Number
        && NodeInspection.KeyspaceOf(replica).TryGet(
            Encoding.Latin1.GetBytes(Covering.NameOfField(key, RenewalCommands.Fields[0])), out var entry)
        && entry.Kind == EntryKind.Missing;

    private bool MustLive(string key) =>
        _renewed.TryGetValue(key, out var renewal)
        && (renewal.Write.ExpiresAtMs == 0 || renewal.Write.ExpiresAtMs > View.LatestClockMs)
        && View.Now < EndOf(key);
}
