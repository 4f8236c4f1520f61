using System.Globalization;
using System.Text;
using KvStore.Protocol.Resp;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>Writes samples and labels as RedisTimeSeries does.</summary>
internal static class SampleReplies
{
    /// <summary>Writes a sample, or an empty array for none.</summary>
    public static void Row(this ReplyWriter reply, Sample sample)
    {
        if (sample.Exists)
            reply.Cell(sample, column: 0, width: 1);
        else
            reply.Array(0);
    }

    /// <summary>Writes one value of a row, and before the first one its time.</summary>
    public static void Cell(this ReplyWriter reply, Sample sample, int column, int width)
    {
        if (column == 0)
        {
            reply.Array(1 + width);
            reply.Integer(sample.Time);
        }
        if (reply.Format == ReplyFormat.Resp2)
            reply.Simple(Print(sample.Value, stackalloc byte[32]));
        else
            reply.Double(sample.Value);
    }

    public static void Bytes(this ReplyWriter reply, string? text)
    {
        if (text is null)
            reply.Null();
        else
            reply.Bulk(Encoding.Latin1.GetBytes(text));
    }

    /// <summary>Begins a map, which in RESP2 is an array with one array for each entry.</summary>
    public static void Entries(this ReplyWriter reply, int count)
    {
        if (reply.Format == ReplyFormat.Resp3)
            reply.Map(count);
        else
            reply.Array(count);
    }

    /// <summary>Begins an entry whose value has so many parts.</summary>
    public static void Entry(this ReplyWriter reply, string name, int parts)
    {
        if (reply.Format != ReplyFormat.Resp3)
            reply.Array(1 + parts);
        reply.Bytes(name);
        if (reply.Format == ReplyFormat.Resp3 && parts > 1)
            reply.Array(parts);
    }

    public static void Pairs(this ReplyWriter reply, IReadOnlyCollection<(string Name, string? Value)> labels)
    {
        reply.Entries(labels.Count);
        foreach (var (name, value) in labels)
        {
            reply.Entry(name, parts: 1);
            reply.Bytes(value);
        }
    }

    // The shortest digits, with an exponent unless the number is from 1 to below 10^16: 0.25 is 2.5E-1.
    private static ReadOnlySpan<byte> Print(double value, Span<byte> buffer)
    {
        var size = Math.Abs(value);
        value.TryFormat(buffer, out var length, default, CultureInfo.InvariantCulture);
        if (size is 0 or (>= 1 and < 1e15) || !double.IsFinite(value))
            return buffer[..length];
        var parts = Encoding.ASCII.GetString(buffer[..length]).TrimStart('-').Split('E');
        var all = parts[0].Replace(".", "", StringComparison.Ordinal);
        var digits = all.Trim('0');
        var power = (parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0)
            + parts[0].Split('.')[0].Length - 1 - (all.Length - all.TrimStart('0').Length);
        var text = power == 15
            ? digits.PadRight(16, '0').Insert(16, ".").TrimEnd('.')
            : string.Create(CultureInfo.InvariantCulture, $"{digits.Insert(1, ".").TrimEnd('.')}E{power}");
        return buffer[..Encoding.ASCII.GetBytes(value < 0 ? "-" + text : text, buffer)];
    }
}
