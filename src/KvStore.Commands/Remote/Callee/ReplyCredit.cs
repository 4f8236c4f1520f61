using KvStore.Commands.Remote.Links;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Health;

namespace KvStore.Commands.Remote.Callee;

/// <summary>
/// How many bytes of replies a caller may have unacknowledged before its heavy requests wait. A light reply queues
/// behind them, so the limit follows the rate at which the caller takes them, as the write window does.
/// </summary>
internal sealed class ReplyCredit(Link link, Replica replica)
{
    private (long FromBytes, long Bytes, long SentMs)? _sample;

    public long LimitBytes { get => Math.Max(field, LeastBytes); private set; }

    // Less than a segment may stay unacknowledged until the caller's next tick, so nothing waits for that rest.
    private long LeastBytes => 2L * link.SegmentBytes;

    /// <summary>Begins to time what the link holds, unless that is too little or a sample is in flight.</summary>
    public void OnReply()
    {
        if (_sample is null && link.UnacknowledgedBytes >= LeastBytes)
            _sample = (link.AcknowledgedBytes, link.UnacknowledgedBytes, replica.ElapsedMs);
    }

    public void OnAcknowledged()
    {
        if (_sample is not { } sample
            || link.AcknowledgedBytes - sample.FromBytes <= sample.Bytes - link.SegmentBytes)
            return;
        var allowedMs = replica.Health.Of(link.Address.To).FlightMs;
        var bytes = DeliveryRate.NextLimit(LimitBytes, sample.Bytes, replica.ElapsedMs - sample.SentMs, allowedMs);
        (LimitBytes, _sample) = (Math.Min(bytes, replica.Administration.Settings.LinkCreditBytes), null);
    }
}
