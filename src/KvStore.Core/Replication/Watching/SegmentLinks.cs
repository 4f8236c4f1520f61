using KvStore.Core.Log;

namespace KvStore.Core.Replication.Watching;

/// <summary>Steps between segments by their headers, because a restart leaves no seal and skips numbers.</summary>
internal static class SegmentLinks
{
    /// <summary>Each start that wrote nothing may have skipped a number or two.</summary>
    private const int MaxSkipped = 256;

    /// <summary>Where the previous segment ends; its offset is 0 if it was sealed.</summary>
    /// <exception cref="FormatException">The header is damaged.</exception>
    public static LogPosition Before(IDiskFile file, long number) =>
        LogHeader.WriterOf(file) is { } writer
        && LogHeader.TryRead(file, LogFileKind.Segment, number, writer, out var header)
            ? header.Before
            : throw new FormatException($"{file.Name} has no valid header.");

    /// <summary>The first record after a segment whose records end at a position.</summary>
    /// <exception cref="FormatException">The log does not continue from there.</exception>
    public static LogPosition After(LogPosition end, bool isSealed, Func<string, IDiskFile> open)
    {
        for (var number = end.Segment + 1; number <= end.Segment + MaxSkipped; number++)
        {
            try
            {
                using var file = open(LogFormat.SegmentName(number));
                var before = Before(file, number);
                if (isSealed ? before.Segment == end.Segment : before == end)
                    return new(number, LogHeader.Size);
            }
            catch (FileNotFoundException)
            {
                // The number was skipped.
            }
        }
        throw new FormatException($"The log does not continue at {end}.");
    }
}
