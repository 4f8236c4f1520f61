namespace KvStore.Client;

/// <content>The move from a node that serves to one that leads.</content>
public sealed partial class KvClient
{
    /// <summary>All commands wait for the leader to have the session, so a move is soon given up.</summary>
    private static readonly TimeSpan MoveTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Null for a client that stays at its node.</summary>
    private readonly LeaderSearch? _leaderSearch;

    // The commands that were called during a move, and otherwise null. Written under _gate. They are not in _waiting,
    // because they must follow what the old connection gives back, and must not time out while it still answers.
    private volatile Queue<Request>? _held;

    /// <summary>Moves to each new leader, and returns when the connection in use is retired.</summary>
    private async Task FollowLeaderAsync(LeaderSearch search)
    {
        while (await FindLeaderAsync(search, _connection!).ConfigureAwait(false) is { } leader)
            await MoveAsync(search, _connection!, leader).ConfigureAwait(false);
    }

    // Null if the connection is retired first: a failover must not wait for a search.
    private async Task<KvConnection?> FindLeaderAsync(LeaderSearch search, KvConnection current)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_disposed.Token);
        var found = search.FindAsync(current, stop.Token);
        await Task.WhenAny(found, current.Retired).ConfigureAwait(false);
        await stop.CancelAsync().ConfigureAwait(false);
        try
        {
            return await found.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    // If anything fails, the client stays, so that no caller notices the attempt.
    private async Task MoveAsync(LeaderSearch search, KvConnection current, KvConnection leader)
    {
        lock (_gate)
            (_held, current.IsPaused) = (new(), true);
        var (next, unused) = (current, leader);
        try
        {
            await CarrySessionAsync(current, leader).ConfigureAwait(false);
            // A cursor may have been opened during the search.
            if (!search.MayHaveCursor)
            {
                (next, unused) = (leader, current);
                _endpoints.ContinueAfter(leader.Endpoint);
            }
        }
        catch (Exception error) when (error is KvException or OperationCanceledException)
        {
            search.OnFailure(error);
        }
        EndMove(next, unused);
    }

    // The token is the last reply of the old connection, so all earlier commands have been answered by then. Their
    // writes may have been applied only at that node, and later commands must neither miss nor precede them.
    private async Task CarrySessionAsync(KvConnection from, KvConnection to)
    {
        var token = await from.SendUntracedAsync(["SESSION"], _disposed.Token).ConfigureAwait(false);
        using var patience = new CancellationTokenSource(MoveTimeout, _options.TimeoutClock);
        await to.SendUntracedAsync(["SESSION", token.ToString(), (long)MoveTimeout.TotalMilliseconds], patience.Token)
            .ConfigureAwait(false);
    }

    private void EndMove(KvConnection next, KvConnection unused)
    {
        lock (_gate)
        {
            while (_held!.TryDequeue(out var request))
                Wait(request);
            next.IsPaused = false;
            SendWaiting(next);
            _held = null;
        }
        unused.Dispose();
    }
}
