namespace KvStore.Client;

/// <summary>Has the connections of a <see cref="KvClient"/> go on at its endpoints, in their order.</summary>
internal sealed class ClientNodes(KvClient client, bool isShared) : INodeChoice
{
    private readonly KvClientOptions _options = client.Options;

    public int Count => _options.Endpoints.Count;

    /// <summary>The client then also skips the nodes that refuse writes, and counts its timeout once.</summary>
    public bool ReconnectsItself => isShared;

    public bool ChecksNodes => true;

    public KvEndpoint After(KvEndpoint last, bool mayStay) =>
        mayStay ? last : _options.Endpoints[(_options.Endpoints.IndexOf(last) + 1) % Count];

    // Another cluster may listen at an advertised address.
    public async Task CheckAsync(KvEndpoint node, CancellationToken cancellation)
    {
        if (_options.Advertised.Count == 0)
            return;
        var endpoints = new Endpoints(_options);
        var connection = await endpoints.TryConnectAsync(node, cancellation).ConfigureAwait(false)
            ?? throw new KvConnectionException(endpoints.Problems);
        await connection.DisposeAsync().ConfigureAwait(false);
    }

    public void OnFailOver(FailOver failOver)
    {
        if (isShared && failOver.To != failOver.From)
            client.InvalidateCursors();
        FailOverReports.Report(failOver, _options.Logger);
    }
}
