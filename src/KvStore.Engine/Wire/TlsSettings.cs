using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Engine.Wire;

/// <summary>
/// How connections are encrypted: <c>akka.remote.dot-netty.tcp.ssl</c>, with Akka.NET's keys and defaults. Which peers
/// a node trusts is decided by the operating system's trusted roots or, where it is given, by
/// <c>trusted-certificates-path</c> alone: a cluster with its own authority should not let in every holder of a public
/// certificate.
/// </summary>
/// <remarks>
/// DotNetty lacks <c>certificate.key-path</c>, for a certificate and key in PEM, <c>client-certificate</c> and
/// <c>trusted-certificates-path</c>. Certificates in the system's store, by thumbprint, are not read. Revocation is not
/// checked, as on DotNetty.
/// </remarks>
internal sealed class TlsSettings
{
    private const string Section = "akka.remote.dot-netty.tcp.ssl";

    private readonly FileValue<Certificates> _certificates;

    internal TlsSettings(
        X509Certificate2 certificate,
        X509Certificate2Collection? intermediates = null,
        X509Certificate2Collection? trusted = null)
        : this(new FileValue<Certificates>([], () => Certificates.Of(certificate, intermediates, trusted)))
    {
    }

    private TlsSettings(FileValue<Certificates> certificates) => _certificates = certificates;

    /// <summary>Told why certificates that were renewed can't be used; those from before stay.</summary>
    internal Action<Exception>? RenewalFailed
    {
        set => _certificates.Failed = value;
    }

    /// <summary><c>suppress-validation</c>: any certificate will do. For a first try, and for nothing else.</summary>
    internal bool SuppressesValidation { get; init; }

    /// <summary><c>require-mutual-authentication</c>: who connects must show a certificate as well.</summary>
    internal bool RequiresMutualAuthentication { get; init; } = true;

    /// <summary>
    /// <c>validate-certificate-hostname</c>: the certificate must be made out to the host that was dialled.
    /// </summary>
    internal bool ValidatesHostname { get; init; }

    /// <summary><c>kv.discovery.name</c>, which a certificate may have instead of a changing address.</summary>
    internal string? ServiceName { get; init; }

    /// <summary>Reads the section, and the files that it names.</summary>
    /// <exception cref="ConfigurationException">There is no certificate with a key, or a file cannot be
    /// read.</exception>
    internal static TlsSettings Read(Config config)
    {
        var own = CertificateFiles.Read(config, "certificate")
            ?? throw new ConfigurationException(
                $"{Section}.certificate.path is missing: enable-ssl needs a certificate with its key.");
        var asClient = CertificateFiles.Read(config, "client-certificate");
        var roots = Text(config, "trusted-certificates-path");
        string?[] files = [own.Path, own.KeyPath, asClient?.Path, asClient?.KeyPath, roots];
        return new TlsSettings(
            new FileValue<Certificates>([.. files.OfType<string>()], () => Load(own, asClient, roots)))
        {
            SuppressesValidation = config.GetBoolean($"{Section}.suppress-validation"),
            RequiresMutualAuthentication =
                config.GetBoolean($"{Section}.require-mutual-authentication", @default: true),
            ValidatesHostname = config.GetBoolean($"{Section}.validate-certificate-hostname"),
            ServiceName = config.GetString("kv.discovery.name"),
        };
    }

    internal SslClientAuthenticationOptions ForClient(string host, TlsVerdict verdict) => new()
    {
        TargetHost = host,
        ClientCertificateContext = _certificates.Current.AsClient,
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        CertificateChainPolicy = _certificates.Current.Trust?.Clone(),
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            verdict.Judge(this, certificate, chain, errors, mustHaveOne: true),
    };

    internal SslServerAuthenticationOptions ForServer(TlsVerdict verdict) => new()
    {
        ServerCertificateContext = _certificates.Current.Identity,
        ClientCertificateRequired = RequiresMutualAuthentication,
        CertificateRevocationCheckMode = X509RevocationMode.NoCheck,
        CertificateChainPolicy = _certificates.Current.Trust?.Clone(),
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
            verdict.Judge(this, certificate, chain, errors, RequiresMutualAuthentication),
    };

    private static Certificates Load(CertificateFiles ownFiles, CertificateFiles? clientFiles, string? roots)
    {
        var own = ownFiles.Load();
        var trusted = roots is null
            ? null
            : Load("trusted-certificates-path", roots, () => CertificateLoader.LoadTrusted(roots));
        var certificates = Certificates.Of(own[0], [.. own.Skip(1)], trusted);
        if (clientFiles?.Load() is not { } client)
            return certificates;
        return certificates with
        {
            AsClient = SslStreamCertificateContext.Create(client[0], [.. client.Skip(1)], offline: true),
        };
    }

    private static T Load<T>(string key, string path, Func<T> load)
    {
        try
        {
            return load();
        }
        catch (Exception e) when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new ConfigurationException($"{Section}.{key}: '{path}' cannot be used: {e.Message}", e);
        }
    }

    private static string? Text(Config config, string key) =>
        config.GetString($"{Section}.{key}") is { Length: > 0 } text ? text : null;

    private sealed record CertificateFiles(string Key, string Path, string? KeyPath, string? Password)
    {
        public static CertificateFiles? Read(Config config, string key) => Text(config, $"{key}.path") is { } path
            ? new(key, path, Text(config, $"{key}.key-path"), Text(config, $"{key}.password"))
            : null;

        public X509Certificate2Collection Load() =>
            TlsSettings.Load(Key, Path, () => CertificateLoader.Load(Path, KeyPath, Password));
    }

    /// <summary>
    /// The certificate that this node shows, and the authorities that it trusts; null where the system says that.
    /// </summary>
    private sealed record Certificates(SslStreamCertificateContext Identity, X509ChainPolicy? Trust)
    {
        /// <summary>The one that it shows when it connects.</summary>
        public SslStreamCertificateContext AsClient { get; init; } = Identity;

        public static Certificates Of(
            X509Certificate2 certificate, X509Certificate2Collection? intermediates, X509Certificate2Collection? trusted)
        {
            var identity = SslStreamCertificateContext.Create(certificate, intermediates, offline: true);
            if (trusted is not { Count: > 0 })
                return new Certificates(identity, Trust: null);
            var trust = new X509ChainPolicy
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust,
                RevocationMode = X509RevocationMode.NoCheck,
                DisableCertificateDownloads = true,
            };
            trust.CustomTrustStore.AddRange(trusted);
            return new Certificates(identity, trust);
        }
    }
}
