using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Cli.Certificates;

/// <summary>
/// An authority of a cluster's own, as <c>ca.pem</c> and <c>ca.key</c> in a folder. A person who has the key can make
/// nodes. It is there to begin with; an organisation that has an authority uses that.
/// </summary>
internal sealed class CertificateAuthority : IDisposable
{
    private const int AuthorityYears = 10;
    private const int NodeYears = 1;

    /// <summary>Nodes whose clocks are behind take a new certificate too.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromHours(1);

    private readonly string _folder;
    private readonly X509Certificate2 _root;

    private CertificateAuthority(string folder, X509Certificate2 root) => (_folder, _root) = (folder, root);

    /// <summary>The one that is in the folder, or a new one.</summary>
    /// <exception cref="IOException">Only one of its files is there, or the folder can't be written.</exception>
    public static CertificateAuthority OpenOrCreate(string folder, DateTimeOffset now)
    {
        Directory.CreateDirectory(folder);
        var (certificate, key) = (Path.Combine(folder, "ca.pem"), Path.Combine(folder, "ca.key"));
        if (File.Exists(certificate) && File.Exists(key))
            return new CertificateAuthority(folder, CertificateLoader.LoadPem(certificate, key));
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kvstore authority", own, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority(0));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        var root = request.CreateSelfSigned(now - ClockSkew, now.AddYears(AuthorityYears));
        Write(key, own.ExportPkcs8PrivateKeyPem(), isSecret: true);
        Write(certificate, root.ExportCertificatePem(), isSecret: false);
        return new CertificateAuthority(folder, root);
    }

    /// <summary>Writes <c>HOST.pem</c> and <c>HOST.key</c>, a node's certificate and its key.</summary>
    /// <exception cref="IOException">They are there already.</exception>
    public void Issue(string host, DateTimeOffset now)
    {
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", own, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        if (IPAddress.TryParse(host, out var address))
            names.AddIpAddress(address);
        else
            names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForEndEntity());
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        // A node is both: it calls the others, and is called.
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(
            [new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")], critical: false));
        var (until, longest) = (now.AddYears(NodeYears), new DateTimeOffset(_root.NotAfter));
        until = until < longest ? until : longest;
        using var certificate = request.Create(_root, now - ClockSkew, until, RandomNumberGenerator.GetBytes(16));
        Write(Path.Combine(_folder, $"{host}.key"), own.ExportPkcs8PrivateKeyPem(), isSecret: true);
        Write(Path.Combine(_folder, $"{host}.pem"), certificate.ExportCertificatePem(), isSecret: false);
    }

    /// <inheritdoc/>
    public void Dispose() => _root.Dispose();

    // Never over a file that is there: a key that is lost takes its certificate with it.
    private static void Write(string path, string text, bool isSecret)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (isSecret && !OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        using var writer = new StreamWriter(path, options);
        writer.WriteLine(text);
    }
}
