using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Node;

/// <summary>The files of a certificate, its key and the trusted authorities. The last two may be empty.</summary>
internal sealed record CertificatePaths(string Certificate, string Key, string Trusted);

/// <summary>Follows the files of the gateway's certificates, which CONFIG SET may exchange for others.</summary>
internal sealed class GatewayCertificateFiles
{
    private readonly string _password;

    // Written on the store's turn, and read by handshakes on any thread.
    private volatile FileValue<GatewayCertificates> _files;

    /// <summary>Loads the files.</summary>
    /// <exception cref="NodeSettingsException">A file can't be used.</exception>
    public GatewayCertificateFiles(CertificatePaths paths, string password)
    {
        (Paths, _password) = (paths, password);
        _files = Follow(paths);
    }

    public CertificatePaths Paths { get; private set; }

    /// <summary>Told why files that have changed can't be used.</summary>
    public Action<Exception>? Failed { get; set; }

    /// <summary>The certificates, read again if a file has changed. Any thread.</summary>
    public GatewayCertificates Current => _files.Current;

    /// <summary>Loads files for new connections. Returns null, or why the former certificates stay.</summary>
    public string? TryUse(CertificatePaths paths)
    {
        try
        {
            _files = Follow(paths);
            Paths = paths;
            return null;
        }
        catch (NodeSettingsException error)
        {
            return error.Message.ReplaceLineEndings(" ");
        }
    }

    private FileValue<GatewayCertificates> Follow(CertificatePaths paths)
    {
        string[] files = [paths.Certificate, paths.Key, paths.Trusted];
        return new([.. files.Where(static file => file.Length > 0)], () => Load(paths))
        {
            Failed = error => Failed?.Invoke(error),
        };
    }

    private GatewayCertificates Load(CertificatePaths paths)
    {
        var (path, keyPath, trusted) = paths;
        return GatewayCertificates.Of(
            Use("certificate-path", path, () => CertificateLoader.Load(path, keyPath, _password)),
            trusted.Length == 0
                ? []
                : Use("trusted-certificates-path", trusted, () => CertificateLoader.LoadTrusted(trusted)));
    }

    private static X509Certificate2Collection Use(string key, string path, Func<X509Certificate2Collection> load)
    {
        try
        {
            return load();
        }
        catch (Exception e)
            when (e is CryptographicException or IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new NodeSettingsException($"{GatewayTls.Section}.{key}: '{path}' can't be used: {e.Message}", e);
        }
    }
}
