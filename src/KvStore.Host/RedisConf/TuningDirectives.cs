using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>Translates limits, logging, and the other directives that CONFIG SET knows.</summary>
internal static class TuningDirectives
{
    /// <summary>The classes of Redis 8 for overwritten keys, changed types, arrays and the fields of hashes.</summary>
    private const string MissingEventClasses = "ocaSTIV";

    private static readonly (string Name, Func<Directive, object> Value)[] Conversions =
    [
        ("maxmemory", static d => d.Bytes() == 0 ? 0 : Math.Max(d.Bytes(), 1 << 20)),
        ("maxmemory-policy", Policy),
        ("databases", static d => Databases(d)),
        ("maxclients", static d => Math.Min(d.Number(), 1_000_000)),
        ("timeout", static d => $"{d.Number()}s"),
        ("tcp-keepalive", static d => $"{Math.Min(d.Number(), 3600)}s"),
        ("notify-keyspace-events", EventClasses),
        ("min-replicas-to-write", static d => d.Number()),
        ("min-replicas-max-lag", static d => $"{d.Number()}s"),
        ("tracking-table-max-keys", static d => d.Number()),
        ("proto-max-bulk-len", static d => Math.Min(d.Bytes(), 512 << 20)),
        ("client-query-buffer-limit", static d => Math.Min(d.Bytes(), 1 << 30)),
        ("availability-zone", static d => d.Text),
        // Akka.NET's debug lines are far more than Redis's verbose ones.
        ("loglevel", static d => d.Choose(
            ("debug", "DEBUG"), ("verbose", "INFO"), ("notice", "INFO"), ("warning", "WARNING"), ("nothing", "OFF"))),
    ];

    public static void Translate(Translation conf)
    {
        foreach (var (name, value) in Conversions)
            conf.Map(name, value);
        if (conf.Take("maxmemory-policy") is { } policy
            && policy.Text.EndsWith("-lrm", StringComparison.OrdinalIgnoreCase))
            conf.WarnOfDifference(policy, "evicts the least recently used keys instead, so reads also keep a key");
        if (conf.Take("notify-keyspace-events") is { } events && EventClasses(events) != events.Text)
            conf.WarnOfDifference(events, $"ignores the classes '{MissingEventClasses}', which are never published");
        if (conf.Take("databases") is { } databases && Databases(databases) != databases.Number())
            conf.Warn(databases, $"gives {Databases(databases)} databases, because there are from 16 to 1,024");
        foreach (var limits in conf.TakeAll("client-output-buffer-limit"))
            TranslateOutputLimits(conf, limits);
        var accepted = new List<Directive>();
        foreach (var directive in conf.Remaining.Where(static d => StartSettings.Has(d.Name)).ToList())
        {
            if (conf.Take(directive.Name) != directive)
                continue;
            // Redis allows wider ranges, and none of these is worth a failed start.
            if (StartSettings.Check(directive.Name, directive.Text) is { } why)
                conf.WarnOfDifference(directive, $"is ignored: {why}");
            else
                accepted.Add(directive);
        }
        var lines = accepted.Select(static d => $"{d.Name} {d.Text}");
        if (accepted.Count > 0)
            conf.Set("kv.config-set", conf.Native.GetStringList("kv.config-set", []).Concat(lines), accepted[^1]);
    }

    /// <summary>Turns CONFIG REWRITE's <c>path = value</c> into a directive; null if Redis has none for it.</summary>
    public static string? ToDirective(string line)
    {
        var parts = line.Split(" = ", 2);
        var rule = RedisDirectives.All.FirstOrDefault(rule => rule.Path == parts[0]);
        if ((rule?.Name ?? ModuleDirectives.NameOf(parts[0])) is not { } name)
            return null;
        var isSeconds = name is "timeout" or "tcp-keepalive" or "min-replicas-max-lag";
        return $"{name} {(isSeconds ? parts[1].TrimEnd('s') : parts[1])}";
    }

    private static long Databases(Directive databases) =>
        Math.Clamp(databases.Number(), StorageKey.FirstDatabases, StorageKey.MaxDatabases);

    private static string Policy(Directive policy) =>
        policy.Text.ToLowerInvariant().Replace("-lrm", "-lru", StringComparison.Ordinal);

    private static string EventClasses(Directive events) =>
        string.Concat(events.Text.Where(static c => !MissingEventClasses.Contains(c, StringComparison.Ordinal)));

    private static void TranslateOutputLimits(Translation conf, Directive limits)
    {
        long Limit(string word) => limits.Bytes(word) is > 0 and var bytes
            ? Math.Clamp(bytes, 1 << 16, int.MaxValue)
            : int.MaxValue;
        foreach (var group in limits.Words.Chunk(4))
        {
            if (group is not [var kind, var hard, var soft, var seconds])
                throw limits.Error("takes a class, two sizes and a number of seconds");
            if (kind == "normal" && (hard, soft) is not ("0", "0"))
                conf.WarnOfDifference(limits, "is ignored for normal clients; see kv.limits.reply and buffers");
            if (kind != "pubsub")
                continue;
            conf.Set("kv.limits.subscriber", Limit(hard), limits);
            conf.Set("kv.limits.subscriber-soft", Limit(soft), limits);
            conf.Set("kv.limits.subscriber-soft-time", $"{Math.Clamp(limits.Bytes(seconds), 1, 3600)}s", limits);
        }
    }
}
