using KvStore.Core.Backup;

namespace KvStore.Backup;

/// <summary>The keys that one group has in a range: all of them, unless pins divide the range.</summary>
/// <param name="Range">From 0 to 63; null for all keys of the only group.</param>
/// <param name="Group">The group.</param>
/// <param name="Division">Identifies how pins divide the range; 0 if they do not.</param>
public sealed record RangePart(int? Range, string Group, long Division)
{
    /// <summary>The command for a page. All pages must come from the same node.</summary>
    public string[] CommandFor(string cursor) =>
    [
        "KVDATA", "EXPORT", cursor, "FORMAT", $"{BackupFormat.Version}",
        .. Range is null ? [] : (string[])["RANGE", $"{Range}"],
        .. Division == 0 ? [] : (string[])["DIVISION", $"{Division}"],
    ];
}
