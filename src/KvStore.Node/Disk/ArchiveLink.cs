using KvStore.Core.Log;

namespace KvStore.Node.Disk;

/// <summary>The uploader's news for the node's log. The uploader writes, and the store reads at each tick.</summary>
public sealed class ArchiveLink
{
    private long _nextSegment = long.MaxValue;
    private CorruptLogException? _damage;

    /// <summary>While the node leads, its archive needs the log from this segment on. Without one, none.</summary>
    public long NextSegment
    {
        get => Volatile.Read(ref _nextSegment);
        set => Volatile.Write(ref _nextSegment, value);
    }

    /// <summary>Has a damaged file treated as a finding of the background check.</summary>
    public void Report(CorruptLogException damage) => Volatile.Write(ref _damage, damage);

    internal CorruptLogException? TakeDamage() => Interlocked.Exchange(ref _damage, null);
}
