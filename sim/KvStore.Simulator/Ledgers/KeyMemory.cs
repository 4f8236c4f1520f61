using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Simulator.Ledgers;

/// <summary>
/// What one table was last seen to hold of each key. From there it goes one way only: to newer versions; from a value
/// to the same one expired, unless it is renewed or had expired early; and from a tombstone to nothing, after which
/// only newer ones come.
/// </summary>
internal sealed class KeyMemory
{
    private readonly List<Seen> _seen = [];

    /// <summary>The keyspace was given up: what it holds from here on is another's.</summary>
    public void Clear() => _seen.Clear();

    /// <summary>Takes in what a keyspace holds of a key; what is wrong with it, or null.</summary>
    /// <param name="key">The key.</param>
    /// <param name="entry">What the keyspace has; not read where <paramref name="isThere"/> is false.</param>
    /// <param name="isThere">False when it has nothing.</param>
    /// <param name="flushVersion">The keyspace's flush version.</param>
    /// <param name="collectedClock">Up to where its tombstones are removed.</param>
    /// <param name="latestMs">The latest that any clock has shown.</param>
    /// <param name="sweptMs">The node's time when its last sweep began.</param>
    public string? Look(
        KeyHistory key,
        in EntryView entry,
        bool isThere,
        VersionStamp flushVersion,
        ulong collectedClock,
        long latestMs,
        long sweptMs = long.MaxValue)
    {
        while (_seen.Count <= key.Index)
            _seen.Add(default);
        var before = _seen[key.Index];
        if (!isThere)
            return LookAtNothing(key, before, flushVersion, collectedClock, latestMs);
        var now = new Seen(entry.Version, entry.IsLapsed ? Stage.Expired : Stage.There);
        if (entry.Version <= flushVersion)
            return $"{key.Text} has {entry.Kind} {entry.Version}, and the flush version is {flushVersion}";
        // A backdated deletion may arrive after a newer one was collected. The key stays absent.
        if (now.Version < before.Version && entry.WrittenClock > entry.Version.Clock)
            return LookAtNothing(key, before, flushVersion, collectedClock, latestMs);
        if (now.Version < before.Version)
            return $"{key.Text} went from {before.Version} back to {entry.Kind} {now.Version}";
        var mayReturn = before.Stage == Stage.Expired && (key.MayBeRenewed(now.Version) || entry.ExpiresAtMs > sweptMs);
        if (now.Version == before.Version && now.Stage < before.Stage && !mayReturn)
            return $"{key.Text} has {entry.Kind} {now.Version} again, which was {(before.Stage == Stage.Expired ? "expired" : "forgotten")}";
        _seen[key.Index] = now;
        return null;
    }

    private string? LookAtNothing(
        KeyHistory key, Seen before, VersionStamp flushVersion, ulong collectedClock, long latestMs)
    {
        if (before.Version <= flushVersion)
        {
            _seen[key.Index] = new Seen(flushVersion, Stage.Gone);
            return null;
        }
        if (before.Stage == Stage.Gone)
            return null;
        if (!key.MayBeForgotten(before.Version, collectedClock, latestMs))
            return $"{key.Text} is gone, {before.Version} was there, and nothing deleted it that is collected at {collectedClock:x}";
        _seen[key.Index] = before with { Stage = Stage.Gone };
        return null;
    }

    private enum Stage : byte
    {
        There,
        Expired,
        Gone,
    }

    private readonly record struct Seen(VersionStamp Version, Stage Stage);
}
