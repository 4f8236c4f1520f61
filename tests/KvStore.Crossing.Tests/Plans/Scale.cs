namespace KvStore.Crossing.Tests.Plans;

/// <summary>The size of a node's machine. A plan states its data and its limits as parts of that.</summary>
/// <param name="MemoryBytes">The memory of the smallest node.</param>
/// <param name="LargeBytes">Data that a node cannot keep in its memory.</param>
/// <param name="MaxValues">The most values of a data set. More would only make a run slower.</param>
/// <param name="IsReal">True for real processes, which have a gateway and <c>kv</c>, but no faults of reads.</param>
internal sealed record Scale(long MemoryBytes, long LargeBytes, int MaxValues, bool IsReal)
{
    /// <summary>Only counted memory, so the runtime needs no share of it.</summary>
    public static Scale Simulated { get; } = new(32 << 20, 40 << 20, MaxValues: 3_000, IsReal: false);

    /// <summary>The runtime takes a third of it.</summary>
    public static Scale Real { get; } = new(320 << 20, 240 << 20, MaxValues: 15_000, IsReal: true);

    /// <summary>More than any limit of a plan, and less than the ceiling of a node without a limit.</summary>
    public long MediumBytes => MemoryBytes * 3 / 8;

    public long SmallBytes => MemoryBytes / 128;

    /// <summary>The memory of a node beside a small one. Large data fits.</summary>
    public long LargerMemoryBytes => 4 * MemoryBytes;

    /// <summary>A disk on which large data fits, and which a test can still fill.</summary>
    public long LargerDiskBytes => 5 * LargeBytes;
}
