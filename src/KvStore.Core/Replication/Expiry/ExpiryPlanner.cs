using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// Derives the next expiry entry of a collection. Its bounds must leave out every member that has expired before,
/// including those that this replica has collected and another has not. The caller stamps the version.
/// </summary>
internal sealed class ExpiryPlanner(ReplicaContext context, Keyspace keyspace, KeyExpiry expiry)
{
    /// <summary>The rule that gives a live collection a deadline; 0 for none.</summary>
    /// <param name="key">The key.</param>
    /// <param name="deadlineMs">Unix milliseconds.</param>
    /// <param name="isRewritten">Whether all of it was just written again, as members.</param>
    public ExpiryRule Renewal(ReadOnlySpan<byte> key, long deadlineMs, bool isRewritten)
    {
        var (old, ownClock, oldestClock) = keyspace.ExpiryStateOf(key);
        // Some replicas may have lost the base that the new chunks replace, so it expires on all.
        if (isRewritten && expiry.Live.TryGetBase(key, out _))
            old = old with { FromClock = ownClock + 1 };
        var hasPassed = old.HasPassed(context.NowMs);
        if (old.IsOfCollection && !hasPassed && old.Governs(new(oldestClock, IncarnationId.None)))
            return old with { DeadlineMs = deadlineMs };
        // Whatever is this old and not here has been deleted or has expired.
        var goneClock = Math.Max(AbsentClockOf(key), ownClock);
        if (hasPassed)
        {
            if (old.Governs(new(oldestClock, IncarnationId.None)))
                expiry.Live.ExpireMembers(key);
            oldestClock = keyspace.ExpiryStateOf(key).OldestClock;
            var lastGoverned = Math.Max(old.Version.Clock, ((ulong)old.DeadlineMs << HybridClock.CounterBits) - 1);
            goneClock = Math.Max(goneClock, lastGoverned);
        }
        // The base of a chunked string is a part of it, and not an earlier value.
        if (expiry.Live.TryGetBase(key, out _))
            oldestClock = ownClock;
        oldestClock = Math.Min(oldestClock, keyspace.OldestRenewableField(key));
        var fromClock = Math.Max(old.FromClock, Math.Min(oldestClock, goneClock + 1));
        return new(VersionStamp.None, deadlineMs, fromClock, Math.Max(context.NowMs, 1));
    }

    /// <summary>
    /// The rule that takes the deadline off a collection without members, so that the next collection under its key
    /// does not inherit it. Null if none is needed.
    /// </summary>
    public ExpiryRule? Reset(ReadOnlySpan<byte> key, in ExpiryRule old)
    {
        if (!old.IsOfCollection || old.DeadlineMs <= context.NowMs || expiry.Live.Exists(key))
            return null;
        // Without a sign that the members were removed, they may still be in flight from a third replica.
        if (old.Version.Clock > AbsentClockOf(key) && keyspace.NewestVersion(key).Clock < old.FromClock)
            return null;
        var (lapsedClock, hasMissing) = keyspace.LapsedMembers(key);
        var fromClock = Math.Max(old.FromClock, Math.Max(lapsedClock, keyspace.ExpiryStateOf(key).OwnClock) + 1);
        return hasMissing ? null : new(VersionStamp.None, 0, fromClock, Math.Max(context.NowMs, 1));
    }

    /// <summary>
    /// Whether other replicas may have collected a key that is live here, because this replica's clock has been past
    /// its deadline and was set back.
    /// </summary>
    public bool MayBeCollected(ReadOnlySpan<byte> key, long deadlineMs)
    {
        var (rule, ownClock, oldestClock) = keyspace.ExpiryStateOf(key);
        var clock = Math.Max(rule.Version.Clock, oldestClock != 0 ? oldestClock : ownClock);
        return deadlineMs != 0 && expiry.HasReported(deadlineMs, clock);
    }

    private ulong AbsentClockOf(ReadOnlySpan<byte> key) => context.Watermark.Absent(keyspace.Flushes.Of(key)).Clock;
}
