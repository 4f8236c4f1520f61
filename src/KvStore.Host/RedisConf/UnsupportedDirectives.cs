namespace KvStore.Host.RedisConf;

/// <summary>Directives that cannot be honoured. One that protects data stops the start; the others warn.</summary>
internal static class UnsupportedDirectives
{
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

        Warn("daemonize", static d => d.IsYes, "is ignored: the node stays in the foreground");
        Warn("supervised", static d => d.Words is not ["no"], "is ignored: a systemd unit needs Type=exec");
        Warn("logfile", static d => d.Text != "", "is ignored: the log goes to standard output and standard error");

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

    private static void Refuse(Directive? directive, Func<Directive, bool> matters, string advice)
    {
        if (directive is not null && matters(directive))
            throw directive.Error($"is not supported: {advice}");
    }
}
