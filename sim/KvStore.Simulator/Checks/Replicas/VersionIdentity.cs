using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Ledgers;

namespace KvStore.Simulator.Checks.Replicas;

/// <summary>
/// One version of a key is one value and one expiry, for ever: over restarts, clocks that step and machines that are
/// copies of each other. Replicas that hold the same version are taken to hold the same entry, and never compare more.
/// So no two mutations have one version, and every entry of every keyspace is what was accepted under its version.
/// </summary>
internal sealed class VersionIdentity(RunView view) : Invariant(view)
{
    /// <summary>
    /// Entries of a keyspace that are looked at each second; all of them are when a process begins and ends.
    /// </summary>
    private const int EntriesPerLook = 30;

    private readonly Dictionary<NodeProcess, ulong> _cursors = [];

    public override string Name => "version identity";

    public override void OnAccepted(Written written)
    {
        Checked();
        if (View.Keys.Find(written.Version, written.Key) is { } known && known != written
            && !(written.Index > 0 && known.Number == written.Number && known.Key != written.Key))
        {
            var isForked = written.IsCommitted && View.Cluster.Operator.HasSplitHistory;
            FailUnless(isForked ? "two histories used one version" : null, $"{written} has the version of {known}");
        }
    }

    public override void OnContradicted(Written known, Written published)
    {
        if (!known.IsCommitted)
            Fail($"{known} was published as {published}");
    }

    public override void AtCheckpoint(Machine machine) =>
        _cursors[machine.Process!] = Look(
            machine.ToString(), machine.Process!.Replica!, _cursors.GetValueOrDefault(machine.Process), EntriesPerLook);

    public override void OnRecovered(Machine machine) => LookAtAll(machine.ToString(), machine.Process!.Replica!);

    public override void OnEnding(Machine machine)
    {
        _cursors.Remove(machine.Process!);
        LookAtAll(machine.ToString(), machine.Process!.Replica!);
    }

    public override void AtEnd()
    {
        foreach (var machine in View.Recovered)
            LookAtAll(machine.ToString(), machine.Process!.Replica!);
    }

    public override void OnLeft(string what, Machine machine, Replica left) => LookAtAll(what, left);

    private void LookAtAll(string who, Replica replica)
    {
        ulong cursor = 0;
        do
            cursor = Look(who, replica, cursor, 1_000);
        while (cursor != 0);
    }

    private ulong Look(string who, Replica replica, ulong cursor, int budget)
    {
        var judge = new Judge(View);
        cursor = NodeInspection.KeyspaceOf(replica).Scan(cursor, budget, Keyspace.Everything, ref judge);
        if (judge.Objection is { } objection)
            Fail($"in the keyspace of {who} {objection}");
        return cursor;
    }

    private struct Judge(RunView view) : IEntryVisitor
    {
        private readonly long _latestMs = view.LatestClockMs;

        public string? Objection { get; private set; }

        public void Visit(ReadOnlySpan<byte> key, in EntryView entry)
        {
            foreach (var twin in view.Keys.Twins)
            {
                if (twin.Version == entry.Version && Compare(twin, key, entry) is null)
                    return;
            }
            if (view.Keys.Find(entry.Version, Encoding.Latin1.GetString(key)) is { } written)
                Objection ??= Compare(written, key, entry);
            else
                Objection ??= $"the version {entry.Version} of {Encoding.Latin1.GetString(key)} was never accepted";
        }

        private readonly string? Compare(Written written, ReadOnlySpan<byte> key, in EntryView entry) =>
            EntryIdentity.Judge(written, key, entry, _latestMs, view.Keys.Find(written.Key)?.DeadlinesOf(written));
    }
}
