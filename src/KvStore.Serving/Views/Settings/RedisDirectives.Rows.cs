namespace KvStore.Serving.Views.Settings;

/// <content>The rows.</content>
public static partial class RedisDirectives
{
    private const string Tls = "kv.gateway.tls";
    private const string PeerClient = "akka.remote.dot-netty.tcp.ssl.client-certificate";

    private const string Lfu = "OBJECT FREQ and the LFU policies count as with Redis's default";
    private const string Producers = "XADD has no idempotent producers";
    private const string SlowLog = "SLOWLOG shortens commands as with Redis's default";
    private const string Signal = "a signal stops the node as SHUTDOWN without options does";
    private const string Lua = "scripts have no getfenv, setfenv and newproxy";
    private const string Announce = "clients are told kv.gateway.advertised-host and advertised-port";
    private const string Leader = "any voter may lead; kv cluster leader chooses one";
    private const string TlsPolicy =
        "the system's TLS policy decides, on Linux in openssl.cnf. Set it there, and remove this";

    private const string TuningNames = """
        active-defrag-cycle-max active-defrag-cycle-min active-defrag-cycle-us active-defrag-ignore-bytes
        active-defrag-max-scan-fields active-defrag-threshold-lower active-defrag-threshold-upper active-expire-effort
        activedefrag activerehashing aof-load-truncated aof-rewrite-incremental-fsync aof-timestamp-enabled
        aof-use-rdb-preamble array-slice-size array-sparse-kmax array-sparse-kmin auto-aof-rewrite-min-size
        auto-aof-rewrite-percentage cluster-allow-pubsubshard-when-down cluster-allow-reads-when-down
        cluster-allow-replica-migration cluster-announce-bus-port cluster-announce-human-nodename
        cluster-compatibility-sample-ratio cluster-link-sendbuf-limit cluster-migration-barrier cluster-node-timeout
        cluster-preferred-endpoint-type cluster-replica-validity-factor cluster-require-full-coverage
        cluster-slot-migration-handoff-max-lag-bytes cluster-slot-migration-write-pause-timeout
        cluster-slot-stats-enabled crash-log-enabled crash-memcheck-enabled debug-context
        dual-channel-replication-enabled dynamic-hz events-per-io-thread extended-redis-compatibility gopher-enabled hz
        ignore-warnings jemalloc-bg-thread latency-tracking lazyfree-lazy-eviction lazyfree-lazy-expire
        lazyfree-lazy-server-del lazyfree-lazy-user-del lazyfree-lazy-user-flush lookahead
        max-new-connections-per-cycle max-new-tls-connections-per-cycle maxmemory-eviction-tenacity maxmemory-samples
        no-appendfsync-on-rewrite oom-score-adj oom-score-adj-values proc-title-template
        propagation-error-behavior rdb-del-sync-files rdb-save-incremental-fsync rdbcompression repl-backlog-size
        repl-backlog-ttl repl-disable-tcp-nodelay repl-diskless-load repl-diskless-sync repl-diskless-sync-delay
        repl-diskless-sync-max-replicas repl-ping-replica-period repl-timeout replica-full-sync-buffer-limit
        replica-ignore-disk-write-errors replica-ignore-maxmemory replica-lazy-flush sanitize-dump-payload
        shutdown-timeout stop-writes-on-bgsave-error tls-dh-params-file tls-prefer-server-ciphers tls-session-cache-size
        tls-session-cache-timeout tls-session-caching use-exit-on-panic vset-force-single-threaded-execution
        watchdog-period
        """;

    // Redis's CONFIG SET refuses these too. Those that have no row only tune it.
    private const string StartOnlyNames = """
        aclfile always-show-logo aof-rewrite-cpulist aof_rewrite_cpulist appenddirname appendfilename bgsave-cpulist
        bgsave_cpulist bio-cpulist bio_cpulist cluster-config-file cluster-enabled cluster-port daemonize databases
        dbfilename dir disable-thp enable-debug-command enable-module-command enable-protected-configs io-threads
        io-threads-do-reads logfile mptcp pidfile rdbchecksum replicaof req-res-logfile server-cpulist server_cpulist
        set-proc-title socket-mark-id supervised syslog-enabled syslog-facility syslog-ident tcp-backlog unixsocket
        unixsocketgroup unixsocketperm
        """;

