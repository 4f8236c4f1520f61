using KvStore.Core.Flow;
using KvStore.Core.Replication.Sharding;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Blocking;

/// <summary>
/// A ready key whose next waiter is a client of another node. That node must first answer a probe that was sent after
/// the key became ready, so a node that died earlier takes nothing. It ends once all waiters have had their turn.
/// </summary>
internal sealed class Offer
{
    /// <summary>
    /// A node that takes longer gets its waiters back, so that it delays no others. They only lose their places.
    /// </summary>
    public const long PatienceMs = 500;

    // One for each link that has a waiter in the queue.
    private readonly Dictionary<ICaller, (long Number, long SentAtMs)> _probes = [];

    /// <summary>Its place in the order in which keys became ready.</summary>
    public long Number { get; init; }

    public bool HasEnded { get; set; }

    /// <summary>The wait of a command that must not overtake its waiters.</summary>
    public Wait Await(Groups groups)
    {
        var untilMs = groups.RunningMs + PatienceMs;
        return new Condition("waiters", () => HasEnded || groups.RunningMs > untilMs);
    }

    /// <summary>Whether a caller has answered; null while it still may. The first call sends the probe.</summary>
    public bool? IsAcceptedBy(ICaller caller, long nowMs)
    {
        if (!_probes.TryGetValue(caller, out var probe))
            _probes.Add(caller, probe = (caller.Probe(), nowMs));
        return caller.HasAnswered(probe.Number) ? true : nowMs - probe.SentAtMs >= PatienceMs ? false : null;
    }
}
