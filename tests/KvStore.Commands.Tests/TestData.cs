using System.Text;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Views;

namespace KvStore.Commands.Tests;

/// <summary>Two nodes, one of them away; keeps what it was asked to do.</summary>
internal sealed class TestData : IDataAdministration
{
    public List<string> Requests { get; } = [];

    public string? Refusal { get; set; }

    public string Gateway => "127.0.0.1:6100";

    public IReadOnlyList<DataNode> Nodes { get; set; } =
        [
            new("node-1", "127.0.0.1:4053", "127.0.0.1:6100", "ready"),
            new("node-2", "127.0.0.1:4054", "", "unreachable"),
        ];

    public IReadOnlyList<RepairView> Repairs { get; set; } = [];

    public IReadOnlyList<RegisteredView> Replicas { get; set; } =
        [
            new("node-1", new(0xa1), new(7), ReplicaState.Live, Lag: 0, Synced: 0, AwayMs: 0),
            new("node-2", new(0xb2), new(8), ReplicaState.Away, Lag: -1, Synced: -1, AwayMs: 60_000),
        ];

    public string? StartRepair() => Ask("repair");

    public string? Forget(string name) => Ask("forget " + name);

    public string? Keep() => Ask("keep");

    public string? PendingVoters { get; set; }

    public string? ChangeVoters(string? added, string? removed) => Ask($"voters +{added} -{removed}");

    /// <summary>Receives the imported entries, if set.</summary>
    public Core.Replication.Replica? Target { get; set; }

    public void Import(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long expiresAtMs)
    {
        Target?.Writes.Set(name, value, expiresAtMs);
        Ask($"import {Encoding.Latin1.GetString(name)} {Encoding.Latin1.GetString(value)} {expiresAtMs}");
    }

    private string? Ask(string request)
    {
        Requests.Add(request);
        return Refusal;
    }
}