    private const string FamilyPrefixes = """
        active- aof- aof_ array- auto-aof- bf- bf. bgsave- bgsave_ bio- bio_ cf- client- cluster- commandlog- crash-
        enable- hash- hll- io-threads- json. key- latency- lazyexpire- lazyfree- lfu- list- loading- log- lua- max-new-
        min-io-threads- min-string-size- prefetch- rdb- rdma- repl- replica- search- search. server- server_ set-max-
        shutdown- slave- slot-migration- slowlog- stream- syslog- tls-auto-reload- tls-client- tls-session- ts- vset-
        zset-
        """;

    // Secret settings that no directive stands for.
    private const string OwnSecretPaths = """
        kv.cluster.secret kv.cluster.accepted-secret akka.remote.dot-netty.tcp.ssl.certificate.password
        """;

    private static IEnumerable<DirectiveRule> AllRows() =>
    [
        .. SecretRows().Select(static rule => rule with { IsSecret = true }),
        .. HonouredRows(), .. DifferingRows(), .. UnsupportedRows(),
        .. Words(TuningNames).Select(static name => new DirectiveRule(name, DirectiveEffect.Tunes)),
    ];

    // A command's new name works like a password.
    private static DirectiveRule[] SecretRows() =>
    [
        Applies("rename-command", "kv.gateway.renamed-commands"),
        Applies("requirepass", "kv.clients.password"),
        Applies("tls-client-key-file-pass", $"{PeerClient}.password"),
        Applies("tls-key-file-pass", $"{Tls}.password"),
        Applies("user", "kv.clients.users"),
        new("masterauth", DirectiveEffect.Tunes),
        new("masteruser", DirectiveEffect.Tunes),
        new("primaryauth", DirectiveEffect.Tunes),
        new("primaryuser", DirectiveEffect.Tunes),
    ];

    private static DirectiveRule[] HonouredRows() =>
    [
        Applies("aclfile", "kv.clients.acl-file"),
        Applies("acllog-max-len"),
        Applies("appenddirname"),
        Applies("appendfilename"),
        Applies("appendfsync", "kv.log.fsync"),
        Applies("appendonly", "kv.durability"),
        Applies("availability-zone", "kv.zone"),
        Applies("bind", "kv.gateway.host"),
        Applies("busy-reply-threshold"),
        Applies("client-output-buffer-limit"),
        Applies("client-query-buffer-limit", "kv.limits.request"),
        Applies("databases", "kv.databases"),
        Applies("dbfilename"),
        Applies("dir", "kv.data-folder"),
        Applies("include"),
        Applies("loadmodule"),
        Applies("loglevel", "akka.loglevel"),
        Applies("maxclients", "kv.gateway.max-clients"),
        Applies("maxmemory", "kv.limits.memory"),
        Applies("maxmemory-policy", "kv.limits.eviction"),
        Applies("min-replicas-max-lag", "kv.consistency.min-replicas-max-lag"),
        Applies("min-replicas-to-write", "kv.consistency.min-replicas-to-write"),
        Applies("notify-keyspace-events", "kv.notify-keyspace-events"),
        Applies("port", "kv.gateway.port"),
        Applies("protected-mode", "kv.gateway.protected-mode"),
        Applies("proto-max-bulk-len", "kv.limits.value"),
        Applies("replica-announce-ip", "kv.gateway.advertised-host"),
        Applies("replica-announce-port", "kv.gateway.advertised-port"),
        Applies("save", "kv.rdb.save"),
        Applies("tcp-keepalive", "kv.gateway.tcp-keepalive"),
        Applies("timeout", "kv.gateway.idle-timeout"),
        Applies("tls-auth-clients", $"{Tls}.client-certificates"),
        Applies("tls-auth-clients-user", $"{Tls}.user-by-common-name"),
        Applies("tls-ca-cert-file", $"{Tls}.trusted-certificates-path"),
        Applies("tls-cert-file", $"{Tls}.certificate-path"),
        Applies("tls-client-cert-file", $"{PeerClient}.path"),
        Applies("tls-client-key-file", $"{PeerClient}.key-path"),
        Applies("tls-key-file", $"{Tls}.key-path"),
        Applies("tls-port", $"{Tls}.port"),
        Applies("tracking-table-max-keys", "kv.limits.tracked-keys"),
        Applies("unixsocket", "kv.gateway.unix-socket"),
        Applies("unixsocketperm", "kv.gateway.unix-socket-mode"),
    ];

