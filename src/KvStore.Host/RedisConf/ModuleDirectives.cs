using KvStore.Commands.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>Translates <c>loadmodule</c>, and the defaults of time series and filters.</summary>
internal static class ModuleDirectives
{
    private const string LayoutPath = "kv.bloom.layout";

    /// <summary>The names that Valkey's module has for the same settings.</summary>
    private static readonly Dictionary<string, string> ValkeyNames = new(StringComparer.Ordinal)
    {
        ["bf-error-rate"] = "bf.bloom-fp-rate",
        ["bf-initial-size"] = "bf.bloom-capacity",
        ["bf-expansion-factor"] = "bf.bloom-expansion",
    };

    /// <summary>Call it after <see cref="StorageDirectives"/>, which finds the AOF.</summary>
    public static void Translate(Translation conf)
    {
        // Only filters in this layout can go back to Redis.
        conf.Set(LayoutPath, "redis", cause: null);
        var arguments = conf.TakeAll("loadmodule").SelectMany(module => ReadModule(conf, module)).ToList();
        foreach (var (name, path) in ModuleDefaults.Paths)
        {
            // As in Redis, a directive overrides an argument wherever the two stand.
            var given = conf.Take(name, ValkeyNames.GetValueOrDefault(name, name))
                ?? arguments.FindLast(argument => argument.Name == name);
            if (given is not null)
                Translate(conf, given, new ModuleDefaults()[name], path);
        }
    }

    /// <summary>Redis's directive for a path; null if there is none.</summary>
    public static string? NameOf(string path) =>
        path == LayoutPath ? null : ModuleDefaults.Paths.FirstOrDefault(row => row.Path == path).Name;

    private static void Translate(Translation conf, Directive given, Setting setting, string path)
    {
        if ((given.Values is [var text] ? setting.Change(text) : "it takes one value") is not { } why)
            conf.Set(path, setting.Value, given);
        else if (conf.ImportsAof)
            throw given.Error($"is invalid, and the AOF cannot be replayed without it: {why}");
        else
            conf.WarnOfDifference(given, $"is ignored, so new keys get the default: {why}");
    }

    private static IEnumerable<Directive> ReadModule(Translation conf, Directive module)
    {
        var file = module.Values is [var path, ..] ? Path.GetFileName(path) : "";
        if (Is("timeseries") || Is("bloom"))
        {
            // The other arguments of these two concern threads and the cluster bus.
            return ModuleArguments.Read([.. module.Values.Skip(1)]).Select(argument =>
                new Directive(argument.Name, [argument.Value], module.Position) { IsFlag = module.IsFlag });
        }
        // Any other module may be one that authenticates or audits.
        if (!Is("json") && !Is("search"))
            throw module.Error("is not supported: remove it if you can do without the module");
        if (module.Values.Count > 1)
            conf.WarnOfDifference(module, "has arguments that are ignored, so queries get KvStore's own limits");
        return [];

        bool Is(string name) => file.Contains(name, StringComparison.OrdinalIgnoreCase);
    }
}
