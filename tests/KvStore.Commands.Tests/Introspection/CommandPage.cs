using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Introspection;

/// <summary>Generates <c>docs/reference/commands.md</c> from the command table and Redis 7.0's command list.</summary>
internal static class CommandPage
{
    private const string Later = "Not implemented.";
    private const string Peers = "Not planned: nodes are peers and have their own replication protocol.";
    private const string NoModules = "Not planned: search, JSON and Bloom filters are built in.";
    private const string NoClusterMode = "Has no effect, and returns an error unless `kv.gateway.cluster-mode` is on.";

    private static readonly Dictionary<string, CommandSpec> Specs =
        StoreCommands.Table.WithSubcommands.ToDictionary(static c => c.Name, StringComparer.Ordinal);

    // The groups of Redis's documentation, the most used first.
    private static readonly (string Group, string Title, string WhyNot)[] Groups =
    [
        ("string", "Strings", Later),
        ("generic", "Keys", Later),
        ("hash", "Hashes", Later),
        ("list", "Lists", Later),
        ("set", "Sets", Later),
        ("sorted-set", "Sorted sets", Later),
        ("stream", "Streams", Later),
        ("bitmap", "Bitmaps", Later),
        ("hyperloglog", "HyperLogLog", Later),
        ("transactions", "Transactions", Later),
        ("scripting", "Scripts and functions", Later),
        ("pubsub", "Publish and subscribe", Later),
        ("connection", "Connections", Later),
        ("server", "Server", Later),
        ("cluster", "Cluster", Later),
        ("geo", "Geospatial indices", Later),
    ];

    // Missing commands whose reason is not that of their group.
    private static readonly Dictionary<string, string> WhyNot = new(StringComparer.Ordinal)
    {
        ["failover"] = Peers,
        ["migrate"] =
            "Not planned: `kv rebalance` moves slots. `kv backup` and `kv restore` move keys between clusters.",
        ["module|load"] = NoModules,
        ["module|loadex"] = NoModules,
        ["module|unload"] = NoModules,
        ["psync"] = Peers,
    };

