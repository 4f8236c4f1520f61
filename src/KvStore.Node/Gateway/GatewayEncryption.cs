using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace KvStore.Node.Gateway;

/// <summary>TLS on a port of the gateway: the handshake, and who is trusted.</summary>
internal static class GatewayEncryption
{
    // What a certificate may be used for, where it says that: to be a client.
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private const string CommonNameAttribute = "2.5.4.3";

    // A client that never finishes its handshake must not keep a socket.
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Has the port speak TLS. Kestrel's <c>UseHttps</c> would suspend and resume four nested reads for each request.
    /// </summary>
    public static void Encrypt(this ListenOptions listen, GatewayTls tls, TimeProvider time) =>
        listen.Use(next => transport => ServeAsync(transport, next, tls, time));

    /// <summary>The common name in the certificate that a client has shown; null without one.</summary>
    public static string? CommonName(ConnectionContext transport) =>
        transport.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate
            ? CommonName(certificate)
            : null;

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

    private static async Task ServeAsync(
        ConnectionContext transport, ConnectionDelegate next, GatewayTls tls, TimeProvider time)
    {
        var records = new TlsRecordStream(transport.Transport);
        await using var ssl = new SslStream(records);
        try
        {
            using var timeout = new CancellationTokenSource(HandshakeTimeout, time);
            await ssl.AuthenticateAsServerAsync(Options(tls), timeout.Token);
        }
        catch (Exception error) when (error is AuthenticationException or IOException or OperationCanceledException)
        {
            return;
        }
        transport.Features.Set<ITlsConnectionFeature>(
            new TlsConnectionFeature { ClientCertificate = ssl.RemoteCertificate as X509Certificate2 });
        transport.Transport = new Plaintext(new TlsReader(ssl, records), new TlsWriter(ssl, records.Output));
        await next(transport);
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

    private sealed record Plaintext(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
