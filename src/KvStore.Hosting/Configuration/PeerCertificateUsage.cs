using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Hosting.Configuration;

/// <summary>
/// Warns of a certificate that peers will refuse for its extended key usage. Public authorities issue certificates only
/// for servers, but a node is also a client of its peers. A node without peers works with one, so the start goes on.
/// </summary>
internal static class PeerCertificateUsage
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Own = $"{Tcp}.ssl.certificate";
    private const string Client = $"{Tcp}.ssl.client-certificate";
    private const string Mutual = $"{Tcp}.ssl.require-mutual-authentication";
    private const string ServerAuth = "1.3.6.1.5.5.7.3.1";
    private const string ClientAuth = "1.3.6.1.5.5.7.3.2";
    private const string AnyUsage = "2.5.29.37.0";

    public static IEnumerable<string> Warnings(Config config)
    {
        if (!config.GetBoolean($"{Tcp}.enable-ssl") || config.GetBoolean($"{Tcp}.ssl.suppress-validation"))
            yield break;
        if (Lacks(config, Own, ServerAuth))
            yield return $"{Own}.path lacks the extended key usage serverAuth, so no peer can connect to this node; "
                + "use a certificate that has it";
        var shown = config.GetString($"{Client}.path") is { Length: > 0 } ? Client : Own;
        if (config.GetBoolean(Mutual, @default: true) && Lacks(config, shown, ClientAuth))
            yield return $"{shown}.path lacks the extended key usage clientAuth, so peers will refuse this node; name "
                + $"a certificate that has it in {Client}.path and key-path (tls-client-cert-file and "
                + $"tls-client-key-file), or give all nodes a cluster secret and set {Mutual} = off";
    }

    // A certificate without the extension has every usage.
    private static bool Lacks(Config config, string section, string usage)
    {
        string Text(string key) => config.GetString($"{section}.{key}") ?? "";
        try
        {
            var chain = CertificateLoader.Load(Text("path"), Text("key-path"), Text("password"));
            var listed = chain[0].Extensions.OfType<X509EnhancedKeyUsageExtension>().FirstOrDefault();
            var lacks = listed?.EnhancedKeyUsages is { } usages && usages[usage] is null && usages[AnyUsage] is null;
            foreach (var each in chain)
                each.Dispose();
            return lacks;
        }
        catch (Exception error) when (error is CryptographicException or IOException or UnauthorizedAccessException)
        {
            // It is in the system's store, or TlsCheck has reported this.
            return false;
        }
    }
}
