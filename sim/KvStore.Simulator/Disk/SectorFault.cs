namespace KvStore.Simulator.Disk;

/// <summary>The ways in which a disk loses what it has synced, as TigerBeetle's storage model has them.</summary>
internal enum SectorFaultKind
{
    /// <summary>A run of sectors reads as zeros.</summary>
    Zeroed,

    /// <summary>A sector has its contents of some seconds ago, because a write was lost.</summary>
    Stale,

    /// <summary>A sector has the contents of another, because a write went to the wrong place.</summary>
    Misdirected,

    /// <summary>A file has lost its end.</summary>
    LostEnd,
}

/// <summary>Replaces a part of a file, or cuts it off there.</summary>
/// <param name="Kind">The cause.</param>
/// <param name="File">The file's name.</param>
/// <param name="Offset">The first byte that is lost.</param>
/// <param name="Bytes">The new contents; empty for a lost end.</param>
internal sealed record SectorFault(SectorFaultKind Kind, string File, long Offset, byte[] Bytes)
{
    /// <summary>Whether the file is one that an unfinished repair has kept.</summary>
    public bool IsKept { get; init; }

    public override string ToString() => $"{Kind}: {(IsKept ? "kept " : "")}{File}, {Bytes.Length} bytes at {Offset}";
}
