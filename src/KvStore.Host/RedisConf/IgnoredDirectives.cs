namespace KvStore.Host.RedisConf;

/// <summary>
/// Reports the directives that nothing has translated. One that changes data or replies in Redis gets a warning of its
/// own, unless it only repeats Redis's default. The others tune Redis's internals, its replicas or its cluster.
/// </summary>
internal static class IgnoredDirectives
{
    private const string Lfu = "OBJECT FREQ and the LFU policies count as with Redis's default";
    private const string Producers = "XADD has no idempotent producers";
    private const string SlowLog = "SLOWLOG shortens commands as with Redis's default";
    private const string Signal = "a signal stops the node as SHUTDOWN without options does";
    private const string Lua = "scripts have no getfenv, setfenv and newproxy";
    private const string Announce = "clients are told kv.gateway.advertised-host and advertised-port";

    /// <summary>Each directive, its values that make no difference, and what happens instead.</summary>
    private static readonly (string Name, string[] Harmless, string Instead)[] Differences =
    [
        ("acl-pubsub-default", ["resetchannels"], "a user has no channels without a rule; give users the rule &*"),
        ("aof-load-corrupt-tail-max-size", ["0"], "an AOF with a corrupt end stops the start; run redis-check-aof"),
        ("enable-debug-command", ["yes"], "only each user's rules restrict DEBUG; give users the rule -debug"),
        ("enable-module-command", ["no"], "MODULE LOAD is refused"),
        ("enable-protected-configs", ["no"], "CONFIG SET cannot change dir or dbfilename"),
        ("hide-user-data-from-log", ["no"], "the log may name keys and users"),
        ("import-mode", ["no"], "keys expire and are evicted as usual"),
        ("key-memory-histograms", ["no"], "INFO has no histograms of the keys' sizes"),
        ("latency-tracking-info-percentiles", ["50 99 99.9", ""], "INFO has only those of Redis's default"),
        ("lfu-decay-time", ["1"], Lfu),
        ("lfu-log-factor", ["10"], Lfu),
        ("locale-collate", ["", "c", "posix"], "SORT ALPHA and scripts compare strings by their bytes"),
        ("lua-enable-deprecated-api", ["no"], Lua),
        ("lua-enable-insecure-api", ["no"], Lua),
        ("maxmemory-clients", ["0"], "kv.limits.buffers bounds the memory of clients"),
        ("replica-announce-ip", [""], Announce),
        ("replica-announce-port", ["0"], Announce),
        ("shutdown-on-sigint", ["default"], Signal),
        ("shutdown-on-sigterm", ["default"], Signal),
        ("slowlog-entry-max-argc", ["32"], SlowLog),
        ("slowlog-entry-max-string-len", ["128"], SlowLog),
        ("stream-idmp-duration", ["100"], Producers),
        ("stream-idmp-maxsize", ["100"], Producers),
    ];

    /// <summary>Modules add settings with each release, so all but the known harmless ones get a warning.</summary>
    private static readonly string[] ModulePrefixes = ["bf-", "bf.", "cf-", "json.", "search-", "search.", "ts-"];

    /// <summary>Parts of the names of those that only concern threads, garbage collection or the cluster bus.</summary>
    private static readonly string[] ModuleTuning = ["thread", "worker", "-gc", "libmr", "conn-per-shard", "password"];

    public static void Report(Translation conf)
    {
        List<string> harmless = [];
        foreach (var directive in conf.Remaining.GroupBy(static d => d.Name, StringComparer.Ordinal).Select(Last))
        {
            if (DifferenceOf(directive) is { } instead)
                conf.WarnOfDifference(directive, $"is ignored: {instead}");
            else
                harmless.Add(directive.Name);
        }
        if (harmless.Count > 0)
            conf.Warnings.Add($"these directives of Redis have no effect here: {string.Join(", ", harmless)}");

        static Directive Last(IEnumerable<Directive> ofOneName) => ofOneName.Last();
    }

    private static string? DifferenceOf(Directive directive)
    {
        var name = directive.Name.Replace("slave-", "replica-", StringComparison.Ordinal);
        var value = string.Join(' ', directive.Words);
        if (Array.Find(Differences, row => row.Name == name) is { Name: not null } row)
            return row.Harmless.Contains(value, StringComparer.Ordinal) ? null : row.Instead;
        var isOfModule = ModulePrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
        return isOfModule && !ModuleTuning.Any(part => name.Contains(part, StringComparison.Ordinal))
            ? "the built-in module keeps its own defaults and limits, so replies may differ"
            : null;
    }
}
