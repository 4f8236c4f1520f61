using System.Globalization;

namespace KvStore.Core.Log;

/// <summary>
/// The files of a data folder and their limits.
/// <code>
///   log-000000000001.kvl           a segment: header (LogHeader), records (LogRecord), zeros that are reserved
///   current-000000000001-1048576   names the segment being written and its size (SegmentMarker, SyncedMark)
///   snapshot-000000000001.kvs      a snapshot: header, records of entries, an end record
///   snapshot-000000000001.kvs.tmp  one that was not completed; deleted at the next start
/// </code>
/// </summary>
public static class LogFormat
{
    /// <summary>
    /// A folder that was written under a greater one is refused. Version 2 added an item, of what has expired, and its
    /// entries are named by storage keys instead of the keys that clients gave. Version 3 added expiry entries,
    /// version 4 sets, sorted sets, lists, streams and the slot map, version 5 promises, tails, receipts and pins,
    /// version 6 final expiries, version 7 chunked strings, and version 8 backdated tombstones and the protocol item.
    /// That item numbers all later changes of items, so that a folder stays open to the previous build until then.
    /// </summary>
    public const int Version = 8;

    /// <summary>
    /// The largest record: what a buffer may hold (<see cref="LogSettings.BufferBytes"/>) and, on top, what the longest
    /// turn of the owner adds, with much to spare. A greater length in a file is damage, and is not believed.
    /// </summary>
    public const int MaxRecordBytes = 1024 * 1024 * 1024;

    /// <summary>Suffix of a file that is not complete.</summary>
    public const string Unfinished = ".tmp";

    /// <summary>The subfolder with the segments and snapshots that are kept as history.</summary>
    public const string HistoryFolder = "history";

    private const string SegmentPrefix = "log-";
    private const string SegmentSuffix = ".kvl";
    private const string SnapshotPrefix = "snapshot-";
    private const string SnapshotSuffix = ".kvs";
    private const int Digits = 12;

    /// <summary>The file name of a segment.</summary>
    public static string SegmentName(long number) => SegmentPrefix + Format(number) + SegmentSuffix;

    /// <summary>The file name of a snapshot.</summary>
    public static string SnapshotName(long number) => SnapshotPrefix + Format(number) + SnapshotSuffix;

    /// <summary>Whether a file is the marker that says how far the log has reached.</summary>
    public static bool IsMarker(string name) => SegmentMarker.Parse(name) is not null;

    /// <summary>Whether a file is a segment or a complete snapshot.</summary>
    public static bool HasRecords(string name) => TrySegment(name, out _) || TrySnapshot(name, out _);

    /// <summary>The number of a segment by its file name.</summary>
    public static bool TrySegment(string name, out long number) =>
        TryParse(name, SegmentPrefix, SegmentSuffix, out number);

    /// <summary>The number of a snapshot by its file name.</summary>
    public static bool TrySnapshot(string name, out long number) =>
        TryParse(name, SnapshotPrefix, SnapshotSuffix, out number);

    /// <summary>The number of a snapshot that was not completed, by its file name.</summary>
    public static bool TryUnfinishedSnapshot(string name, out long number) =>
        TryParse(name, SnapshotPrefix, SnapshotSuffix + Unfinished, out number);

    private static string Format(long number) => number.ToString("d12", CultureInfo.InvariantCulture);

    private static bool TryParse(string name, string prefix, string suffix, out long number)
    {
        ArgumentNullException.ThrowIfNull(name);
        number = 0;
        return name.Length == prefix.Length + Digits + suffix.Length
            && name.StartsWith(prefix, StringComparison.Ordinal)
            && name.EndsWith(suffix, StringComparison.Ordinal)
            && long.TryParse(
                name.AsSpan(prefix.Length, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out number)
            && number > 0;
    }
}
