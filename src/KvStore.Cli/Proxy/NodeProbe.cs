using KvStore.Client;

namespace KvStore.Cli.Proxy;

/// <summary>One node's last report of itself and the leaders.</summary>
internal sealed class NodeProbe(KvEndpoint node, KvClientOptions options) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private KvConnection? _connection;

    public KvEndpoint Node => node;

    /// <summary>False if it could not be reached, was silent, or does not serve.</summary>
    public bool Answers { get; private set; }

    public string Id { get; private set; } = "";

    /// <summary>The ids of the groups' leaders.</summary>
    public IReadOnlySet<string> Leaders { get; private set; } = new HashSet<string>(StringComparer.Ordinal);

    public bool Leads => Leaders.Contains(Id);

    /// <summary>How many times in a row it has not named the leader that the most nodes follow.</summary>
    public int Strays { get; set; }

    /// <summary>Its error, if the proxy's own login may not ask.</summary>
    public string? Refusal { get; private set; }

    public async Task AskAsync(CancellationToken stop)
    {
        using var patience = new CancellationTokenSource(Patience, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, stop);
        try
        {
            _connection ??= await KvConnection.OpenAsync(node, options, onPush: null, either.Token);
            await _connection.SendUntracedAsync(["PING"], either.Token);
            // Each further refusal would be an entry in the ACL log.
            if (Refusal is null)
            {
                Id = await LeaderSearch.IdAsync(_connection, either.Token);
                Leaders = await LeaderSearch.LeadersAsync(_connection, either.Token);
            }
            Answers = true;
        }
        catch (KvErrorException error) when (error.Code is "NOAUTH" or "NOPERM" or "ERR")
        {
            (Answers, Refusal) = (true, error.Message);
        }
        catch (Exception error) when (error is KvException or OperationCanceledException)
        {
            Dispose();
            (Answers, Leaders) = (false, new HashSet<string>(StringComparer.Ordinal));
        }
    }

    public void Dispose()
    {
        _connection?.Dispose();
        _connection = null;
    }
}
