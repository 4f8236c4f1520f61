using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>Directives that cannot be honoured. One that protects data stops the start; the others warn.</summary>
internal static class UnsupportedDirectives
{
    public static void Check(Translation conf)
    {
        foreach (var rule in Rules(DirectiveEffect.Unsupported).Where(static rule => !IsOfTls(rule)))
            Refuse(conf, rule);
        foreach (var rule in Rules(DirectiveEffect.OfProcess))
        {
            if (conf.Take(rule.Name) is { } directive && !directive.IsHarmless(rule))
                conf.Warn(directive, $"is ignored: {rule.Instead}");
        }
    }

    /// <summary>Checks those that count only if TLS is on.</summary>
    public static void CheckTls(Translation conf)
    {
        foreach (var rule in Rules(DirectiveEffect.Unsupported).Where(IsOfTls))
        {
            if (rule.Name == "tls-replication" && conf.HasPeerTls)
                conf.Take(rule.Name);
            else
                Refuse(conf, rule);
        }
    }

    private static IEnumerable<DirectiveRule> Rules(DirectiveEffect effect) =>
        RedisDirectives.All.Where(rule => rule.Effect == effect);

    private static bool IsOfTls(DirectiveRule rule) => rule.Name.StartsWith("tls-", StringComparison.Ordinal);

    private static void Refuse(Translation conf, DirectiveRule rule)
    {
        if (conf.TakeWithAlias(rule.Name) is { } directive && !directive.IsHarmless(rule))
            throw directive.Error($"is not supported: {rule.Instead}");
    }
}
