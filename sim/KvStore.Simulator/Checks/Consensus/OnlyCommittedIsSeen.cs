using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Simulator.Clients;
using KvStore.Simulator.Ledgers;
using KvStore.Simulator.Linearizability;

namespace KvStore.Simulator.Checks.Consensus;

/// <summary>
/// No reply at any level shows a value, count or element of a round before its entry is committed.
/// <see cref="Replicas.VersionIdentity"/> checks the same of keyspaces and disks.
/// </summary>
internal sealed class OnlyCommittedIsSeen(RunView view) : StrongInvariant(view)
{
    private readonly HashSet<(string Key, string Text)> _committed = [];

    public override string Name => "only committed writes are seen";

    public override void OnAccepted(Written written)
    {
        if (written.Kind != RecordKind.Value)
            return;
        var name = StorageKey.Parse(Encoding.Latin1.GetBytes(written.Key));
        var text = name.Collection == KeyType.Set ? Encoding.Latin1.GetString(name.Member) : written.Value;
        _committed.Add((Covering.KeyOf(written.Key), text));
    }

    public override void OnReturned(ClientOperation operation)
    {
        foreach (var shown in Shown(operation))
        {
            Checked();
            if (!_committed.Contains(shown))
                Fail($"{shown.Text} of {shown.Key} is not committed: {operation}");
        }
    }

    private static IEnumerable<(string Key, string Text)> Shown(ClientOperation operation) => operation switch
    {
        { Outcome: not Outcome.Ok } => [],
        { Arguments: ["LRANGE" or "SMEMBERS", var key, ..] } => operation.Reply!.Items.Select(item => (key, $"{item}")),
        { Arguments: ["INCR" or "DECR" or "INCRBY" or "DECRBY", var key, ..] } =>
            [(key, $"{operation.Reply!.Integer}")],
        _ => Reads.Of(operation),
    };
}
