using System.Globalization;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Cli.Export.Follow;

/// <summary>The export's state: a hash in database 0 of the target, beside three other keys.</summary>
internal sealed class ExportCheckpoint(Dictionary<string, string> fields)
{
    public const string Key = Prefix + "checkpoint";

    /// <summary>
    /// A sorted set of the keys to copy again at a time, since expiry sends no event. It has every key with a deadline.
    /// </summary>
    public const string DueKey = Prefix + "due";

    /// <summary>A sorted set of the large keys that wait for a copy, by the time since which they are stale.</summary>
    public const string LargeKey = Prefix + "large";

    /// <summary>The large key that is being written.</summary>
    public const string PartialKey = Prefix + "partial";

    public const string OwnerField = "owner";
    public const string CommitsField = "commits";
    public const string SourceField = "source";
    public const string CurrentAtField = "current-at";
    public const string CompleteField = "complete";

    /// <summary>The owner while <c>--finish</c> releases the deadlines.</summary>
    public const string Finishing = "finishing";

    private const string Prefix = "kv-export:";
    private const string CursorPrefix = "db";

    /// <summary>The only process that may write.</summary>
    public string Owner => fields[OwnerField];

    /// <summary>Grows for as long as the owner works.</summary>
    public long Commits => NumberOf(CommitsField);

    /// <summary>The target's time before which all writes have arrived, except those of large keys.</summary>
    public long CurrentAtMs => NumberOf(CurrentAtField);

    /// <summary>Whether every key has been copied once.</summary>
    public bool IsComplete => fields.ContainsKey(CompleteField);

    /// <summary>See <see cref="SourcePosition.Generations"/>.</summary>
    public string[] Generations => fields[SourceField].Split(' ');

    /// <summary>The watch's cursor for each database.</summary>
    public IEnumerable<(int Database, string Cursor)> Cursors =>
        from pair in fields
        where pair.Key.StartsWith(CursorPrefix, StringComparison.Ordinal)
        select (int.Parse(pair.Key.AsSpan(CursorPrefix.Length), CultureInfo.InvariantCulture), pair.Value);

    public static string CursorField(int database) => $"{CursorPrefix}{database}";

    public static bool IsReserved(byte[] key) => IsReserved(key.AsSpan());

    public static bool IsReserved(ReadOnlySpan<byte> key) => key.StartsWith("kv-export:"u8);

    /// <summary>Reads the reply of HGETALL; null if there is no checkpoint.</summary>
    public static ExportCheckpoint? Parse(Reply hash)
    {
        var fields = hash.Items.Chunk(2)
            .ToDictionary(static pair => $"{pair[0]}", static pair => $"{pair[1]}", StringComparer.Ordinal);
        return fields.Count == 0 ? null
            : fields.ContainsKey(OwnerField) && fields.ContainsKey(SourceField) ? new(fields)
            : throw new FailedException($"the target's key {Key} was not written by kv export --follow");
    }

    private long NumberOf(string name) => long.Parse(fields.GetValueOrDefault(name, "0"), CultureInfo.InvariantCulture);
}
