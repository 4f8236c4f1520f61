namespace KvStore.Client;

/// <summary>
/// Sends each command straight to a node of its key's group. When the commands for a key change their connection, the
/// session goes first, and later commands wait for it. So the order for each key and read-your-writes survive a command
/// on several groups, and a change of the routes.
/// </summary>
/// <param name="seed">The client of the configured endpoints, which is used until there are better routes.</param>
internal sealed class KeyRouter(KvClient seed)
{
    /// <summary>All commands wait for a session, so one whose node has failed is soon given up.</summary>
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Guards the fields below, and keeps commands in the order of their calls.</summary>
    private readonly Lock _gate = new();
    private readonly Queue<Func<Task>> _steps = new();
    private bool _isDraining;
    private volatile SlotRoutes _routes = SlotRoutes.Through(seed);

    public SlotRoutes Routes => _routes;

    /// <summary>Calls <paramref name="send"/> with the client for a command, after all earlier commands.</summary>
    public Task<T> SendAsync<T>(KvValue[] command, bool isRead, Func<KvClient, Task<T>> send)
    {
        lock (_gate)
        {
            if (!_isDraining && _routes.Find(command) is { } client)
                return SendThrough(client, isRead, send);
            return _steps.Count < seed.Options.MaxWaiting
                ? SendLaterAsync(command, isRead, send)
                : Task.FromException<T>(KvClient.TooManyQueued(_steps.Count));
        }
    }

    /// <summary>Replaces the routes, once the new nodes have what was sent to the old ones.</summary>
    /// <returns>False if they are the same.</returns>
    public async Task<bool> SwitchAsync(SlotRoutes next)
    {
        var changes = _routes.ChangesTo(next);
        if (changes.Count == 0)
            return false;
        var switched = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            Enqueue(async () =>
            {
                await Task.WhenAll(changes.Select(c => TryCopySessionAsync(c.From, c.To))).ConfigureAwait(false);
                // The home's node has yet to see the writes of the clients that were replaced.
                foreach (var client in next.All)
                    client.HasWritten = true;
                _routes = next;
                switched.SetResult();
            });
        }
        await switched.Task.ConfigureAwait(false);
        return true;
    }

    private static Task<T> SendThrough<T>(KvClient client, bool isRead, Func<KvClient, Task<T>> send)
    {
        if (!isRead)
            client.HasWritten = true;
        return send(client);
    }

    private static async Task CopySessionAsync(
        KvClient from, KvClient to, KvValue[] timeout, CancellationToken cancellation)
    {
        var token = await from.SendHereAsync(["SESSION"], KvCommands.Value, isRead: true, cancellation)
            .ConfigureAwait(false);
        await to.SendHereAsync(["SESSION", token, .. timeout], KvCommands.Whole, isRead: true, cancellation)
            .ConfigureAwait(false);
    }

    private Task<T> SendLaterAsync<T>(KvValue[] command, bool isRead, Func<KvClient, Task<T>> send)
    {
        var sent = new TaskCompletionSource<Task<T>>(TaskCreationOptions.RunContinuationsAsynchronously);
        Enqueue(async () =>
        {
            try
            {
                sent.SetResult(_routes.Find(command) is { } client
                    ? SendThrough(client, isRead, send)
                    : await SendToSeveralAsync(command, isRead, send).ConfigureAwait(false));
            }
            catch (Exception error)
            {
                sent.SetException(error);
            }
        });
        return sent.Task.Unwrap();
    }

    // The home's node splits the command, and may choose other nodes of the groups than this client did.
    private async Task<Task<T>> SendToSeveralAsync<T>(KvValue[] command, bool isRead, Func<KvClient, Task<T>> send)
    {
        var (home, others) = (_routes.Home, _routes.OthersOf(command));
        // A session also covers reads, and must fail rather than leave a group out.
        var isSession = CommandKeys.Is(command[0], "SESSION");
        Task CopyAsync(KvClient from, KvClient to) =>
            isSession ? CopySessionAsync(from, to, [], CancellationToken.None) : TryCopySessionAsync(from, to);
        var written = others.FindAll(client => isSession || client.HasWritten);
        written.ForEach(static client => client.HasWritten = false);
        await Task.WhenAll(written.Select(client => CopyAsync(client, home))).ConfigureAwait(false);
        var reply = send(home);
        if (isSession ? command.Length > 1 : !isRead)
        {
            await Task.WhenAny(reply).ConfigureAwait(false);
            await Task.WhenAll(others.Select(client => CopyAsync(home, client))).ConfigureAwait(false);
        }
        return reply;
    }

    private async Task TryCopySessionAsync(KvClient from, KvClient to)
    {
        // A write that waits for a fail-over would otherwise run after the commands that follow it.
        await from.PendingWrites!.WaitAsync().ConfigureAwait(false);
        using var patience = new CancellationTokenSource(SessionTimeout, seed.Options.Time);
        try
        {
            // The node gives up too, or the commands after it would still wait there.
            await CopySessionAsync(from, to, [(long)SessionTimeout.TotalMilliseconds], patience.Token)
                .ConfigureAwait(false);
        }
        catch (Exception error) when (error is KvException or OperationCanceledException or ObjectDisposedException)
        {
            // As after a fail-over, the next node may lack the last writes for a moment.
        }
    }

    private void Enqueue(Func<Task> step)
    {
        _steps.Enqueue(step);
        if (_isDraining)
            return;
        _isDraining = true;
        ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.DrainAsync(), this, preferLocal: false);
    }

    private async Task DrainAsync()
    {
        while (TakeStep() is { } step)
            await step().ConfigureAwait(false);
    }

    private Func<Task>? TakeStep()
    {
        lock (_gate)
        {
            _isDraining = _steps.TryDequeue(out var step);
            return step;
        }
    }
}
