namespace KvStore.Core.Replication.Health;

/// <summary>Sizes a limit of bytes in flight by their measured rate of delivery, as TCP's BBR does.</summary>
public static class DeliveryRate
{
    /// <summary>A limit grows to this multiple of what was in flight. A trickle says little about a burst.</summary>
    internal const int Growth = 4;

    /// <summary>The bytes that would be delivered in the allowed time, at the rate of one sample.</summary>
    public static long NextLimit(long limitBytes, long deliveredBytes, long tookMs, long allowedMs) =>
        Math.Min(deliveredBytes * allowedMs / Math.Max(tookMs, 1), Math.Max(limitBytes, Growth * deliveredBytes));
}
