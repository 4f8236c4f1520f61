using System.Globalization;
using System.Text;
using KvStore.Commands.Values;

namespace KvStore.Commands.Views.Settings;

/// <summary>
/// The settings of RedisTimeSeries and RedisBloom: the parameters that a new series or filter gets where its command
/// gives none. The node that runs the write decides. Used on the store's turn.
/// </summary>
public sealed class ModuleDefaults
{
    /// <summary>The one setting that Redis lacks.</summary>
    public const string LayoutName = "bf-layout";

    /// <summary>A higher error rate of a Bloom filter is lowered to this one.</summary>
    internal const double MaxErrorRate = 0.25;

    internal const long MaxCapacity = 1L << 30;
    internal const long MaxExpansion = 32_768;

    private string _encoding = "compressed";
    private string _layout = "own";

    /// <summary>Creates Redis's defaults.</summary>
    public ModuleDefaults() => Settings = [.. OfSeries().Concat(OfFilters()).Select(static s => s.Shared())];

    /// <summary>Redis's name of each setting, and its path in a configuration.</summary>
    public static IReadOnlyList<(string Name, string Path)> Paths { get; } =
        [.. new ModuleDefaults().Settings.Select(static setting => (setting.Name, setting.Path!))];

    /// <summary>The settings, which read and change this object.</summary>
    public IReadOnlyList<Setting> Settings { get; }

    internal long RetentionMs { get; private set; }

    /// <summary>In lower case.</summary>
    internal string DuplicatePolicy { get; private set; } = "block";

    internal PolicyRule[] Compactions { get; private set; } = [];

    internal int ChunkBytes { get; private set; } = 4_096;

    /// <summary>As in Redis, the encoding applies only to the series that <see cref="Compactions"/> create.</summary>
    internal bool AreCompactionsUncompressed => _encoding == "uncompressed";

    internal long IgnoredMs { get; private set; }

    internal double IgnoredChange { get; private set; }

    internal bool UsesRedisLayout => _layout == "redis";

    internal double BloomErrorRate { get; private set; } = 0.01;

    internal long BloomCapacity { get; private set; } = 100;

    internal long BloomExpansion { get; private set; } = 2;

    internal long CuckooCapacity { get; private set; } = 1_024;

    internal long CuckooBucketSize { get; private set; } = 2;

    internal long CuckooIterations { get; private set; } = 20;

    internal long CuckooExpansion { get; private set; } = 1;

    /// <summary>A lookup reads all layers, so a cuckoo filter with so many takes no items.</summary>
    internal long CuckooMaxLayers { get; private set; } = 32;

    /// <summary>The setting that has one of the names in <see cref="Paths"/>.</summary>
    public Setting this[string name] => Settings.First(setting => setting.Name == name);

    private static string Quoted(string text) => $"\"{text}\"";

    private static double? ParseReal(string text) =>
        DoubleText.TryParse(Encoding.UTF8.GetBytes(text), out var value) && double.IsFinite(value) ? value : null;

    // Redis shows six decimals. Other nodes get this text, so it must not lose any.
    private static string FormatChange(double value) =>
        value.ToString("F6", CultureInfo.InvariantCulture) is var text && value.Equals(ParseReal(text))
            ? text
            : value.ToString(CultureInfo.InvariantCulture);

    private Setting[] OfSeries() =>
    [
        Setting.Number("ts-retention-policy", 0, long.MaxValue, () => RetentionMs, v => RetentionMs = v)
            .In("kv.time-series.retention"),
        Setting.Choice(
            "ts-duplicate-policy",
            ["block", "first", "last", "min", "max", "sum"],
            () => DuplicatePolicy,
            v => DuplicatePolicy = v).In("kv.time-series.duplicate-policy"),
        new Setting("ts-compaction-policy", () => CompactionPolicy.Format(Compactions), SetCompactions)
            .In("kv.time-series.compaction-policy", Quoted),
        new Setting("ts-chunk-size-bytes", () => $"{ChunkBytes}", SetChunkSize).In("kv.time-series.chunk-size"),
        Setting.Choice("ts-encoding", ["compressed", "uncompressed"], () => _encoding, v => _encoding = v)
            .In("kv.time-series.encoding"),
        Setting.Number("ts-ignore-max-time-diff", 0, long.MaxValue, () => IgnoredMs, v => IgnoredMs = v)
            .In("kv.time-series.ignore-max-time-diff"),
        new Setting("ts-ignore-max-val-diff", () => FormatChange(IgnoredChange), SetIgnoredChange)
            .In("kv.time-series.ignore-max-value-diff", Quoted),
    ];

    private Setting[] OfFilters() =>
    [
        Setting.Choice(LayoutName, ["own", "redis"], () => _layout, v => _layout = v).In("kv.bloom.layout"),
        new Setting("bf-error-rate", () => BloomErrorRate.ToString(CultureInfo.InvariantCulture), SetErrorRate)
            .In("kv.bloom.error-rate"),
        Setting.Number("bf-initial-size", 1, MaxCapacity, () => BloomCapacity, v => BloomCapacity = v)
            .In("kv.bloom.capacity"),
        Setting.Number("bf-expansion-factor", 0, MaxExpansion, () => BloomExpansion, v => BloomExpansion = v)
            .In("kv.bloom.expansion"),
        Setting.Number("cf-initial-size", 2, MaxCapacity, () => CuckooCapacity, v => CuckooCapacity = v)
            .In("kv.cuckoo.capacity"),
        Setting.Number("cf-bucket-size", 1, byte.MaxValue, () => CuckooBucketSize, v => CuckooBucketSize = v)
            .In("kv.cuckoo.bucket-size"),
        Setting.Number("cf-max-iterations", 1, ushort.MaxValue, () => CuckooIterations, v => CuckooIterations = v)
            .In("kv.cuckoo.max-iterations"),
        Setting.Number("cf-expansion-factor", 0, MaxExpansion, () => CuckooExpansion, v => CuckooExpansion = v)
            .In("kv.cuckoo.expansion"),
        Setting.Number("cf-max-expansions", 1, 65_536, () => CuckooMaxLayers, v => CuckooMaxLayers = v)
            .In("kv.cuckoo.max-layers"),
    ];

    private string? SetCompactions(string text)
    {
        if (CompactionPolicy.Parse(text) is not { } rules)
            return $"argument must be up to {CompactionPolicy.MaxRules} rules, such as avg:1h:30d;max:1M:1d";
        Compactions = rules;
        return null;
    }

    private string? SetChunkSize(string text)
    {
        if (!MemorySize.TryParse(text, out var bytes) || bytes is < 48 or > 1_048_576 || bytes % 8 != 0)
            return "argument must be a multiple of 8 between 48 and 1048576 inclusive";
        ChunkBytes = (int)bytes;
        return null;
    }

    private string? SetIgnoredChange(string text)
    {
        if (ParseReal(text) is not (>= 0 and var change))
            return "argument must be a number that is not negative";
        IgnoredChange = change;
        return null;
    }

    private string? SetErrorRate(string text)
    {
        if (ParseReal(text) is not (> 0 and < 1 and var rate))
            return "argument must be a number between 0 and 1 exclusive";
        BloomErrorRate = Math.Min(rate, MaxErrorRate);
        return null;
    }
}
