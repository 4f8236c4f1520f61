namespace KvStore.Engine.Dispatch;

/// <summary>
/// Slows the gossip of a stable cluster down to Akka.NET's default of once a second. The configured intervals are short
/// so that changes of membership complete quickly, and apply from the first event of a change. Heartbeats and failure
/// detection are never slowed. Thread-safe.
/// </summary>
internal sealed class GossipPace(TimeProvider time)
{
    public static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(1);

    /// <summary>Long enough for the last change, and a new member's subscriptions, to reach all nodes.</summary>
    public static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(5);

    private const long Changing = long.MinValue;

    private long _stableSince = Changing;

    /// <summary>True while ticks may be left out.</summary>
    public bool IsSlow =>
        Volatile.Read(ref _stableSince) is not Changing and var since && time.GetElapsedTime(since) >= StableAfter;

    /// <summary>Whether a periodic message can be slowed. Its type is internal to Akka.NET.</summary>
    public static bool Applies(ICanTell receiver, object message) =>
        (receiver as IActorRef)?.Path.ToStringWithoutAddress() switch
        {
            "/system/cluster/core/daemon" => message.GetType().Name is "GossipTick" or "LeaderActionsTick",
            "/system/distributedPubSubMediator" => true,
            _ => false,
        };

    /// <summary>Notes a change of membership or reachability.</summary>
    /// <param name="isStable">Whether all members are up and reachable after it.</param>
    public void OnChange(bool isStable) => Volatile.Write(ref _stableSince, isStable ? time.GetTimestamp() : Changing);

    /// <summary>Returns an action for a timer of this period, which leaves ticks out while the pace is slow.</summary>
    public Action Pace(TimeSpan period, Action tick)
    {
        var (every, count) = ((long)Math.Max(1, SlowInterval / period), 0L);
        return () =>
        {
            if (++count % every == 0 || !IsSlow)
                tick();
        };
    }
}
