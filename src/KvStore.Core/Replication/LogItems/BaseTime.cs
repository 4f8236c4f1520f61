using System.Buffers.Binary;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;

namespace KvStore.Core.Replication.LogItems;

/// <summary>Finds the time from which a snapshot or the log's first segment gives moments, in a few reads.</summary>
public static class BaseTime
{
    /// <summary>A snapshot's last item is its marker, and only the end record follows.</summary>
    internal const int TrailerBytes = MarkerBytes + LogRecord.HeadBytes + (2 * sizeof(long));

    private const int MarkerBytes = 1 + sizeof(long);

    /// <summary>Markers begin with the protocol's activation, which a new log has among its first records.</summary>
    private const int MaxRecords = 256;

    /// <summary>Returns the Unix time; null if the file has no marker there, or cannot be read.</summary>
    public static long? Of(string name, Func<string, IDiskFile> open)
    {
        ArgumentNullException.ThrowIfNull(open);
        try
        {
            using var file = open(name);
            if (LogFormat.TrySegment(name, out var number))
                return FirstIn(new(file, number, LogHeader.Size));
            var trailer = new byte[TrailerBytes];
            file.Read(Math.Max(file.Length - TrailerBytes, 0), trailer);
            return InTrailer(trailer);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or FormatException)
        {
            return null;
        }
    }

    /// <summary>The time in a snapshot's last <see cref="TrailerBytes"/>, whose checksum is not checked.</summary>
    internal static long? InTrailer(ReadOnlySpan<byte> trailer) =>
        trailer[0] == LogItemCodec.TimeTag && BinaryPrimitives.ReadInt64LittleEndian(trailer[1..]) is var unixMs
        && unixMs > 0 && unixMs <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? unixMs
            : null;

    /// <summary>The time of a record's first marker.</summary>
    internal static long? InBatch(ReadOnlyMemory<byte> items) =>
        LogItemCodec.ReadAll(items).OfType<TimeItem>().FirstOrDefault()?.UnixMs;

    private static long? FirstIn(RecordReader reader)
    {
        for (var count = 0; count < MaxRecords && reader.TryRead(out var record, out var payload); count++)
        {
            if (record.Kind != LogRecordKind.Seal && InBatch(payload) is { } unixMs)
                return unixMs;
        }
        return null;
    }
}
