namespace KvStore.Client;

/// <summary>
/// All subscriptions of a client, over a connection of their own, which is opened for the first. When it is lost, the
/// next one subscribes to the same.
/// </summary>
internal sealed class Subscriptions(KvClientOptions options, CancellationToken disposed)
{
    private readonly Endpoints _endpoints = new(options);
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Verb, KvValue Name), List<KvSubscription>> _all = [];
    private KvConnection? _connection;

    /// <summary>Completes when the client was disposed of and all subscriptions have ended.</summary>
    public Task Completion { get; private set; } = Task.CompletedTask;

    /// <summary>Subscribes, and returns when a node has confirmed it.</summary>
    public async Task<KvSubscription> AddAsync(string verb, KvValue name, CancellationToken cancellation)
    {
        ObjectDisposedException.ThrowIf(disposed.IsCancellationRequested, this);
        if (options.LocalNode?.Demand() is { } ended)
            throw ended;
        var subscription = new KvSubscription(this, verb, name, options.MaxMessages);
        lock (_gate)
        {
            if (_all.TryGetValue((verb, name), out var others))
                others.Add(subscription);
            else
                _all.Add((verb, name), [subscription]);
            if (Completion.IsCompleted)
                Completion = RunAsync();
            else if (_connection is not null)
                _ = SubscribeAsync(_connection, verb, name);
        }
        try
        {
            await subscription.Confirmed.WaitAsync(options.FailOverTimeout, options.TimeoutClock, cancellation)
                .ConfigureAwait(false);
            return subscription;
        }
        catch (Exception error)
        {
            await subscription.DisposeAsync().ConfigureAwait(false);
            if (error is not TimeoutException)
                throw;
            throw new KvConnectionException(
                $"no node accepted the subscription within {options.FailOverTimeout.TotalSeconds:0.#} s: "
                    + _endpoints.Problems);
        }
    }

    /// <summary>Ends a subscription; the last one to a channel tells the node.</summary>
    public void Remove(KvSubscription subscription)
    {
        var (verb, name) = (subscription.Verb, subscription.Name);
        lock (_gate)
        {
            if (!_all.TryGetValue((verb, name), out var others) || !others.Remove(subscription) || others.Count > 0)
                return;
            _all.Remove((verb, name));
            _connection?.TrySend(new Errand([verb == "SUBSCRIBE" ? "UNSUBSCRIBE" : "PUNSUBSCRIBE", name]));
        }
    }

    private async Task RunAsync()
    {
        // Not within the lock of who subscribed first.
        await Task.Yield();
        try
        {
            while (true)
            {
                var connection = await _endpoints.ConnectAsync(OnPush, disposed).ConfigureAwait(false);
                lock (_gate)
                {
                    _connection = connection;
                    foreach (var (verb, name) in _all.Keys)
                        _ = SubscribeAsync(connection, verb, name);
                }
                await connection.Retired.WaitAsync(disposed).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException)
        {
            // The client is being disposed of.
        }
        lock (_gate)
        {
            _connection?.Dispose();
            foreach (var subscription in _all.Values.SelectMany(static s => s))
                subscription.End(error: null);
            _all.Clear();
        }
    }

    private async Task SubscribeAsync(KvConnection connection, string verb, KvValue name)
    {
        try
        {
            await connection.SendUntracedAsync([verb, name], CancellationToken.None).ConfigureAwait(false);
            foreach (var subscription in Of(verb, name))
                subscription.Confirm();
        }
        catch (KvErrorException error)
        {
            foreach (var subscription in Of(verb, name))
            {
                Remove(subscription);
                subscription.End(error);
            }
        }
        catch (KvException)
        {
            // The next connection subscribes again.
        }
    }

    // message = "message" channel payload | "pmessage" pattern channel payload
    private ValueTask OnPush(Reply push)
    {
        var isOfPattern = push.Items.Count == 4 && push.Items[0].Bytes.Span.SequenceEqual("pmessage"u8);
        if (!isOfPattern && !(push.Items.Count == 3 && push.Items[0].Bytes.Span.SequenceEqual("message"u8)))
            return ValueTask.CompletedTask;
        var message = new KvMessage(push.Items[^2].Value, push.Items[^1].Value);
        foreach (var subscription in Of(isOfPattern ? "PSUBSCRIBE" : "SUBSCRIBE", push.Items[1].Value))
        {
            if (!subscription.TryAdd(message))
                Remove(subscription);
        }
        return ValueTask.CompletedTask;
    }

    private KvSubscription[] Of(string verb, KvValue name)
    {
        lock (_gate)
            return _all.TryGetValue((verb, name), out var subscriptions) ? [.. subscriptions] : [];
    }
}
