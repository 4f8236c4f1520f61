using KvStore.Commands.Views.Settings;
using KvStore.Core.Replication.Health;
using KvStore.Core.Replication.MutationStreams;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// Redis's <c>min-replicas-to-write</c>: a node runs no write while too few peers of its group are in contact. That
/// bounds for how long a node that is cut off acknowledges writes. The node that runs a write decides, so it also holds
/// for the local fallback. With <see cref="CopyWait"/>, it also refuses where the node would reply without a copy. Used
/// on the store's turn.
/// </summary>
public sealed class ReplicaMinimum(HealthTracker health, CopyWait copies)
{
    /// <summary>Redis's error.</summary>
    public const string Refusal = "NOREPLICAS Not enough good replicas to write.";

    /// <summary>The most that a node's own setting takes, which CONFIG REWRITE writes: about 24 days.</summary>
    private const int LongestLagSeconds = int.MaxValue / 1000;

    /// <summary>The peers that a write needs; 0 for no limit.</summary>
    public int Replicas
    {
        get;
        set
        {
            field = value;
            copies.RefusesAlone = IsOn;
        }
    }

    /// <summary>For how long a peer counts after its last round trip; 0 also turns the limit off.</summary>
    public int MaxLagSeconds
    {
        get;
        set
        {
            field = value;
            copies.RefusesAlone = IsOn;
        }
    } = 10;

    /// <summary>True if both settings are above 0.</summary>
    public bool IsOn => Replicas > 0 && MaxLagSeconds > 0;

    /// <summary>The peers that count now.</summary>
    public int GoodReplicas => copies.State == CopyState.Refusing ? 0 : health.CountInContact(MaxLagSeconds * 1000L);

    /// <summary>How many more peers a write needs now.</summary>
    public int Missing => IsOn ? Math.Max(Replicas - GoodReplicas, 0) : 0;

    /// <summary>True while writes are refused.</summary>
    public bool IsMissed => Missing > 0;

    /// <summary>Both settings, under Redis's current names and its former ones.</summary>
    internal IEnumerable<Setting> Settings =>
    [
        ToWrite("min-replicas-to-write").In("kv.consistency.min-replicas-to-write"),
        MaxLag("min-replicas-max-lag").In("kv.consistency.min-replicas-max-lag", static seconds => seconds + "s"),
        ToWrite("min-slaves-to-write"),
        MaxLag("min-slaves-max-lag"),
    ];

    private Setting ToWrite(string name) =>
        Setting.Number(name, 0, int.MaxValue, () => Replicas, v => Replicas = (int)v).Shared("min-replicas-to-write");

    private Setting MaxLag(string name) =>
        Setting.Number(name, 0, LongestLagSeconds, () => MaxLagSeconds, v => MaxLagSeconds = (int)v)
            .Shared("min-replicas-max-lag");
}
