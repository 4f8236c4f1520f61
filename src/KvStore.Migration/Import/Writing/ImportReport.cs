using System.Text;
using System.Text.Json.Nodes;
using KvStore.Migration.Errors;
using KvStore.Migration.Import.Records;

namespace KvStore.Migration.Import.Writing;

/// <summary>The numbers of keys that were imported and skipped.</summary>
internal sealed class ImportReport
{
    /// <summary>Reasons can come from the input or the node. Further ones are counted together.</summary>
    private const int MaxReasons = 32;

    private const int MaxShownKeyBytes = 60;

    private readonly Dictionary<string, Skips> _skipped = new(StringComparer.Ordinal);
    private readonly Skips _unfinished = new();

    public long Imported { get; set; }

    /// <summary>The function libraries that were loaded.</summary>
    public long Libraries { get; set; }

    /// <summary>Pending entries of streams that were left out; see <see cref="StreamBuffer"/>.</summary>
    public long LostPendingEntries { get; set; }

    /// <summary>Stream entries that were left out; see <see cref="StreamBuffer.RepeatedIds"/>.</summary>
    public long RepeatedIds { get; set; }

    /// <summary>Hash fields that were left out because their deadline had passed. That is no loss.</summary>
    public long ExpiredFields { get; set; }

    public long Skipped => _skipped.Values.Sum(static skips => skips.Count);

    /// <summary>Whether anything was left out for a reason that the user may not expect.</summary>
    public bool HasLosses =>
        LostPendingEntries + RepeatedIds + _unfinished.Count > 0 || !_skipped.Keys.All(SkipReason.IsExpected);

    private IEnumerable<KeyValuePair<string, Skips>> Reasons =>
        _skipped.OrderByDescending(static s => s.Value.Count).ThenBy(static s => s.Key, StringComparer.Ordinal);

    /// <summary>The start of a key, for a message.</summary>
    public static string Show(ReadOnlySpan<byte> key) => key.Length > MaxShownKeyBytes
        ? $"'{ControlCharacters.OnOneLine(key[..MaxShownKeyBytes])}...'"
        : $"'{ControlCharacters.OnOneLine(key)}'";

    public void Skip(ReadOnlySpan<byte> key, string reason)
    {
        var skips = Of(reason);
        if (skips.Count++ == 0 && !SkipReason.IsExpected(reason))
            skips.First = Show(key);
    }

    /// <summary>Counts a key that still has the <see cref="LargeKey.UnfinishedMark"/>.</summary>
    public void AddUnfinished(ReadOnlySpan<byte> key)
    {
        _unfinished.Count++;
        _unfinished.First ??= Show(key);
    }

    /// <summary>Counts some keys as skipped that were counted as imported.</summary>
    public void Revoke(long count, string reason)
    {
        Imported -= count;
        if (count > 0)
            Of(reason).Count += count;
    }

    public string ToText(bool isDryRun)
    {
        var text = new StringBuilder($"{Imported} {(Imported == 1 ? "key" : "keys")} ");
        if (Libraries > 0)
            text.Append($"and {Libraries} function {(Libraries == 1 ? "library" : "libraries")} ");
        text.Append(isDryRun ? "would be imported" : "imported").Append($", {Skipped} skipped");
        foreach (var (reason, skips) in Reasons)
            text.Append($"\n  {reason}: {skips.Count}").Append(skips.First is null ? "" : $" (first: {skips.First})");
        if (ExpiredFields > 0)
            text.Append($"\n{ExpiredFields} hash {(ExpiredFields == 1 ? "field" : "fields")} had already expired");
        if (LostPendingEntries > 0)
            text.Append($"\n{LostPendingEntries} pending entries whose stream entries are deleted were left out");
        if (RepeatedIds > 0)
            text.Append($"\n{RepeatedIds} stream entries were left out, because others have the same IDs");
        if (_unfinished.Count > 0)
        {
            text.Append($"\n{_unfinished.Count} keys are left from a failed import (first: {_unfinished.First}); ")
                .Append("delete them and import again");
        }
        return text.ToString();
    }

    public string ToJson(bool isDryRun) => new JsonObject
    {
        ["imported"] = Imported,
        ["skipped"] = Skipped,
        ["reasons"] = new JsonObject(Reasons.Select(static s => KeyValuePair.Create(s.Key, (JsonNode?)s.Value.Count))),
        ["lostPendingEntries"] = LostPendingEntries,
        ["repeatedStreamIds"] = RepeatedIds,
        ["unfinishedKeys"] = _unfinished.Count,
        ["dryRun"] = isDryRun,
        ["expiredFields"] = ExpiredFields,
    }.ToJsonString();

    private Skips Of(string reason)
    {
        if (_skipped.TryGetValue(reason, out var skips))
            return skips;
        reason = _skipped.Count < MaxReasons || SkipReason.IsExpected(reason) ? reason : "other reasons";
        _skipped.TryAdd(reason, new Skips());
        return _skipped[reason];
    }

    private sealed class Skips
    {
        public long Count { get; set; }

        public string? First { get; set; }
    }
}
