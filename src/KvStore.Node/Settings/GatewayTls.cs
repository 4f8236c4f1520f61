using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Node;

/// <summary>Whether clients show certificates.</summary>
public enum ClientCertificates
{
    /// <summary>They are not asked.</summary>
    None,

    /// <summary>They are asked, and get in without one too.</summary>
    Optional,

    /// <summary>Only those get in that show one of a trusted authority.</summary>
    Required,
}

/// <summary>The certificates of the gateway.</summary>
/// <param name="Identity">The node's own, with its key and those between it and the authority.</param>
/// <param name="Trusted">The authorities whose client certificates count.</param>
internal sealed record GatewayCertificates(SslStreamCertificateContext Identity, X509Certificate2Collection Trusted)
{
    /// <summary>When the node's certificate and its issuers expire.</summary>
    public DateTimeOffset[] Ends { get; } =
        CertificateEnds.Of(Identity.TargetCertificate, [.. Identity.IntermediateCertificates, .. Trusted]);

    public static GatewayCertificates Of(X509Certificate2Collection own, X509Certificate2Collection trusted) =>
        new(SslStreamCertificateContext.Create(own[0], [.. own.Skip(1)], offline: true), trusted);
}

/// <summary>TLS for clients; <c>kv.gateway.tls</c>.</summary>
public sealed record GatewayTls
{
    internal const string Section = "kv.gateway.tls";

    private GatewayTls(GatewayCertificateFiles certificates) => Certificates = certificates;

    /// <summary>Whose certificate this node shows, and whose it takes; read again when a file has changed.</summary>
    internal GatewayCertificateFiles Certificates { get; }

    /// <summary>A port of its own, 0 for any; null where the gateway's port speaks TLS, and nothing else.</summary>
    public int? Port { get; init; }

    /// <summary>Whether clients show certificates.</summary>
    public ClientCertificates ClientCertificates { get; init; }

    /// <summary>Whether a client is the user that its certificate's common name says.</summary>
    public bool NamesUsers { get; init; }

    /// <summary>Reads the section; null where it names no certificate.</summary>
    /// <exception cref="NodeSettingsException">A certificate can't be used, or a value is none.</exception>
    internal static GatewayTls? Read(Config config)
    {
        var port = Text(config, "port");
        var shown = Text(config, "client-certificates") switch
        {
            "none" => ClientCertificates.None,
            "optional" => ClientCertificates.Optional,
            "required" => ClientCertificates.Required,
            var other => throw new NodeSettingsException(
                $"{Section}.client-certificates is '{other}'; it may be none, optional or required."),
        };
        if (Text(config, "certificate-path") is not { Length: > 0 } path)
        {
            return port.Length == 0 && shown == ClientCertificates.None
                ? null
                : throw new NodeSettingsException(
                    $"{Section} needs a certificate with its key: {Section}.certificate-path is missing.");
        }
        var trusted = Text(config, "trusted-certificates-path");
        if (shown != ClientCertificates.None && trusted.Length == 0)
        {
            throw new NodeSettingsException(
                $"{Section}.client-certificates needs {Section}.trusted-certificates-path: otherwise any publicly "
                    + "issued certificate would be accepted.");
        }
        var paths = new CertificatePaths(path, Text(config, "key-path"), trusted);
        return new GatewayTls(new GatewayCertificateFiles(paths, Text(config, "password")))
        {
            Port = port.Length == 0 ? null : int.TryParse(port, out var number) && number is >= 0 and <= 65535
                ? number
                : throw new NodeSettingsException($"{Section}.port is '{port}'; it may be 0 to 65535, or empty."),
            ClientCertificates = shown,
            NamesUsers = config.ReadSwitch($"{Section}.user-by-common-name"),
        };
    }

    private static string Text(Config config, string key) => config.GetString($"{Section}.{key}") ?? "";
}