    private static DirectiveRule[] DifferingRows() =>
    [
        Differs("acl-pubsub-default", ["resetchannels"],
            "a user has no channels without a rule; give users the rule &*"),
        Differs("aof-load-corrupt-tail-max-size", ["0"],
            "an AOF with a corrupt end stops the start; run redis-check-aof"),
        Differs("bind-source-addr", [""], "the system chooses the address of outgoing connections"),
        Differs("cluster-announce-hostname", [""], Announce),
        Differs("cluster-announce-ip", [""], Announce),
        Differs("cluster-announce-port", ["0"], Announce),
        Differs("cluster-announce-tls-port", ["0"], Announce),
        Differs("cluster-replica-no-failover", ["no"], Leader),
        Differs("enable-debug-command", ["yes"], "only each user's rules restrict DEBUG; give users the rule -debug"),
        Differs("enable-module-command", ["no"], "MODULE LOAD is refused"),
        Differs("enable-protected-configs", ["no"], "CONFIG SET cannot change dir or dbfilename"),
        Differs("hide-user-data-from-log", ["no"], "the log may name keys and users"),
        Differs("import-mode", ["no"], "keys expire and are evicted as usual"),
        Differs("key-memory-histograms", ["no"], "INFO has no histograms of the keys' sizes"),
        Differs("latency-tracking-info-percentiles", ["50 99 99.9", ""], "INFO has only those of Redis's default"),
        Differs("lfu-decay-time", ["1"], Lfu),
        Differs("lfu-log-factor", ["10"], Lfu),
        Differs("locale-collate", ["", "c", "posix"], "SORT ALPHA and scripts compare strings by their bytes"),
        Differs("lua-enable-deprecated-api", ["no"], Lua),
        Differs("lua-enable-insecure-api", ["no"], Lua),
        Differs("maxmemory-clients", ["0"], "kv.limits.buffers bounds the memory of clients"),
        Differs("replica-announced", ["yes"], "clients are told of every node"),
        Differs("replica-priority", ["100"], Leader),
        Differs("replica-read-only", ["yes", "no"], "every node accepts writes"),
        Differs("replica-serve-stale-data", ["yes"], "kv.consistency decides whether a read may be stale"),
        Differs("shutdown-on-sigint", ["default"], Signal),
        Differs("shutdown-on-sigterm", ["default"], Signal),
        Differs("slowlog-entry-max-argc", ["32"], SlowLog),
        Differs("slowlog-entry-max-string-len", ["128"], SlowLog),
        Differs("stream-idmp-duration", ["100"], Producers),
        Differs("stream-idmp-maxsize", ["100"], Producers),
        Differs("tls-ca-cert-dir", [""], "only the authorities in tls-ca-cert-file are trusted"),
        Differs("tls-cluster", ["no"], "the nodes have their own TLS settings (docs/operations/security.md)"),
        OfProcess("daemonize", "no", "the node stays in the foreground"),
        OfProcess("logfile", "", "the log goes to standard output and standard error"),
        OfProcess("supervised", "no", "a systemd unit needs Type=exec"),
    ];

    private static DirectiveRule[] UnsupportedRows() =>
    [
        Unsupported("replicaof", ["no one"],
            "every node accepts writes. Join a KvStore node with --seed, or copy a Redis with \"kv import --follow\""),
        Unsupported("cluster-enabled", ["no"],
            "start a cluster with kv.gateway.cluster-mode = on, and copy the shards with \"kv import\""),
        Unsupported("sentinel", [],
            "nodes fail over by themselves, and answer Sentinel's clients with kv.gateway.sentinel-offset"),
        Unsupported("unixsocketgroup", [""], "remove it, and give the socket's folder that group and the setgid bit"),
        Unsupported("tls-ciphers", [""], TlsPolicy),
        Unsupported("tls-ciphersuites", [""], TlsPolicy),
        Unsupported("tls-protocols", [""], TlsPolicy),
        Unsupported("tls-replication", ["no"],
            "set up TLS between nodes (docs/operations/security.md), or remove it for a single node"),
    ];
}
