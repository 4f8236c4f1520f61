using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>
/// Reports the directives that nothing has translated. One that changes data or replies in Redis gets a warning of its
/// own, unless it only repeats Redis's default. The others tune Redis's internals, its replicas or its cluster.
/// </summary>
internal static class IgnoredDirectives
{
    public static void Report(Translation conf)
    {
        List<string> harmless = [];
        foreach (var directive in conf.Remaining.GroupBy(static d => d.Name, StringComparer.Ordinal).Select(Last))
        {
            if (RedisDirectives.Find(directive.Name) is { Effect: DirectiveEffect.Differs } rule
                && !directive.IsHarmless(rule))
                conf.WarnOfDifference(directive, $"is ignored: {rule.Instead}");
            else
                harmless.Add(directive.Name);
        }
        if (harmless.Count > 0)
            conf.Warnings.Add($"these directives of Redis have no effect here: {string.Join(", ", harmless)}");

        static Directive Last(IEnumerable<Directive> ofOneName) => ofOneName.Last();
    }
}
