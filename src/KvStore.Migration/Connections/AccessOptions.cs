using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Connections;

/// <summary>
/// The user as which a connection logs in, and whether it speaks TLS. Options are called as redis-cli calls them.
/// </summary>
internal sealed record AccessOptions
{
    /// <summary>Where redis-cli looks for a password too.</summary>
    public const string PasswordVariable = "REDISCLI_AUTH";

    /// <summary>The user; the default one where only a password is given.</summary>
    public string User { get; init; } = "default";

    /// <summary>The password; null for no login.</summary>
    public string? Password { get; init; } = Environment.GetEnvironmentVariable(PasswordVariable);

    /// <summary>Speak TLS.</summary>
    public bool Tls { get; init; }

    /// <summary>A PEM file with the authorities that a server's certificate may be of; null for the system's.</summary>
    public string? Authorities { get; init; }

    /// <summary>A PEM file with the certificate that is shown to the server; null for none.</summary>
    public string? Certificate { get; init; }

    /// <summary>A PEM file with its key.</summary>
    public string? Key { get; init; }

    /// <summary>Take any certificate of the server.</summary>
    public bool IsInsecure { get; init; }

    /// <summary>Connects to a node in this process, instead of the endpoint.</summary>
    public Func<Stream>? Connect { get; init; }

    /// <summary>What the client library is told of it.</summary>
    /// <param name="timeout">How long the node may take to accept a connection.</param>
    /// <exception cref="NoConnectionException">A file has no certificate, or can't be read.</exception>
    public KvClientOptions Options(TimeSpan timeout)
    {
        try
        {
            return new KvClientOptions
            {
                User = User,
                Password = Password,
                UseTls = Tls,
                Certificate = Certificate is null ? null : CertificateLoader.LoadPem(Certificate, Key),
                CertificateCheck = IsInsecure ? static (_, _, _, _) => true : CheckByAuthorities(),
                ConnectCallback = Connect is null ? null : (_, _) => new(Connect()),
                ConnectTimeout = timeout,
                ReplyTimeout = Timeout.InfiniteTimeSpan,
            };
        }
        catch (Exception error) when (error is CryptographicException or IOException or UnauthorizedAccessException)
        {
            throw new NoConnectionException($"can't load a certificate: {error.Message}");
        }
    }

    private RemoteCertificateValidationCallback? CheckByAuthorities()
    {
        if (Authorities is null)
            return null;
        var trusted = CertificateLoader.ReadPem(Authorities);
        return (_, certificate, sent, errors) =>
        {
            // That the system does not know the authority is what this is for; another host's certificate is refused.
            if (certificate is null || (errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != SslPolicyErrors.None)
                return false;
            using var chain = new X509Chain();
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            chain.ChainPolicy.CustomTrustStore.AddRange(trusted);
            if (sent is not null)
                chain.ChainPolicy.ExtraStore.AddRange(sent.ChainPolicy.ExtraStore);
            return chain.Build((X509Certificate2)certificate);
        };
    }
}
