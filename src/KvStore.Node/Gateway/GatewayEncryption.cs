using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using KvStore.Loop;

namespace KvStore.Node.Gateway;

/// <summary>TLS on a port of the gateway: the handshake, and who is trusted.</summary>
internal static class GatewayEncryption
{
    // What a certificate may be used for, where it says that: to be a client.
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private const string CommonNameAttribute = "2.5.4.3";

    // A client that never finishes its handshake must not keep a socket.
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs the server's side of a handshake. If it fails, closes the connection and returns null.</summary>
    public static async Task<SslStream?> TryHandshakeAsync(
        NetworkStream network, GatewayTls tls, TimeProvider time, CancellationToken cancellation)
    {
        // The caller accepts other clients.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var (ssl, polled) = (new SslStream(network), network as ClientStream);
        try
        {
            using var timeout = new CancellationTokenSource(HandshakeTimeout, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            polled?.IsHandshaking = true;
            await ssl.AuthenticateAsServerAsync(Options(tls), either.Token);
            polled?.IsHandshaking = false;
            return ssl;
        }
        catch (Exception error) when (error is AuthenticationException or IOException or OperationCanceledException)
        {
            await ssl.DisposeAsync();
            return null;
        }
    }

    /// <summary>
    /// The one common name of a certificate; null where it has none, or several. No other field takes its place: an
    /// organisation that is called like a user is not that user.
    /// </summary>
    public static string? CommonName(X509Certificate2 certificate)
    {
        string?[] names =
        [
            .. certificate.SubjectName.EnumerateRelativeDistinguishedNames()
                .Where(static name => !name.HasMultipleElements
                    && name.GetSingleElementType().Value == CommonNameAttribute)
                .Select(static name => name.GetSingleElementValue()),
        ];
        return names is [var only] ? only : null;
    }

    /// <summary>The options of one handshake, with the current certificate.</summary>
    public static SslServerAuthenticationOptions Options(GatewayTls tls)
    {
        var certificates = tls.Certificates.Current;
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = certificates.Identity,
            ClientCertificateRequired = tls.ClientCertificates != ClientCertificates.None,
            CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => certificate is X509Certificate2 shown
                ? IsTrusted(shown, chain, certificates.Trusted)
                : tls.ClientCertificates != ClientCertificates.Required,
        };
    }

    // The system's authorities don't count, and revocation lists would have to be fetched.
    private static bool IsTrusted(X509Certificate2 certificate, X509Chain? sent, X509Certificate2Collection trusted)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.CustomTrustStore.AddRange(trusted);
        chain.ChainPolicy.ApplicationPolicy.Add(new(ClientAuthentication));
        if (sent is not null)
            chain.ChainPolicy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
        return chain.Build(certificate);
    }
}
