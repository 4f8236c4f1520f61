using KvStore.Hocon;

namespace KvStore.Host.RedisConf;

/// <summary>Translates Redis's directives to settings, as docs/reference/redis-conf.md describes.</summary>
internal static class RedisConfiguration
{
    /// <summary>Translates the directives into settings.</summary>
    /// <exception cref="HoconException">A directive is invalid, or is a protection that would be lost.</exception>
    public static Translation Translate(DirectiveReader source, HoconObject native, bool hasRedisDefaults)
    {
        var conf = new Translation(source, native, hasRedisDefaults);
        if (source.Directives.Count == 0 && !hasRedisDefaults)
            return conf;
        UnsupportedDirectives.Check(conf);
        RenameDirectives.Translate(conf);
        NetworkDirectives.Translate(conf, UserDirectives.Translate(conf));
        StorageDirectives.Translate(conf);
        TuningDirectives.Translate(conf);
        ModuleDirectives.Translate(conf);
        IgnoredDirectives.Report(conf);
        return conf;
    }
}
