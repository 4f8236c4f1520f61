using KvStore.Client;

namespace KvStore.Migration.Connections;

/// <summary>Finds out whether a server has closed a plain connection because it expects TLS.</summary>
internal sealed class TlsProbe(Endpoint endpoint)
{
    /// <summary>It delays only an error message, and a server without TLS may never answer a handshake.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private Task<bool>? _result;

    /// <summary>Asks the server once, however many commands have failed.</summary>
    public Task<bool> IsMissingAsync()
    {
        if (endpoint.Access is not { Tls: false, Connect: null })
            return Task.FromResult(false);
        lock (_gate)
            return _result ??= ShowsCertificateAsync();
    }

    // Rejecting the certificate ends the handshake, so nothing is sent to a server that is not verified.
    private async Task<bool> ShowsCertificateAsync()
    {
        var isShown = false;
        var options = new KvClientOptions
        {
            UseTls = true,
            ConnectTimeout = Patience,
            CertificateCheck = (_, _, _, _) =>
            {
                isShown = true;
                return false;
            },
        };
        try
        {
            using var connection = await KvConnection.OpenAsync(new(endpoint.Host, endpoint.Port), options);
            return true;
        }
        catch (KvConnectionException)
        {
            return isShown;
        }
    }
}
