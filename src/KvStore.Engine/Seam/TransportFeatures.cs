namespace KvStore.Engine.Seam;

/// <summary>The security settings that a transport between nodes reads.</summary>
/// <param name="Title">Its name in an error message.</param>
/// <param name="SecretSetting">The path at which it reads the cluster secret; null where it has none.</param>
/// <param name="HonoursTls">Whether it reads the TLS setting of that path.</param>
public sealed record TransportFeatures(string Title, string? SecretSetting, Func<string, bool> HonoursTls)
{
    /// <summary>The setting that selects the transport.</summary>
    public const string Setting = "kv.cluster.transport";

    private const string Tcp = "akka.remote.dot-netty.tcp";

    /// <summary>KvStore's own transport.</summary>
    public static TransportFeatures Own { get; } = new(
        "the kvstore transport",
        $"{Tcp}.secret",
        static path => path is $"{Tcp}.ssl.certificate.path" or $"{Tcp}.ssl.certificate.password"
            or $"{Tcp}.ssl.certificate.key-path" or $"{Tcp}.ssl.trusted-certificates-path"
            or $"{Tcp}.ssl.require-mutual-authentication" or $"{Tcp}.ssl.validate-certificate-hostname"
            or $"{Tcp}.ssl.suppress-validation" or $"{Tcp}.ssl.client-certificate.path"
            or $"{Tcp}.ssl.client-certificate.key-path" or $"{Tcp}.ssl.client-certificate.password");
}
