using KvStore.Commands.Execution;
using KvStore.Core.Storage;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Storage;
using static KvStore.TimeSeries.Parsing.Arguments;

namespace KvStore.TimeSeries.Writing;

/// <summary>The options that create or alter a series. Methods that read them return an error, or null.</summary>
internal sealed class SeriesOptions(SeriesHeader header)
{
    private SeriesHeader _header = header;
    private Labels? _labels;

    /// <summary>Null if none were given.</summary>
    public Labels? Labels => _labels;

    public static string? ReadPolicy(ref readonly CommandContext context, int at, ref DuplicatePolicy policy)
    {
        if (at < 0)
            return null;
        if (at + 1 == context.Count)
            return Prefix + "Couldn't parse DUPLICATE_POLICY";
        var text = context.Whole(at + 1);
        return text.All(char.IsAsciiLetter) && Enum.TryParse(text, ignoreCase: true, out policy)
            && policy != DuplicatePolicy.None
                ? null
                : Prefix + "Unknown DUPLICATE_POLICY";
    }

    public string? Read(ref readonly CommandContext context, int from)
    {
        var policy = _header.Policy;
        var error = ReadLabels(in context, context.Find("LABELS"u8, from)) ?? ReadSizes(in context, from)
            ?? ReadEncoding(in context, from)
            ?? ReadPolicy(in context, context.Find("DUPLICATE_POLICY"u8, from), ref policy)
            ?? ReadIgnore(in context, context.Find("IGNORE"u8, from));
        _header = _header with { Policy = policy };
        return error;
    }

    /// <summary>Writes the header, and the labels if they were given, of the first key.</summary>
    public void Save(ref readonly CommandContext context)
    {
        var collections = context.Keyspace.Collections(KeyType.Module);
        collections.Set(context[1], SeriesMembers.Header, SeriesMembers.BytesOf(in _header));
        if (_labels is { Count: > 0 })
            collections.Set(context[1], SeriesMembers.Labels, _labels.ToBytes());
        else if (_labels is not null)
            collections.Delete(context[1], SeriesMembers.Labels);
    }

    private string? ReadLabels(ref readonly CommandContext context, int at)
    {
        if (at < 0)
            return null;
        _labels = [];
        var bytes = 0L;
        for (var i = at + 1; i + 1 < context.Count; i += 2)
        {
            if (context[i].IsEmpty || context[i + 1].IsEmpty || context[i + 1].ContainsAny("(),"u8))
                return Prefix + "Couldn't parse LABELS";
            if ((bytes += 4L + context[i].Length + context[i + 1].Length) > Labels.MaxBytes)
                return $"{Prefix}the labels of a series may take at most {Labels.MaxBytes} bytes";
            _labels.Add((context.Whole(i), context.Whole(i + 1)));
        }
        return null;
    }

    private string? ReadSizes(ref readonly CommandContext context, int from)
    {
        if (context.Find("RETENTION"u8, from) is >= 0 and var retention)
        {
            if (context.Integer(retention + 1) is not { } retentionMs)
                return Prefix + "Couldn't parse RETENTION";
            if (retentionMs < 0)
                return "TSDB: Couldn't parse RETENTION";
            _header = _header with { RetentionMs = retentionMs };
        }
        if (context.Find("CHUNK_SIZE"u8, from) is not (>= 0 and var size))
            return null;
        if (context.Integer(size + 1) is not { } bytes)
            return Prefix + "Couldn't parse CHUNK_SIZE";
        _header = _header with { ChunkBytes = (int)bytes };
        return bytes is >= 48 and <= 1_048_576 && bytes % 8 == 0
            ? null
            : Prefix + "CHUNK_SIZE value must be a multiple of 8 in the range [48 .. 1048576]";
    }

    private string? ReadEncoding(ref readonly CommandContext context, int from)
    {
        var at = context.Find("ENCODING"u8, from);
        if (at + 1 == context.Count)
            return Errors.WrongArity(context.Spec);
        var isUncompressed = at < 0 ? context.Find("UNCOMPRESSED"u8, from) >= 0 : context.Is(at + 1, "UNCOMPRESSED"u8);
        if (isUncompressed && context.Spec.Name != "ts.alter")
            _header = _header with { Uncompressed = 1 };
        return at < 0 || isUncompressed || context.Is(at + 1, "COMPRESSED"u8)
            ? null
            : Prefix + "unknown ENCODING parameter";
    }

    private string? ReadIgnore(ref readonly CommandContext context, int at)
    {
        if (at < 0)
            return null;
        if (context.Integer(at + 1) is not { } ignoredMs || context.Number(at + 2) is not { } change)
            return Prefix + "Couldn't parse IGNORE";
        _header = _header with { IgnoredMs = ignoredMs, IgnoredChange = change };
        return ignoredMs < 0 || change < 0 ? Prefix + "IGNORE arguments cannot be negative" : null;
    }
}
