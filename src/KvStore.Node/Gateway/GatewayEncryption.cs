using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace KvStore.Node.Gateway;

/// <summary>Has Kestrel speak TLS on a port of the gateway.</summary>
internal static class GatewayEncryption
{
    // What a certificate may be used for, where it says that: to be a client.
    private const string ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private const string CommonNameAttribute = "2.5.4.3";

    /// <summary>Kestrel's middleware asks for services that exist in a web application only.</summary>
    public static void Prepare(KestrelServerOptions options)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore();
        options.ApplicationServices = builder.Build().Services;
    }

    /// <summary>Has the port speak TLS.</summary>
    public static void Encrypt(this ListenOptions listen, GatewayTls tls)
    {
        // Kestrel would offer the versions of HTTP to clients that ask for a protocol.
        listen.Protocols = HttpProtocols.Http1;
        listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => ValueTask.FromResult(Options(tls)) });
    }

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
