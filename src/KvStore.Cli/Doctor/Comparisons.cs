using KvStore.Commands.Views.Health;
using KvStore.Commands.Views.Settings;

namespace KvStore.Cli.Doctor;

/// <summary>The checks that need all reports. A node that lacks a field is left out of its check.</summary>
internal static class Comparisons
{
    /// <summary>NTP keeps clocks much closer, so a larger difference means that it does not work.</summary>
    private const long ClockToleranceMs = 1000;

    /// <summary>Groups may differ in their machines.</summary>
    private static readonly string[] GroupSettings =
        ["kv.limits.memory", "kv.limits.eviction", "kv.consistency.without-majority"];

    private static readonly string[] ClusterSettings = ["kv.limits.key", "kv.limits.value", "kv.replication-factor"];

    public static IEnumerable<Concern> All(IReadOnlyList<NodeReport> nodes) =>
    [
        .. OfClocks(nodes),
        .. nodes.GroupBy(static n => n.Info["group"], StringComparer.Ordinal)
            .SelectMany(static group => OfGroup([.. group])),
        .. OfSettings(nodes, ClusterSettings),
        .. OfModules(nodes),
        .. OfVersions(nodes),
    ];

    private static IEnumerable<Concern> OfGroup(IReadOnlyList<NodeReport> group) =>
        [.. OfSettings(group, GroupSettings), .. OfVoters(group), .. OfCopyWait(group)];

    private static IEnumerable<Concern> OfClocks(IReadOnlyList<NodeReport> nodes)
    {
        var clocks = nodes.Where(static n => n.WallMs is not null).OrderBy(static n => n.OriginMs).ToList();
        foreach (var node in clocks)
        {
            var median = clocks[(clocks.Count - 1) / 2];
            var aheadMs = node.OriginMs - median.OriginMs;
            if (Math.Abs(aheadMs) > ClockToleranceMs + node.UncertaintyMs + median.UncertaintyMs)
                yield return new("clock",
                    $"the clock of {node.Name} is {Math.Abs(aheadMs) / 1000.0:F0} s "
                        + $"{(aheadMs > 0 ? "ahead of" : "behind")} that of {median.Name}",
                    "synchronize the clocks with NTP, because each node expires keys by its own");
        }
    }

    // The setting must agree only until the database has stored its number of voters.
    private static IEnumerable<Concern> OfVoters(IEnumerable<NodeReport> group) =>
        OfSettings([.. group.Where(static n => n.Info["stored_voters"] is null or "0")], ["kv.consistency.voters"]);

    // The leader's value applies, so a failover would change what a reply promises.
    private static IEnumerable<Concern> OfCopyWait(IReadOnlyList<NodeReport> group)
    {
        const string Setting = "kv.consistency.wait-for-copy";
        if (Differences(group, Setting) is { } values)
            yield return new("settings", $"{Setting} differs: {values}",
                "give all nodes one value with CONFIG SET wait-for-copy");
    }

    private static IEnumerable<Concern> OfSettings(IReadOnlyList<NodeReport> nodes, string[] settings) =>
        from setting in settings
        let values = Differences(nodes, setting)
        where values is not null
        select new Concern("settings", $"{setting} differs: {values}",
            "configure one value, and restart the nodes that had another, one at a time");

    // The leader's values apply, so a failover would change what new series and filters get.
    private static IEnumerable<Concern> OfModules(IReadOnlyList<NodeReport> nodes) =>
        from setting in ModuleDefaults.Paths
        let values = Differences(nodes, setting.Path)
        where values is not null
        select new Concern("settings", $"{setting.Path} differs: {values}",
            $"give all nodes one value with CONFIG SET {setting.Name}")
        {
            IsAdvice = setting.Name == ModuleDefaults.LayoutName,
        };

    private static IEnumerable<Concern> OfVersions(IReadOnlyList<NodeReport> nodes)
    {
        const string Finish = "upgrade the older nodes, one at a time";
        if (Differences(nodes, "kvstore_version") is { } versions)
            yield return new("versions", $"the nodes run different versions: {versions}", Finish);
        else if (Differences(nodes, "protocol_newest") is { } protocols)
            yield return new("versions", $"the nodes support different protocols: {protocols}", Finish);
        else if (nodes.Select(static n => n.Info)
            .FirstOrDefault(static i => i.Number("protocol_active") < i.Number("protocol_newest")) is { } info)
            yield return new("versions",
                $"protocol {info["protocol_active"]} is active, although the nodes support {info["protocol_newest"]}",
                "to finish the upgrade, run kv CONFIG UNSET protocol-limit, remove kv.cluster.protocol-limit from "
                    + "each node's configuration, and upgrade or forget absent replicas")
            {
                IsAdvice = true,
            };
    }

    /// <summary>Each value of a field with its nodes; null if all agree.</summary>
    private static string? Differences(IReadOnlyList<NodeReport> nodes, string field)
    {
        var values = nodes.Where(n => n.Info[field] is not null)
            .GroupBy(n => n.Info[field], static n => n.Name, StringComparer.Ordinal)
            .Select(static value => $"{value.Key} on {string.Join(", ", value)}").ToList();
        return values.Count > 1 ? string.Join("; ", values) : null;
    }
}
