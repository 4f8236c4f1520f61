using KvStore.Hocon;

namespace KvStore.Host.RedisConf;

/// <summary>Translates the variables of other images, and the files that those read by themselves.</summary>
/// <param name="variables">The container's environment.</param>
/// <param name="root">The root of the container's file system.</param>
internal sealed class ImageDirectives(ImageVariables variables, string root = "/")
{
    private const string RedisPort = "6379";

    // A whole configuration comes before the overrides.
    private static readonly string[] MountedFiles =
    [
        "redis-stack.conf",
        "opt/bitnami/redis/etc/redis.conf",
        "opt/bitnami/redis/mounted-etc/redis.conf",
        "opt/bitnami/redis/mounted-etc/overrides.conf",
        "opt/bitnami/valkey/etc/valkey.conf",
        "opt/bitnami/valkey/mounted-etc/valkey.conf",
        "opt/bitnami/valkey/mounted-etc/overrides.conf",
    ];

    private static readonly string[] RestrictingSuffixes =
    [
        "ACLFILE", "ALLOW_REMOTE_CONNECTIONS", "ARGS", "DISABLE_COMMANDS", "EXTRA_FLAGS", "OVERRIDES_FILE", "PASSWORD",
        "TLS_ENABLED",
    ];

    /// <summary>The variables that are set and could restrict access. This reads none of their files.</summary>
    public List<string> NamesOfRestrictions =>
    [
        .. from suffix in RestrictingSuffixes
           from name in (string[])[$"REDIS_{suffix}", $"VALKEY_{suffix}"]
           where variables.Has(name) || variables.Has($"{name}_FILE")
           select name,
    ];

    /// <summary>Bitnami's consent to a server without a password; null if it is not set.</summary>
    public bool? AllowsEmptyPassword => variables.Find("ALLOW_EMPTY_PASSWORD")?.IsYes;

    /// <summary>Whether the container was set up for one of those images.</summary>
    public bool IsUsed => AllowsEmptyPassword is true
        || Restrictions().Concat(Files(hasOwnFile: false)).Concat(WithFlags([])).Any();

    /// <summary>Adds the directives and the command's flags, in the order in which those images apply them.</summary>
    /// <param name="reader">It has read the command's file, if there is one.</param>
    /// <param name="command">The container's command.</param>
    /// <exception cref="HoconException">A variable is invalid, or its restriction would be lost.</exception>
    public void AddTo(DirectiveReader reader, ImageCommand command)
    {
        // A node with KvStore's own configuration keeps its port and its storage.
        var settings = command.ReplacesServer ? Settings(command).Concat(Restrictions()) : Restrictions();
        foreach (var directive in settings.Concat(Files(command.HasFile)).Concat(WithFlags(command.Flags)))
        {
            // A shell command may pass a variable on, and these two may not repeat.
            if (directive.Name is not ("user" or "rename-command") || !reader.Directives.Any(directive.IsLike))
                reader.Add(directive);
        }
        foreach (var restriction in reader.Directives.Where(static d => d.IsImageRestriction))
        {
            var last = reader.Directives.Last(d => d.Name == restriction.Name);
            var accumulates = restriction.Name is "user" or "rename-command";
            var keepsLogin = last is { Name: "requirepass", Text: not "" };
            if (!accumulates && !keepsLogin && !last.IsLike(restriction))
                throw restriction.Error($"would be overridden by {last.Position.Source}; remove one of them");
        }
    }

    private IEnumerable<Directive> Settings(ImageCommand command)
    {
        var folder = variables.FindEither("DATA_DIR");
        if (folder is not null)
            yield return folder.As("dir");
        if (!command.NamesServer && Directory.Exists(Path.Combine(root, "bitnami")))
        {
            throw new HoconException(
                new("/bitnami", 1, 1), "a node stores its data in /data; mount Redis's data folder there instead");
        }
        if (variables.FindEither("PORT_NUMBER") is { } port)
            yield return port.As("port");
        // Only Bitnami's image has an AOF by default, and the variables do not tell which image this replaces.
        var data = Path.Combine(command.Volume, folder?.Value ?? "");
        if (variables.FindEither("AOF_ENABLED") is { } log)
            yield return log.Means("appendonly", log.IsYes ? "yes" : "no");
        else if (!command.NamesServer && variables.Find("REDIS_ARGS") is null && HasLog(data))
            yield return new ImageVariable("REDIS_AOF_ENABLED", "yes").As("appendonly");
        if (variables.FindEither("RDB_POLICY") is { } points)
            yield return points.Means("save", points.Value.Replace('#', ' '));
        else if (variables.FindEither("RDB_POLICY_DISABLED") is { IsYes: true } noPoints)
            yield return noPoints.Means("save", "");
    }