    /// <summary>
    /// Commands that only refuse or do nothing, with a note where their table entry has no <c>Difference</c>.
    /// </summary>
    public static IReadOnlyDictionary<string, string> Stubs { get; } =
        new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["asking"] = NoClusterMode,
            ["lolwut"] = "",
            ["memory|malloc-stats"] = "",
            ["memory|purge"] = "",
            ["module"] = "",
            ["replicaof"] = "",
            ["script|debug"] = "Accepts only NO: there is no debugger.",
            ["slaveof"] = "",
        };

    public static ReferencePage Build()
    {
        var page = new ReferencePage("commands.md", "Commands", typeof(CommandPageTests));
        var names = RedisCommand.All.Select(static c => c.Name).Where(static name => !IsSubcommand(name)).ToList();
        Introduce(page, names);
        foreach (var (group, title, whyNot) in Groups)
        {
            page.Heading(title);
            var members = RedisCommand.All.Where(c => c.Group == group).Select(static c => c.Name).ToList();
            if (!members.Exists(Specs.ContainsKey))
            {
                page.Paragraph(whyNot);
                page.Paragraph(string.Join(' ', members.Where(static name => !IsSubcommand(name)).Select(Title)));
                continue;
            }
            page.Table("Command", "Supported", "Difference from Redis");
            foreach (var name in members.Where(NeedsRow))
            {
                var spec = Specs.GetValueOrDefault(name);
                var note = spec is null ? WhyNot.GetValueOrDefault(name, whyNot)
                    : spec.Difference.Length > 0 ? spec.Difference
                    : Stubs.GetValueOrDefault(name, "");
                page.Row(Title(name), Status(name), note);
            }
        }
        page.Heading("Not in Redis 7.0");
        page.Table("Command", "Description");
        foreach (var spec in StoreCommands.Table.WithSubcommands.Where(IsExtension))
            page.Row($"{Title(spec.Name)} {spec.Syntax}".TrimEnd(), spec.Summary);
        CompareWithNewer(page);
        return page;
    }

    private static void CompareWithNewer(ReferencePage page)
    {
        page.Heading("Differences from Redis 8.8 and Valkey 9.1");
        page.List(
            "A consumer with an empty name owns the entries that XNACK releases: it can read them, and deleting it "
            + "acknowledges them.",
            "COMMANDLOG's logs of large requests and replies are "
            + "[off by default](../operations/monitoring.md#command-timing).",
            "CLIENT CAPA causes no REDIRECT, because a node forwards commands.",
            "CLIENT LIST and KILL take Valkey's filters, such as NAME, IDLE and NOT-DB. Of a repeated filter, the last "
            + "counts.",
            "GEOSEARCH BYPOLYGON takes at most 4,096 vertices. Edges do not cross the date line.");
        page.Table("Absent", "Use instead");
        page.Row("XREADGROUP CLAIM", "XAUTOCLAIM, then XREADGROUP");
        page.Row("XADD IDMP and IDMPAUTO, XCFGSET, XIDMPRECORD", "a script with SET NX and XADD");
        page.Row("BITCOUNT with a start and no end", "-1 as the end");
        page.Row("CLUSTERSCAN", "SCAN");
        page.Row("HOTKEYS, CLUSTER SLOT-STATS", "`redis-cli --hotkeys`");
        page.Row("TRIMSLOTS, and CLUSTER's subcommands that migrate or flush slots", "`kv rebalance`");
        page.Row("CLIENT IMPORT-SOURCE", "`kv import`");
        page.Row("BGSAVE CANCEL, SHUTDOWN SAFE and FAILOVER", "");
        page.Row("Arrays and vector sets", "");
    }

    private static void Introduce(ReferencePage page, List<string> names)
    {
        int Count(string status) => names.Count(name => Status(name) == status);
        page.Paragraph(
            $"This page lists the {names.Count} commands of Redis 7.0.15, then the commands that KvStore adds. "
            + "A subcommand has its own row only if there is something to say about it.");
        page.Table("Supported", "Commands", "Meaning");
        page.Row("yes", $"{Count("yes")}", "Same arguments, replies and errors as in Redis, except as its row says.");
        page.Row("partly", $"{Count("partly")}", "Some of its subcommands are stubs or are missing.");
        page.Row("stub", $"{Count("stub")}", "Recognized, but it only refuses or does nothing.");
        page.Row("no", $"{Count("no")}", "An unknown command.");
        page.Paragraph(
            "Every command runs at every [consistency level](../guide/consistency.md), except that LOCK and UNLOCK "
            + "need one above `leader`.");
        page.List(
            "By default, commands are ordered by the elected leader, so they are atomic across a healthy cluster. At "
            + "`linearizable` they are atomic despite failures.",
            "With `CONSISTENCY one` a command runs on the node that receives it, and the result is replicated. If two "
            + "nodes change a key concurrently, the later version wins everywhere.",
            "EXPIRE and PERSIST write only the expiry, with "
            + "[a few exceptions](../internals/decisions.md#expiry-is-an-entry).");
    }

    private static string Status(string name) =>
        !Specs.ContainsKey(name) ? "no"
            : Stubs.ContainsKey(name) ? "stub"
            // Most subcommands of CLUSTER refuse. Its own row says so, in place of a row for each.
            : name == "cluster" || SubcommandsOf(name).Any(static sub => Status(sub) != "yes") ? "partly"
            : "yes";

    private static IEnumerable<string> SubcommandsOf(string name) =>
        RedisCommand.All.Select(static c => c.Name).Where(sub => sub.StartsWith(name + '|', StringComparison.Ordinal));

    private static bool NeedsRow(string name)
    {
        if (name.Split('|') is not [var container, _])
            return true;
        if (!Specs.TryGetValue(name, out var spec))
            return Specs.ContainsKey(container);
        // The subcommands of a stub are stubs too.
        return !Stubs.ContainsKey(container)
            && (spec.Difference.Length > 0 || Stubs.ContainsKey(name) || spec.MayWrite || spec.HasKeys);
    }

    private static bool IsExtension(CommandSpec spec) =>
        RedisCommand.All.All(c => c.Name != spec.Name)
        && spec.Subcommands.Count == 0
        && !spec.Name.EndsWith("|help", StringComparison.Ordinal);

    private static bool IsSubcommand(string name) => name.Contains('|', StringComparison.Ordinal);

    private static string Title(string name) => name.Replace('|', ' ').ToUpperInvariant();
}
