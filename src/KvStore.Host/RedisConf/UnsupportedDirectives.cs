namespace KvStore.Host.RedisConf;

/// <summary>Directives that cannot be honoured. One that protects data stops the start; the others warn.</summary>
internal static class UnsupportedDirectives
{
    private static readonly string[] DataModules = ["json", "search", "bloom", "timeseries"];

    public static void Check(Translation conf)
    {
        Refuse(conf.Take("replicaof", "slaveof"), static d => d.Words is not ["no", "one"],
            "every node accepts writes. Join a KvStore node with --seed, or copy a Redis with \"kv import --follow\"");
        Refuse(conf.Take("cluster-enabled"), static d => d.IsYes,
            "start a cluster with kv.gateway.cluster-mode = on, and copy the shards with \"kv import\"");
        Refuse(conf.Take("sentinel"), static _ => true,
            "nodes fail over by themselves, and answer Sentinel's clients with kv.gateway.sentinel-offset");
        Refuse(conf.Take("unixsocketgroup"), static d => d.Text != "",
            "remove it, and give the socket's folder that group and the setgid bit");
        foreach (var module in conf.TakeAll("loadmodule"))
        {
            // Any other module may be one that authenticates or audits.
            Refuse(module, static d => !IsDataModule(d), "remove it if you can do without the module");
            conf.Warn(module, "is ignored: JSON, search, the sketches and time series are built in");
        }

        Warn("daemonize", static d => d.IsYes, "is ignored: the node stays in the foreground");
        Warn("supervised", static d => d.Words is not ["no"], "is ignored: a systemd unit needs Type=exec");
        Warn("logfile", static d => d.Text != "", "is ignored: the log goes to standard output and standard error");
        Warn("enable-debug-command", static d => d.Words is not ["yes"], "is ignored: give users the rule -debug");
        Warn("acl-pubsub-default", static d => d.Words is ["allchannels"], "is ignored: give users the rule &*");

        void Warn(string name, Func<Directive, bool> matters, string predicate)
        {
            if (conf.Take(name) is { } directive && matters(directive))
                conf.Warn(directive, predicate);
        }
    }

    /// <summary>Checks those that count only if TLS is on.</summary>
    public static void CheckTls(Translation conf)
    {
        const string advice = "the system's TLS policy decides, on Linux in openssl.cnf. Set it there, and remove this";
        foreach (var name in (string[])["tls-protocols", "tls-ciphers", "tls-ciphersuites"])
            Refuse(conf.Take(name), static d => d.Words.Length > 0, advice);
        var isEncrypted = conf.Native.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false);
        Refuse(conf.Take("tls-replication"), d => d.IsYes && !isEncrypted,
            "set up TLS between nodes (docs/operations/security.md), or remove it for a single node");
    }

    private static bool IsDataModule(Directive module) => module.Values is [var path, ..]
        && DataModules.Any(name => Path.GetFileName(path).Contains(name, StringComparison.OrdinalIgnoreCase));

    private static void Refuse(Directive? directive, Func<Directive, bool> matters, string advice)
    {
        if (directive is not null && matters(directive))
            throw directive.Error($"is not supported: {advice}");
    }
}
