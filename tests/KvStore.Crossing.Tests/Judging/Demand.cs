using KvStore.Crossing.Tests.Plans;

namespace KvStore.Crossing.Tests.Judging;

/// <summary>
/// An upper bound on the memory and disk that a run's data needs, by the manual's figures. A node may refuse writes or
/// evict keys only once this comes near a limit. Deletions do not lower it, since they leave tombstones and files.
/// </summary>
internal sealed class Demand(Plan plan)
{
    /// <summary>The most that the manual counts for a value beside its bytes.</summary>
    private const int EntryBytes = 700;

    private const int EmptyKeyspaceBytes = 300_000;
    private const int LeastColdBytes = 1024;

    private long _hotBytes = EmptyKeyspaceBytes;
    private long _coolableBytes;

    /// <summary>All that has been counted, whether in memory or cold.</summary>
    public long Bytes => _hotBytes + _coolableBytes;

    /// <summary>True while other files take most disks of a group, so that any data is near a limit.</summary>
    public bool HasLostRoom { get; set; }

    /// <summary>The bytes of one key of a data set that was written once.</summary>
    public static long BytesOfKeyIn(DataSet set) =>
        set.Kind.HasValues ? set.Members * (set.ValueBytes + 100L) : set.Kind.KeyBytes;

    /// <summary>Counts one more copy of a data set.</summary>
    public void Add(DataSet set)
    {
        _hotBytes += set.Kind.HasValues ? set.Values * EntryBytes : set.Keys * set.Kind.KeyBytes;
        var mayBeCold = set.Kind.MayBeCold && set.ValueBytes >= LeastColdBytes;
        if (!mayBeCold)
        {
            // A large sorted set has each member twice.
            _hotBytes += 2 * set.Bytes;
            return;
        }
        // A string that is changed in place has a stub for each KiB.
        _hotBytes += set.Kind.Name.EndsWith("string", StringComparison.Ordinal) ? set.Bytes / 16 : 0;
        _coolableBytes += set.Bytes;
    }

    public void Add(long bytes) => _hotBytes += bytes;

    public long MemoryBytes(SettingMix settings) => _hotBytes + (settings.HasColdValues
        ? Math.Min(_coolableBytes, settings.BytesOf(SettingTable.ValuesInMemory))
        : _coolableBytes);

    /// <summary>Whether the data fits into the memory of a node without a limit.</summary>
    public bool FitsMachine(SettingMix settings) => MemoryBytes(settings) < plan.Scale.MemoryBytes * 7 / 16;

    /// <summary>Whether a second copy of the data would fit too.</summary>
    public bool FitsTwice(SettingMix settings) => 2 * MemoryBytes(settings) < plan.Scale.MemoryBytes * 9 / 16;

    /// <summary>Whether the smallest node can load the data.</summary>
    public bool FitsSmallestNode(SettingMix settings) => FitsMachine(settings) && !IsNearDiskLimit(settings);

    public bool IsNearLimit(SettingMix settings) =>
        HasLostRoom || IsNearMemoryLimit(settings) || IsNearDiskLimit(settings);

    private bool IsNearMemoryLimit(SettingMix settings) => settings.BytesOf(SettingTable.Memory) is > 0 and var limit
        ? MemoryBytes(settings) > limit * 7 / 8
        : !FitsMachine(settings);

    // The manual asks for four times the data, and room for the log.
    private bool IsNearDiskLimit(SettingMix settings) =>
        settings.IsDurable && (4 * Bytes) + (plan.Scale.MemoryBytes / 2) > plan.DiskBytes;
}
