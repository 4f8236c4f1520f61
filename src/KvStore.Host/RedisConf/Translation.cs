using KvStore.Hocon;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.RedisConf;

/// <summary>Directives, and the settings and warnings that they have become so far.</summary>
/// <param name="source">The directives.</param>
/// <param name="native">The settings that the user has given in KvStore's own ways.</param>
/// <param name="hasRedisDefaults">False if flags only amend a HOCON file.</param>
internal sealed class Translation(DirectiveReader source, HoconObject native, bool hasRedisDefaults)
{
    /// <summary>The source of a setting that follows from the absence of a directive.</summary>
    public const string RedisDefault = "Redis's default";

    private readonly HashSet<string> _taken = new(StringComparer.Ordinal);
    private readonly List<(string Path, Directive Cause)> _restrictions = [];

    public HoconObject Native => native;

    public bool HasRedisDefaults => hasRedisDefaults;

    public bool HasPeerTls => native.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false);

    /// <inheritdoc cref="DirectiveReader.IsOpenImage"/>
    public bool IsOpenImage => source.IsOpenImage;

    /// <summary>The settings from flags, which override the environment.</summary>
    public HoconObject OfFlags { get; private set; } = HoconObject.Empty;

    /// <summary>The settings from files and from Redis's defaults.</summary>
    public HoconObject OfFile { get; private set; } = HoconObject.Empty;

    public List<string> Warnings { get; } = [];

    /// <summary>The warnings about other data or replies than Redis would give, which the doctor repeats.</summary>
    public List<string> Differences { get; } = [];

    /// <summary>True if there is an AOF that a new node would replay.</summary>
    public bool ImportsAof { get; set; }

    /// <summary>The directives that nothing has taken.</summary>
    public IEnumerable<Directive> Remaining => source.Directives.Where(d => !_taken.Contains(d.Name));

    public IReadOnlyList<Directive> TakeAll(params string[] names)
    {
        _taken.UnionWith(names);
        return [.. source.Directives.Where(d => names.Contains(d.Name, StringComparer.Ordinal))];
    }

    /// <summary>The last directive with one of these names, which is the one that counts.</summary>
    public Directive? Take(params string[] names) => TakeAll(names) is [.., var last] ? last : null;

    /// <summary>As <see cref="Take"/>, also under Redis's former word for a replica.</summary>
    public Directive? TakeWithAlias(string name) =>
        Take(name, name.Replace("replica", "slave", StringComparison.Ordinal));

    /// <summary>Translates one directive to its setting, if it is present.</summary>
    public void Map(string name, Func<Directive, object> value)
    {
        if (TakeWithAlias(name) is { } directive)
            Set(RedisDirectives.PathOf(name), value(directive), directive);
    }

    /// <summary>Adds a setting. Without a cause it is one of Redis's defaults.</summary>
    public void Set(string path, object value, Directive? cause)
    {
        var setting = HoconOverrides.FromValue(path, value, cause?.Position ?? new(RedisDefault, 1, 1));
        // Another port restricts nothing less.
        if (cause is { IsImageRestriction: true } && !path.EndsWith(".port", StringComparison.Ordinal))
            _restrictions.Add((path, cause));
        if (cause is { IsFlag: true })
            OfFlags = setting.WithFallback(OfFlags);
        else if (cause is not null || hasRedisDefaults)
            OfFile = setting.WithFallback(OfFile);
    }

    /// <summary>Refuses KvStore's own flags if they would override a variable's restriction.</summary>
    public void CheckRestrictions(HoconObject ownFlags)
    {
        foreach (var (path, cause) in _restrictions)
        {
            if (ownFlags.Find(path) is { } other && !other.Equals(OfFlags.Find(path)))
                throw cause.Error($"would be overridden by {path}; remove one of them");
        }
    }

    public void Warn(Directive cause, string predicate) => Warnings.Add(cause.Error(predicate).Message);

    public void WarnOfDifference(Directive cause, string predicate)
    {
        Warn(cause, predicate);
        Differences.Add(Warnings[^1]);
    }

    /// <summary>Resolves a path as Redis does. An empty one stays empty.</summary>
    public string FullPath(string path) => path.Length == 0 ? "" : Path.GetFullPath(path, source.Folder);

    public string PathOf(Directive directive) => FullPath(directive.Text);
}
