using System.Collections.Immutable;
using System.Globalization;

namespace KvStore.Crossing.Tests.Plans;

/// <summary>The settings that differ from their defaults. Each has one value for every node.</summary>
internal sealed record SettingMix(ImmutableSortedDictionary<string, string[]> Values)
{
    public const string NoLimit = "0m";

    public static SettingMix Default { get; } =
        new(ImmutableSortedDictionary.Create<string, string[]>(StringComparer.Ordinal));

    public bool IsDurable => !Has(SettingTable.Durability);

    /// <summary>True if every node has them.</summary>
    public bool HasColdValues =>
        Values.TryGetValue(SettingTable.ValuesInMemory, out var limits) && !limits.Contains(NoLimit);

    /// <summary>Draws all settings, or those that change at a restart.</summary>
    /// <param name="random">The plan's.</param>
    /// <param name="nodes">The size of the cluster.</param>
    /// <param name="scale">The size of its machines.</param>
    /// <param name="before">The settings before the restart; null at the first start.</param>
    public static SettingMix Draw(Random random, int nodes, Scale scale, SettingMix? before = null)
    {
        var settings = before ?? Default;
        foreach (var setting in SettingTable.Varied)
        {
            if (before is not null && setting.IsFixed)
                continue;
            settings = settings.Without(setting.Name);
            if (random.NextDouble() >= setting.Chance)
                continue;
            var values = setting.IsPerNode
                ? random.GetItems(setting.Values, nodes)
                : [.. Enumerable.Repeat(random.OneOf(setting.Values), nodes)];
            settings = new(settings.Values.Add(setting.Name, Array.ConvertAll(values, value => Sized(value, scale))));
        }
        // A limit of memory does not count cold values, so the manual wants it only where all nodes have them.
        var isMissized = settings.Has(SettingTable.Memory) && !settings.HasColdValues;
        return settings.IsDurable && !isMissized ? settings : settings.Without(SettingTable.ValuesInMemory);
    }

    public bool Has(string name) => Values.ContainsKey(name);

    public SettingMix Without(string name) => new(Values.Remove(name));

    public SettingMix WithoutDisk(int nodes) => new(Values.Remove(SettingTable.ValuesInMemory)
        .SetItem(SettingTable.Durability, [.. Enumerable.Repeat("off", nodes)]));

    /// <summary>The largest value of a size; 0 if it has its default.</summary>
    public long BytesOf(string name) => Values.TryGetValue(name, out var values) ? values.Max(ParseSize) : 0;

    public IEnumerable<KeyValuePair<string, string>> Of(int node) =>
        Values.Select(setting => KeyValuePair.Create(setting.Key, setting.Value[node]));

    public override string ToString() => Values.IsEmpty
        ? "the default settings"
        : string.Join(' ', Values.Select(static pair => $"{pair.Key}={string.Join('|', pair.Value.Distinct())}"));

    private static string Sized(string value, Scale scale) => value.StartsWith("1/", StringComparison.Ordinal)
        ? $"{scale.MemoryBytes / int.Parse(value[2..], CultureInfo.InvariantCulture) >> 20}m"
        : value;

    private static long ParseSize(string mebibytes) => long.Parse(mebibytes[..^1], CultureInfo.InvariantCulture) << 20;
}
