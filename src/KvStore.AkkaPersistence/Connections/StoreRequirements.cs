using Akka.Configuration;
using Akka.Event;
using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>Checks that a store can keep a journal, and makes a connection linearizable.</summary>
internal sealed class StoreRequirements(KeyLayout keys, ILoggingAdapter log)
{
    private bool _hasCheckedPeers;
    private bool _hasWarned;

    /// <exception cref="ConfigurationException">The store may evict keys, or has another format.</exception>
    public async Task PrepareAsync(KvConnection connection)
    {
        var info = await connection.ExecuteAsync("INFO", "memory", "persistence").ConfigureAwait(false);
        CheckNode(connection.Endpoint.ToString(), info);
        // Only once, because a dead peer would delay the reconnection after a failover.
        if (!Volatile.Read(ref _hasCheckedPeers))
            await CheckPeersAsync(connection).ConfigureAwait(false);
        Volatile.Write(ref _hasCheckedPeers, true);
        await connection.ExecuteAsync("CONSISTENCY", "linearizable").ConfigureAwait(false);
        await CheckFormatAsync(connection).ConfigureAwait(false);
    }

    private static async Task<Reply?> TryAskAsync(KvConnection connection, params KvValue[] command)
    {
        try
        {
            return await connection.ExecuteAsync(command).ConfigureAwait(false);
        }
        catch (KvErrorException)
        {
            // The peer is down, or the user may not ask it.
            return null;
        }
    }

    // Each group has its own eviction policy.
    private async Task CheckPeersAsync(KvConnection connection)
    {
        var cluster = await TryAskAsync(connection, "KVCLUSTER", "SHOW").ConfigureAwait(false);
        var members = cluster?.Find("members")?.Items ?? [];
        foreach (var member in members.Where(static member => member.Find("reachable") is { Integer: not 0 }))
        {
            var name = $"{member.Find("name")}";
            var info = await TryAskAsync(connection, "KVCLUSTER", "ON", name, "INFO", "memory", "persistence")
                .ConfigureAwait(false);
            if (info is not null)
                CheckNode(name, info);
        }
    }

    private void CheckNode(string node, Reply info)
    {
        var text = info.ToString();
        // The volatile policies evict only keys with an expiry, which ours never have.
        if (text.Contains("maxmemory_policy:allkeys", StringComparison.Ordinal))
        {
            throw new ConfigurationException(
                $"KvStore node {node} has an allkeys eviction policy, which could delete events and snapshots. "
                + "Set kv.limits.eviction to noeviction or to a volatile policy.");
        }
        if (text.Contains("aof_enabled:0", StringComparison.Ordinal) && !Interlocked.Exchange(ref _hasWarned, true))
            log.Warning("KvStore node {0} is not durable: it loses its events and snapshots when it stops.", node);
    }

    private async Task CheckFormatAsync(KvConnection connection)
    {
        // It reads first, because a full store refuses SET.
        var format = await connection.ExecuteAsync("GET", keys.Format).ConfigureAwait(false);
        if (format.Kind == ReplyKind.Null)
        {
            format = await connection.ExecuteAsync("SET", keys.Format, KeyLayout.FormatNumber, "NX", "GET")
                .ConfigureAwait(false);
        }
        if (format.Kind != ReplyKind.Null && format.ToString() != KeyLayout.FormatNumber)
        {
            throw new ConfigurationException(
                $"The keys under '{keys.Prefix}' have format {format}, but this version reads format "
                + $"{KeyLayout.FormatNumber}. Upgrade KvStore.AkkaPersistence, or choose another key-prefix.");
        }
    }
}
