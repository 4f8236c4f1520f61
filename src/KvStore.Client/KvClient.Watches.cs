using System.Runtime.CompilerServices;

namespace KvStore.Client;

/// <content>Follows the changes of keys, with KVWATCH.</content>
public sealed partial class KvClient
{
    private const string ListCursor = "0";

    /// <summary>A limited wait notices a dead node, and keeps the cursor within the history.</summary>
    private const int WatchBlockMs = 5_000;

    private static readonly TimeSpan WatchRetryPause = TimeSpan.FromMilliseconds(200);

    // 1 while a search for a node that can continue a watch runs. All watches share it.
    private int _isSeekingForWatch;

    /// <summary>
    /// Lists the keys with a prefix, and then follows their changes: at least once, and in order for each key. It waits
    /// through failovers and outages, and moves this client away from a node that is cut off. After a flush, or if
    /// history is missing, it resets and lists again.
    /// </summary>
    /// <param name="prefix">The first bytes of the keys; empty for all keys of the database.</param>
    /// <param name="cursor">The <see cref="KvChange.Cursor"/> to resume from, or <c>$</c> to skip the list.</param>
    /// <param name="cancellation">Ends the watch.</param>
    /// <exception cref="KvErrorException">The cursor is invalid, or the user or the node cannot watch.</exception>
    public async IAsyncEnumerable<KvChange> WatchAsync(
        KvValue prefix, string? cursor = null, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        cursor ??= ListCursor;
        var isListing = false;
        while (true)
        {
            if (await ReadChangesAsync(prefix, cursor, cancellation).ConfigureAwait(false) is not { } page)
            {
                cursor = ListCursor;
                continue;
            }
            if (cursor == ListCursor)
            {
                isListing = true;
                yield return new(KvChangeKind.Reset, cursor);
            }
            var (next, changes, again) = (page[0].Value.ToString(), page[2].Items, page[4].Value.ToString());
            var (connections, isWhole) = ((int?)null, true);
            for (var i = 0; i < changes.Count; i++)
            {
                // The caller reads the key over another connection, which may lead to a node that is behind.
                if (Volatile.Read(ref _connections) is var current && current != connections
                    && !await TryCatchUpAsync(page[3].Value, cancellation).ConfigureAwait(false))
                {
                    (next, isWhole) = (i == 0 ? cursor : again, false);
                    break;
                }
                connections = current;
                // An interrupted list begins again, so that its end is always reported.
                yield return ChangeOf(changes[i].Items, isListing ? ListCursor : i + 1 < changes.Count ? again : next);
            }
            if (isListing && isWhole && page[1].Value == "following")
            {
                isListing = false;
                yield return new(KvChangeKind.Listed, next);
            }
            else if (!isListing && changes.Count == 0 && next != cursor)
            {
                yield return new(KvChangeKind.Progress, next);
            }
            cursor = next;
        }
    }

    private static KvChange ChangeOf(IReadOnlyList<Reply> fields, string cursor) =>
        new(fields[0].Value == "deleted" ? KvChangeKind.Deleted : KvChangeKind.Changed, cursor)
        {
            Key = fields[1].Value,
            Version = (long)fields[2].Value,
            ExpiresAt = fields[3].Integer < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(
                Math.Min(fields[3].Integer, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())),
        };

    private static WatchRemedy RemedyFor(KvException error) => error switch
    {
        KvErrorException refusal => WatchErrors.RemedyFor(refusal),
        KvConnectionException or KvReplyLostException => WatchRemedy.Repeat,
        _ => WatchRemedy.None,
    };

    // Null if the watch must list again.
    private async Task<IReadOnlyList<Reply>?> ReadChangesAsync(
        KvValue prefix, string cursor, CancellationToken cancellation)
    {
        while (true)
        {
            try
            {
                KvValue[] command = ["KVWATCH", prefix, cursor, "BLOCK", WatchBlockMs];
                return await BlockAsync(command, static reply => reply.Items, cancellation).ConfigureAwait(false);
            }
            catch (KvException error) when (RemedyFor(error) is var remedy and not WatchRemedy.None)
            {
                if (remedy == WatchRemedy.List)
                    return null;
                if (remedy == WatchRemedy.Move)
                    Home.SeekNodeFor(["KVWATCH", prefix, cursor]);
                await Task.Delay(WatchRetryPause, _options.TimeoutClock, cancellation).ConfigureAwait(false);
            }
        }
    }

    private async Task<bool> TryCatchUpAsync(KvValue session, CancellationToken cancellation)
    {
        try
        {
            await AwaitSessionAsync(session, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (KvException error) when (RemedyFor(error) != WatchRemedy.None)
        {
            await Task.Delay(WatchRetryPause, _options.TimeoutClock, cancellation).ConfigureAwait(false);
            return false;
        }
    }

    // The whole client moves, since the caller reads the changed keys through it. Until another node has answered, it
    // stays: this one may be the last, and its own changes must not wait for the search.
    private void SeekNodeFor(KvValue[] call)
    {
        if (_connection is { } current && Interlocked.Exchange(ref _isSeekingForWatch, 1) == 0)
            _ = MoveWatchAsync(current, call);
    }

    private async Task MoveWatchAsync(KvConnection current, KvValue[] call)
    {
        try
        {
            foreach (var endpoint in _endpoints.AlternativesTo(current.Endpoint))
            {
                using var node = await _endpoints.TryConnectAsync(endpoint, _disposed.Token).ConfigureAwait(false);
                if (node is null || !await ContinuesAsync(node, call).ConfigureAwait(false) || _connection != current)
                    continue;
                _endpoints.ContinueAt(endpoint);
                current.Retire();
                return;
            }
        }
        catch (OperationCanceledException)
        {
            // The client is being disposed of.
        }
        finally
        {
            Volatile.Write(ref _isSeekingForWatch, 0);
        }
    }

    private async Task<bool> ContinuesAsync(KvConnection node, KvValue[] call)
    {
        try
        {
            await node.SendUntracedAsync(call, _disposed.Token).ConfigureAwait(false);
            return true;
        }
        catch (KvException error)
        {
            return RemedyFor(error) == WatchRemedy.List;
        }
    }
}
