namespace KvStore.Core.Log;

/// <summary>A data folder that can keep a copy of its damaged files, by <see cref="KeepDamagedFiles"/>.</summary>
public interface IRepairableDisk : IDisk
{
    /// <summary>False if it has too many such copies.</summary>
    bool MayKeepDamaged { get; }

    /// <summary>The files that the unfinished repair has kept, in ordinal order.</summary>
    IReadOnlyList<string> KeptFiles { get; }

    /// <summary>Opens one of them.</summary>
    /// <exception cref="IOException">It can't be opened.</exception>
    IDiskFile OpenKept(string name);
}

/// <summary>Copies the log and the snapshots aside, and then creates the marker, unless that exists.</summary>
/// <param name="LastSegment">The segment that opening the log truncates. The other files are only deleted.</param>
public sealed record KeepDamagedFiles(string? LastSegment) : DiskRequest
{
    /// <summary>
    /// A file that exists from before the damage is cut off until the node has caught up and merged the kept files.
    /// The log cannot tell that: once it is cut, it looks intact.
    /// </summary>
    public const string Marker = "repairing";
}
