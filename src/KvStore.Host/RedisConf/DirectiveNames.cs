namespace KvStore.Host.RedisConf;

/// <summary>
/// The directives of Redis and Valkey. Any other name stops the start, because it may be a mistyped
/// <c>requirepass</c>. Families are known by their prefixes, which covers newer releases.
/// </summary>
internal static class DirectiveNames
{
    private static readonly HashSet<string> Names = new(Words("""
        acl-pubsub-default aclfile acllog-max-len activedefrag activerehashing always-show-logo appenddirname
        appendfilename appendfsync appendonly availability-zone bind bind-source-addr busy-reply-threshold daemonize
        databases dbfilename debug-context dir disable-thp dual-channel-replication-enabled dynamic-hz
        events-per-io-thread extended-redis-compatibility gopher-enabled hide-user-data-from-log hz ignore-warnings
        import-mode include io-threads jemalloc-bg-thread loadmodule locale-collate logfile loglevel lookahead
        masterauth masteruser maxclients maxmemory maxmemory-clients maxmemory-eviction-tenacity maxmemory-policy
        maxmemory-samples min-replicas-max-lag min-replicas-to-write min-slaves-max-lag min-slaves-to-write mptcp
        no-appendfsync-on-rewrite notify-keyspace-events oom-score-adj oom-score-adj-values pidfile port primaryauth
        primaryuser proc-title-template propagation-error-behavior protected-mode proto-max-bulk-len rdbchecksum
        rdbcompression rename-command replicaof req-res-logfile requirepass sanitize-dump-payload save sentinel
        set-proc-title slaveof socket-mark-id stop-writes-on-bgsave-error supervised tcp-backlog tcp-keepalive timeout
        tls-auth-clients tls-auth-clients-user tls-ca-cert-dir tls-ca-cert-file tls-cert-file tls-ciphers
        tls-ciphersuites tls-cluster tls-dh-params-file tls-key-file tls-key-file-pass tls-port
        tls-prefer-server-ciphers tls-protocols tls-replication tracking-table-max-keys unixsocket unixsocketgroup
        unixsocketperm use-exit-on-panic user watchdog-period
        """), StringComparer.Ordinal);

    private static readonly string[] Prefixes = Words("""
        active- aof- aof_ array- auto-aof- bf- bf. bgsave- bgsave_ bio- bio_ cf- client- cluster- commandlog- crash-
        enable- hash- hll- io-threads- json. key- latency- lazyexpire- lazyfree- lfu- list- loading- log- lua- max-new-
        min-io-threads- min-string-size- prefetch- rdb- rdma- repl- replica- search- search. server- server_ set-max-
        shutdown- slave- slot-migration- slowlog- stream- syslog- tls-auto-reload- tls-client- tls-session- ts- vset-
        zset-
        """);

    public static bool IsKnown(string name)
    {
        name = name.ToLowerInvariant();
        return Names.Contains(name)
            || (name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.')
                && Prefixes.Any(prefix => name.StartsWith(prefix, StringComparison.Ordinal)));
    }

    private static string[] Words(string text) => text.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
}
