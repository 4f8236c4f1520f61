using System.Collections.Concurrent;
using Akka.Configuration;
using Akka.Event;
using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>Checks that a store can keep a journal, and makes a connection linearizable.</summary>
internal sealed class StoreRequirements(KeyLayout keys, ILoggingAdapter log)
{
    /// <summary>
    /// Returns the format, also in a full store. The data of format 1 needs no change, but its readers must stop.
    /// </summary>
    private static readonly KvScript SetFormat = new("""
        #!lua flags=allow-oom
        if (redis.call('GET', KEYS[1]) or '1') == '1' then redis.call('SET', KEYS[1], ARGV[1]) end
        return redis.call('GET', KEYS[1])
        """);

    /// <summary>Whether each peer has passed. One that has not has caused a warning.</summary>
    private readonly ConcurrentDictionary<string, bool> _peers = new(StringComparer.Ordinal);
    private bool _hasCheckedPeers;
    private bool _hasWarned;

    /// <summary>Call it for each new connection.</summary>
    /// <exception cref="ConfigurationException">The store may evict keys, or has another format.</exception>
    public async Task PrepareAsync(KvConnection connection)
    {
        var info = await connection.ExecuteAsync("INFO", "memory", "persistence").ConfigureAwait(false);
        CheckNode(connection.Endpoint.ToString(), info);
        if (!Volatile.Read(ref _hasCheckedPeers) && await CheckPeersAsync(connection).ConfigureAwait(false))
            Volatile.Write(ref _hasCheckedPeers, true);
        await connection.ExecuteAsync("CONSISTENCY", "linearizable").ConfigureAwait(false);
        await CheckFormatAsync(connection).ConfigureAwait(false);
    }

    /// <summary>Returns whether all have answered. Each group has its own eviction policy.</summary>
    private async Task<bool> CheckPeersAsync(KvConnection connection)
    {
        if (await TryAskAsync(connection, "the other nodes", "SHOW").ConfigureAwait(false) is not { } cluster)
            return false;
        var isComplete = true;
        foreach (var member in cluster.Find("members")?.Items ?? [])
            isComplete &= await CheckPeerAsync(connection, member).ConfigureAwait(false);
        return isComplete;
    }

    private async Task<bool> CheckPeerAsync(KvConnection connection, Reply member)
    {
        var name = $"{member.Find("name")}";
        // It is not asked again, because a dead peer would delay the reconnection after a failover.
        if (_peers.GetValueOrDefault(name))
            return true;
        if (member.Find("reachable") is not { Integer: not 0 })
        {
            WarnUnchecked(name, "unreachable");
            return false;
        }
        var info = await TryAskAsync(connection, name, "ON", name, "INFO", "memory", "persistence")
            .ConfigureAwait(false);
        if (info is null)
            return false;
        CheckNode(name, info);
        _peers[name] = true;
        return true;
    }

    private async Task<Reply?> TryAskAsync(KvConnection connection, string peer, params KvValue[] subcommand)
    {
        try
        {
            return await connection.ExecuteAsync(["KVCLUSTER", .. subcommand]).ConfigureAwait(false);
        }
        catch (KvErrorException error)
        {
            WarnUnchecked(peer, error.Message);
            return null;
        }
    }

    private void WarnUnchecked(string peer, string reason)
    {
        if (_peers.TryAdd(peer, false))
            log.Warning("Cannot check the eviction policy of {0} ({1}). Make sure it is not allkeys.", peer, reason);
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
        var format = await connection.ExecuteAsync("GET", keys.Format).ConfigureAwait(false);
        if (format.Kind == ReplyKind.Null || format.ToString() == "1")
        {
            format = await connection.EvaluateAsync(SetFormat, [keys.Format], [KeyLayout.FormatNumber])
                .ConfigureAwait(false);
        }
        if (format.ToString() != KeyLayout.FormatNumber)
        {
            throw new ConfigurationException(
                $"The keys under '{keys.Prefix}' have format {format}, but this version reads format "
                + $"{KeyLayout.FormatNumber}. Upgrade KvStore.AkkaPersistence, or choose another key-prefix.");
        }
    }
}
