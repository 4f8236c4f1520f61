using System.Globalization;

namespace KvStore.Core.Log;

/// <summary>
/// A file, <c>current-SEGMENT-BYTES</c>, that names the segment being written and its allocated size. A log that has
/// lost its end is still a valid log, so only something outside it can show the loss. These facts are in the name,
/// which a crash cannot tear. The file contains a <see cref="SyncedMark"/>.
/// </summary>
internal readonly record struct SegmentMarker(long Segment, long SizeBytes)
{
    private const string Prefix = "current";

    public string Name => string.Create(CultureInfo.InvariantCulture, $"{Prefix}-{Segment:d12}-{SizeBytes}");

    public static SegmentMarker? Parse(string name) =>
        name.Split('-') is [Prefix, { Length: 12 } segment, var size]
        && long.TryParse(segment, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && long.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var sizeBytes)
            ? new SegmentMarker(number, sizeBytes)
            : null;
}