    private static bool HasLog(string folder) =>
        Path.Exists(Path.Combine(folder, "appendonlydir")) || Path.Exists(Path.Combine(folder, "appendonly.aof"));

    private IEnumerable<Directive> Restrictions()
    {
        if (variables.FindEither("PASSWORD") is { } password)
            yield return password.As("requirepass");
        if (variables.FindEither("ACLFILE") is { } users)
            yield return users.As("aclfile");
        if (variables.FindEither("ALLOW_REMOTE_CONNECTIONS") is { IsYes: false } local)
            yield return local.Means("bind", "127.0.0.1", "-::1");
        if (variables.FindEither("REPLICATION_MODE") is { Value: not ("master" or "primary") } replica)
            yield return replica.Means("replicaof");
        if (variables.FindEither("DISABLE_COMMANDS") is { } disabled)
        {
            foreach (var name in (disabled with { Value = disabled.Value.Replace(',', ' ') }).Words)
                yield return disabled.Means("rename-command", name, "");
        }
        if (variables.FindEither("TLS_ENABLED") is not { IsYes: true } tls)
            yield break;
        foreach (var directive in Tls(tls))
            yield return directive;
    }

    private IEnumerable<Directive> Tls(ImageVariable enabled)
    {
        var port = (variables.FindEither("TLS_PORT_NUMBER") ?? variables.FindEither("TLS_PORT"))?.Value ?? RedisPort;
        yield return enabled.Means("tls-port", port);
        if (port == (variables.FindEither("PORT_NUMBER")?.Value ?? RedisPort))
            yield return enabled.Means("port", "0");
        (string Suffix, string Name)[] options =
        [
            ("TLS_CERT_FILE", "tls-cert-file"), ("TLS_KEY_FILE", "tls-key-file"),
            ("TLS_KEY_FILE_PASS", "tls-key-file-pass"), ("TLS_CA_FILE", "tls-ca-cert-file"),
            ("TLS_CA_DIR", "tls-ca-cert-dir"), ("TLS_DH_PARAMS_FILE", "tls-dh-params-file"),
            ("TLS_AUTH_CLIENTS", "tls-auth-clients"),
        ];
        foreach (var (suffix, name) in options)
        {
            if (variables.FindEither(suffix) is { } option)
                yield return option.As(name);
        }
    }

    // A command that names a file may name one of the mounted ones.
    private IEnumerable<Directive> Files(bool hasOwnFile)
    {
        var paths = hasOwnFile ? [] : MountedFiles.Select(file => Path.Combine(root, file)).Where(Path.Exists);
        foreach (var path in paths)
            yield return new("include", [path], new(path, 1, 1));
        if (variables.FindEither("OVERRIDES_FILE") is { } overrides)
            yield return overrides.As("include");
    }

    private IEnumerable<Directive> WithFlags(IEnumerable<Directive> ofCommand) =>
    [
        .. Modules(), .. Flags("REDIS_EXTRA_FLAGS"), .. ofCommand, .. Flags("REDIS_ARGS"),
        .. Flags("VALKEY_EXTRA_FLAGS"),
    ];

    // Redis Stack's image passes these to its modules.
    private IEnumerable<Directive> Modules() =>
        from module in (string[])["REDISTIMESERIES", "REDISBLOOM", "REDISEARCH"]
        let variable = variables.Find($"{module}_ARGS")
        where variable is not null
        select variable.Means("loadmodule", [module, .. variable.Words]);

    private IEnumerable<Directive> Flags(string name)
    {
        if (variables.Find(name) is not { } variable)
            return [];
        // "check" takes no server's name or file, so every other word is left over.
        var (others, flags) = RedisFlags.Extract(["check", .. variable.Words]);
        return others is [_]
            ? flags.Select(flag => variable.Means(flag.Name, [.. flag.Values]))
            : throw variable.Error("has a word that is not a flag of Redis, such as --requirepass, or its value");
    }
}

/// <summary>The command of a container.</summary>
/// <param name="Flags">Its flags of Redis.</param>
/// <param name="Volume">The data folder.</param>
internal sealed record ImageCommand(IReadOnlyList<Directive> Flags, string Volume)
{
    /// <summary>Whether it names a configuration file.</summary>
    public bool HasFile { get; init; }

    /// <summary>Whether it is a command line of Redis's server.</summary>
    public bool NamesServer { get; init; }

    /// <summary>Whether the node takes the place of that server, by this command or by the variables.</summary>
    public bool ReplacesServer { get; init; }
}
