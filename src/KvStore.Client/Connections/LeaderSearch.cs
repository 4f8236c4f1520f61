using System.Diagnostics.CodeAnalysis;

namespace KvStore.Client;

/// <summary>
/// Notices that a client's node does not lead, and finds a leader among the client's endpoints. It compares the nodes'
/// ids, because the addresses that they advertise need not be those of the endpoints. It uses <c>KVCLUSTER SLOTS</c>
/// rather than <c>INFO</c>, which <c>-@dangerous</c> forbids.
/// </summary>
internal sealed class LeaderSearch(KvClientOptions options, Endpoints endpoints)
{
    /// <summary>Well below the time after which a leader moves to its clients, so the two do not swap places.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>The least time between two searches, however often the role moves.</summary>
    public static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    /// <summary>The time between two searches for the same leaders, which may be at none of the endpoints.</summary>
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(30);

    /// <summary>After a refusal, as from Redis or an ACL. Each further one may be an entry in the ACL log.</summary>
    public static readonly TimeSpan RefusedInterval = TimeSpan.FromHours(1);

    /// <summary>How long a node keeps an idle cursor of an aggregation, which no other node can continue.</summary>
    public static readonly TimeSpan CursorLifetime = TimeSpan.FromMinutes(5);

    // When a caller last used such a cursor; 0 for never. Callers write it.
    private long _cursorUsedAt;

    // The leaders of the last search, and the timestamps of that search and of the last refusal.
    private HashSet<string> _sought = [with(StringComparer.Ordinal)];
    private long? _searchedAt;
    private long? _refusedAt;

    /// <summary>Whether a move could break a cursor of an aggregation.</summary>
    public bool MayHaveCursor => Volatile.Read(ref _cursorUsedAt) is not 0 and var at && IsWithin(CursorLifetime, at);

    /// <summary>Notes a caller's command before it is sent.</summary>
    public void OnCommand(KvValue[] command)
    {
        if (command is [var name, _, _, ..] && (CommandKeys.Is(name, "FT.CURSOR")
            || (CommandKeys.Is(name, "FT.AGGREGATE")
                && Array.Exists(command, static word => CommandKeys.Is(word, "WITHCURSOR")))))
        {
            Volatile.Write(ref _cursorUsedAt, options.Time.GetTimestamp());
        }
    }

    /// <summary>
    /// Waits until another endpoint leads, and returns a connection to it. Both nodes must name it as a leader, which
    /// rules out a deposed leader and a node of another cluster.
    /// </summary>
    public async Task<KvConnection> FindAsync(KvConnection current, CancellationToken cancellation)
    {
        (KvEndpoint Node, string Id)? own = null;
        while (true)
        {
            await Task.Delay(Interval, options.Time, cancellation).ConfigureAwait(false);
            if (IsWithin(RefusedInterval, _refusedAt) || IsWithin(Rest, _searchedAt) || MayHaveCursor)
                continue;
            try
            {
                // The connection may have resumed at another node.
                if (own?.Node != current.Endpoint)
                    own = (current.Endpoint, await IdAsync(current, cancellation).ConfigureAwait(false));
                var leaders = await LeadersAsync(current, cancellation).ConfigureAwait(false);
                if (leaders.Count == 0 || leaders.Contains(own!.Value.Id))
                    _sought = [with(StringComparer.Ordinal)];
                else if (await SearchAsync(current.Endpoint, leaders, cancellation).ConfigureAwait(false) is { } found)
                    return found;
            }
            catch (KvException error)
            {
                OnFailure(error);
            }
        }
    }

    /// <summary>Stops asking for a while if the error would only be repeated.</summary>
    public void OnFailure(Exception error)
    {
        // Not every ERR: a node that stops answers its waiting commands with one.
        if (error is KvErrorException { Code: "NOPERM" } or KvUnexpectedReplyException
            || error.Message.StartsWith("ERR unknown", StringComparison.Ordinal))
        {
            _refusedAt = options.Time.GetTimestamp();
        }
    }

    public static async Task<string> IdAsync(KvConnection node, CancellationToken cancellation) =>
        (await node.SendUntracedAsync(["KVCLUSTER", "MYID"], cancellation).ConfigureAwait(false)).ToString();

    // Each run of slots is: first, last, then host, port and id of each node, beginning with the leader.
    public static async Task<HashSet<string>> LeadersAsync(KvConnection node, CancellationToken cancellation)
    {
        var runs = await node.SendUntracedAsync(["KVCLUSTER", "SLOTS"], cancellation).ConfigureAwait(false);
        return runs.Items.Select(static run => KvCommands.Item(KvCommands.Item(run, 2), 2).ToString())
            .ToHashSet(StringComparer.Ordinal);
    }

    [SuppressMessage("Usage", "VSTHRD103", Justification = "DisposeAsync would wait for a silent node.")]
    private async Task<KvConnection?> SearchAsync(
        KvEndpoint current, HashSet<string> leaders, CancellationToken cancellation)
    {
        if (leaders.SetEquals(_sought) && IsWithin(RetryInterval, _searchedAt))
            return null;
        (_sought, _searchedAt) = (leaders, options.Time.GetTimestamp());
        foreach (var endpoint in endpoints.AlternativesTo(current))
        {
            if (await endpoints.TryConnectAsync(endpoint, cancellation).ConfigureAwait(false) is not { } node)
                continue;
            if (await LeadsAsync(node, leaders, cancellation).ConfigureAwait(false))
                return node;
            node.Dispose();
            cancellation.ThrowIfCancellationRequested();
        }
        return null;
    }

    private async Task<bool> LeadsAsync(KvConnection node, HashSet<string> leaders, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(options.ConnectTimeout, options.TimeoutClock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        try
        {
            var id = await IdAsync(node, either.Token).ConfigureAwait(false);
            return leaders.Contains(id) && (await LeadersAsync(node, either.Token).ConfigureAwait(false)).Contains(id);
        }
        catch (Exception error) when (error is KvException or OperationCanceledException)
        {
            return false;
        }
    }

    private bool IsWithin(TimeSpan time, long? since) => since is { } at && options.Time.GetElapsedTime(at) < time;
}
