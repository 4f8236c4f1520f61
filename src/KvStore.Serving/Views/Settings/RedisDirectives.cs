using KvStore.Commands.Views.Settings;

namespace KvStore.Serving.Views.Settings;

/// <summary>
/// The directives of Redis and Valkey, and what KvStore does with each. A redis.conf and CONFIG SET both follow this
/// table. It leaves out those that are only a <see cref="Setting"/> of the same name, which both find there.
/// </summary>
public static partial class RedisDirectives
{
    private static readonly Dictionary<string, DirectiveRule> Rules =
        AllRows().ToDictionary(static rule => rule.Name, StringComparer.Ordinal);

    private static readonly HashSet<string> StartOnly = new(Words(StartOnlyNames), StringComparer.Ordinal);

    private static readonly string[] Families = Words(FamilyPrefixes);

    /// <summary>Modules add settings with each release, so all but the known harmless ones differ.</summary>
    private static readonly string[] ModulePrefixes = ["bf-", "bf.", "cf-", "json.", "search-", "search.", "ts-"];

    /// <summary>Parts of the names of those that only concern threads, garbage collection or the cluster bus.</summary>
    private static readonly string[] ModuleTuning = ["thread", "worker", "-gc", "libmr", "conn-per-shard", "password"];

    /// <summary>The rows.</summary>
    public static IReadOnlyCollection<DirectiveRule> All => Rules.Values;

    /// <summary>The settings whose values nothing may log or show.</summary>
    public static IReadOnlyList<string> SecretPaths { get; } =
    [
        .. All.Where(static rule => rule.IsSecret).Select(static rule => rule.Path).OfType<string>(),
        .. Words(OwnSecretPaths),
    ];

    /// <summary>The rule for a name in any case, or for its former name; null if there is none.</summary>
    public static DirectiveRule? Find(string name)
    {
        name = Canonical(name);
        if (Rules.GetValueOrDefault(name) is { } rule)
            return rule;
        if (StartOnly.Contains(name))
            return new(name, DirectiveEffect.Tunes);
        if (!HasPrefix(name, ModulePrefixes))
            return null;
        return Array.Exists(ModuleTuning, part => name.Contains(part, StringComparison.Ordinal))
            ? new(name, DirectiveEffect.Tunes)
            : Differs(name, [], "the built-in module keeps its own defaults and limits, so replies may differ");
    }

    /// <summary>The setting that a directive becomes.</summary>
    public static string PathOf(string name) =>
        Find(name)?.Path ?? throw new ArgumentException($"The directive {name} has no setting.", nameof(name));

    /// <summary>
    /// Whether a file may have the name. Any other may be a mistyped <c>requirepass</c>. Families are known by their
    /// prefixes, which covers newer releases.
    /// </summary>
    public static bool IsKnown(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Find(name) is not null || HasPrefix(name.ToLowerInvariant(), Families);
    }

    /// <summary>Whether a value may be logged. An unknown name may be that of a mistyped or a future secret.</summary>
    internal static bool MayShow(string name, SettingTable table)
    {
        var canonical = Canonical(name);
        if (Rules.GetValueOrDefault(canonical) is { } rule)
            return !rule.IsSecret;
        return StartOnly.Contains(canonical) || (table.Find(name) ?? table.Find(canonical)) is not null;
    }

    /// <summary>What CONFIG SET changes under a name; null if the name is unknown.</summary>
    /// <param name="name">The name.</param>
    /// <param name="table">The node's settings.</param>
    /// <param name="ignored">Gets the name if a value is accepted without effect.</param>
    internal static Setting? ForConfigSet(string name, SettingTable table, ICollection<string> ignored)
    {
        var own = table.Find(name) ?? table.Find(Canonical(name));
        if (own is { CanChange: true } || Find(name) is not { } rule)
            return own;
        return new(own?.Name ?? name.ToLowerInvariant(), () => own?.Value ?? "", value =>
        {
            if (own is not null && own.Change(value) is null)
                return null;
            if (StartOnly.Contains(rule.Name))
                return Setting.Immutable;
            if (rule.Effect == DirectiveEffect.Tunes)
                ignored.Add(rule.Name);
            return rule.RefusalOf(value, isReported: own is not null);
        });
    }

    // Redis still accepts its former word for a replica.
    private static string Canonical(string name) =>
        name.ToLowerInvariant().Replace("slave", "replica", StringComparison.Ordinal);

    private static bool HasPrefix(string name, string[] prefixes) =>
        name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
        && Array.Exists(prefixes, prefix => name.StartsWith(prefix, StringComparison.Ordinal));

    private static string[] Words(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);

    private static DirectiveRule Applies(string name, string? path = null) =>
        new(name, DirectiveEffect.Applies) { Path = path };

    private static DirectiveRule Differs(string name, string[] harmless, string instead) =>
        new(name, DirectiveEffect.Differs) { Harmless = harmless, Instead = instead };

    private static DirectiveRule OfProcess(string name, string harmless, string instead) =>
        new(name, DirectiveEffect.OfProcess) { Harmless = [harmless], Instead = instead };

    private static DirectiveRule Unsupported(string name, string[] harmless, string instead) =>
        new(name, DirectiveEffect.Unsupported) { Harmless = harmless, Instead = instead };
}
