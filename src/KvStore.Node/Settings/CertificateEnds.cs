using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Node;

/// <summary>Finds when a node's certificate expires, and then when each of its issuers does.</summary>
internal static class CertificateEnds
{
    public const string PeerSection = "akka.remote.dot-netty.tcp.ssl";

    /// <summary>Longer than real chains; it ends a loop of authorities that signed each other.</summary>
    private const int MaxChain = 8;

    /// <summary>Ignores unrelated and superseded authorities, which a bundle may keep after they expire.</summary>
    public static DateTimeOffset[] Of(X509Certificate2 own, IReadOnlyList<X509Certificate2> authorities)
    {
        List<X509Certificate2> chain = [own];
        while (chain.Count < MaxChain
            && chain[^1].Issuer != chain[^1].Subject
            && authorities.Where(c => c.Subject == chain[^1].Issuer).MaxBy(static c => c.NotAfter) is { } issuer)
            chain.Add(issuer);
        return [.. chain.Select(static c => new DateTimeOffset(c.NotAfter.ToUniversalTime()))];
    }

    /// <summary>The files of one certificate of TLS between nodes; null if there are none.</summary>
    public static (string Certificate, string Key)? FilesOfPeers(Config config, string name) =>
        config.GetBoolean("akka.remote.dot-netty.tcp.enable-ssl")
        && config.GetString($"{PeerSection}.{name}.path") is { Length: > 0 } path
            ? (path, config.GetString($"{PeerSection}.{name}.key-path") ?? "")
            : null;

    /// <summary>Follows the files of TLS between nodes as the transport does; null if there are none.</summary>
    public static FileValue<DateTimeOffset[]>? OfPeers(Config config, string name = "certificate")
    {
        string Text(string key) => config.GetString($"{PeerSection}.{key}") ?? "";
        if (FilesOfPeers(config, name) is not var (path, keyPath))
            return null;
        var (password, roots) = (Text($"{name}.password"), Text("trusted-certificates-path"));
        // DotNetty keeps the certificate that it started with.
        string[] watched = config.GetString("kv.cluster.transport") == "dotnetty" ? [] : [path, keyPath, roots];
        try
        {
            return new([.. watched.Where(static file => file.Length > 0)], () =>
            {
                var all = CertificateLoader.Load(path, keyPath, password);
                if (roots.Length > 0)
                    all.AddRange(CertificateLoader.LoadTrusted(roots));
                return Of(all[0], [.. all]);
            });
        }
        catch (Exception e)
            when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The certificate is in the system's store, or the transport is about to report this error.
            return null;
        }
    }
}
