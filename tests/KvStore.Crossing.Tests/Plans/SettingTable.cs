namespace KvStore.Crossing.Tests.Plans;

/// <summary>A setting that plans vary.</summary>
/// <param name="Name">Its name in the configuration.</param>
/// <param name="Values">The values to try beside its default. A fraction is that part of the memory.</param>
internal sealed record VariedSetting(string Name, params string[] Values)
{
    /// <summary>The probability that it differs from its default. Most features are off in most plans.</summary>
    public double Chance { get; init; } = 0.12;

    /// <summary>True if each node draws its own value.</summary>
    public bool IsPerNode { get; init; }

    /// <summary>True if a restart keeps it.</summary>
    public bool IsFixed { get; init; }
}

/// <summary>Every setting is either varied or exempt. <c>PlanTests</c> compares this with the reference.</summary>
internal static class SettingTable
{
    public const string Durability = "kv.durability";
    public const string Memory = "kv.limits.memory";
    public const string ValuesInMemory = "kv.limits.values-in-memory";
    public const string Eviction = "kv.limits.eviction";
    public const string Retention = "kv.history.retention";
    public const string ForgetAfter = "kv.replication.forget-after";
    public const string RdbFile = "kv.rdb.file";
    public const string BackupFolder = "kv.backup.folder";

    public static IReadOnlyList<VariedSetting> Varied { get; } =
    [
        new(Durability, "off") { Chance = 0.08, IsFixed = true },
        new(Memory, "1/6", "1/8") { Chance = 0.4 },
        new(ValuesInMemory, "1m", "1m", "1m", "1/32", "1/32", "1/32", SettingMix.NoLimit)
            { Chance = 0.7, IsPerNode = true },
        new(Eviction, "allkeys-lru", "allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu",
            "volatile-random", "volatile-ttl") { Chance = 0.35 },
        new(Retention, "0") { Chance = 0.3, IsPerNode = true },
        new(RdbFile, "dump.rdb") { Chance = 0.4 },
        new("kv.history.max-size", "1m", "1/4") { IsPerNode = true },
        new("kv.consistency.level", "leader", "quorum", "linearizable") { Chance = 0.25 },
        new("kv.consistency.read", "leader", "quorum", "all", "linearizable") { Chance = 0.06 },
        new("kv.consistency.write", "leader", "quorum", "all", "linearizable") { Chance = 0.06 },
        new("kv.consistency.conditional", "one", "linearizable") { Chance = 0.06 },
        new("kv.consistency.local", "reads", "all") { IsPerNode = true },
        new("kv.consistency.leader-follows-clients", "off"),
        new("kv.consistency.wait-for-copy", "on", "off") { Chance = 0.25 },
        new("kv.log.fsync", "always", "never") { Chance = 0.25, IsPerNode = true },
        new("kv.log.fsync-interval", "50ms") { IsPerNode = true },
        new("kv.log.segment", "1m", "4m") { Chance = 0.5, IsPerNode = true },
        new("kv.log.snapshot-after", "1m", "1/4") { Chance = 0.5, IsPerNode = true },
        new("kv.log.scrub-interval", "0", "5s") { IsPerNode = true },
        new("kv.replication.backlog", "64k", "1m") { Chance = 0.25, IsPerNode = true },
        new("kv.replication.message", "16k", "1m") { IsPerNode = true },
        new("kv.anti-entropy.interval", "0s", "2s") { IsPerNode = true },
        new("kv.anti-entropy.pause", "0ms") { IsPerNode = true },
        new("kv.limits.buffers", "1/16") { IsPerNode = true },
        new("kv.limits.key", "1k"),
        new("kv.limits.value", "512m"),
        new("kv.limits.reply", "1g") { IsPerNode = true },
        new("kv.scripts.keep", "1") { IsPerNode = true },
        new("kv.notify-keyspace-events", "KEA") { IsPerNode = true },
        new("kv.conflicts.keep", "1") { IsPerNode = true },
        new("kv.databases", "64") { IsPerNode = true },
        new("kv.gateway.transport", "sockets") { IsPerNode = true },
        new("kv.gateway.loops", "2") { IsPerNode = true },
        new("kv.gateway.spin", "off") { Chance = 0.5, IsPerNode = true },
    ];

    /// <summary>Prefixes of the other settings, with the reason why plans do not vary them.</summary>
    public static IReadOnlyList<(string Reason, string[] Prefixes)> Exempt { get; } =
    [
        ("the shape of a plan sets it", [
            "kv.node.name", "kv.group", "kv.data-folder", "kv.protected-mode", "kv.consistency.voters", ForgetAfter,
            "akka.cluster.seed-nodes", "akka.remote.dot-netty.tcp.hostname"]),
        ("it is long, so that a busy machine causes no failover or timeout", [
            "kv.consistency.timeout", "kv.consistency.leader-timeout", "kv.scripts.time-limit",
            "akka.cluster.split-brain-resolver."]),
        ("the clients of a node that is cut off ask for level one themselves", ["kv.consistency.without-majority"]),
        ("it concerns how connections are made and authenticated, not the data", [
            "kv.gateway.", "kv.clients.", "kv.web.", "kv.cluster.transport", "kv.cluster.secret",
            "kv.cluster.accepted-secret", "akka.remote.dot-netty.tcp.port"]),
        ("it concerns how a cluster forms, which the simulator's own modes vary", [
            "kv.replication-factor", "kv.zone", "kv.rebalance.", "kv.discovery.", "kv.cluster.start-alone",
            "kv.cluster.wait-for-", "kv.cluster.protocol-limit", "kv.consistency.votes", "kv.clock.",
            "akka.cluster.downing-provider-class", "akka.remote.dot-netty.tcp.maximum-frame-size"]),
        ("it only changes what a node reports", ["kv.logging.", "kv.metrics.", "akka.loglevel", "kv.config-set"]),
        ("it schedules a procedure that plans run themselves", ["kv.backup.", "kv.archive.", "kv.import.", "kv.rdb."]),
        ("it changes replies as Redis's setting does, and the oracles assume the default", [
            "kv.time-series.", "kv.bloom.", "kv.cuckoo."]),
        ("it refuses writes that Redis alone would take", ["kv.consistency.min-replicas-"]),
        ("it gives data up on purpose", ["kv.log.accept-damage", "kv.replication.merge-on-return"]),
        ("a lower value refuses what Redis serves, and no plan reaches the default", [
            "kv.limits.request", "kv.limits.line", "kv.limits.input", "kv.limits.subscriber", "kv.limits.tracked-keys",
            "kv.scripts.memory"]),
    ];
}
