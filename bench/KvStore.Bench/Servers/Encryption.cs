using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Bench.Servers;

/// <summary>Contenders with a port for TLS beside the open one, at which they are measured.</summary>
internal static class Encryption
{
    public static Contender Redis(string name) => Of(name, "redis-server", static (name, port, certificate, key) =>
        Contender.Redis(
            name, 0, "--tls-port", $"{port}", "--tls-cert-file", certificate, "--tls-key-file", key,
            "--tls-ca-cert-file", certificate, "--tls-auth-clients", "no"));

    public static Contender KvStore(string name, string program) =>
        Of(name, program, static (name, port, certificate, key) =>
        Contender.KvStore(
            name, 1, "kv.durability=off", $"kv.gateway.tls.port={port}",
            $"kv.gateway.tls.certificate-path=\"{certificate}\"", $"kv.gateway.tls.key-path=\"{key}\""));

    private static Contender Of(string name, string program, Func<string, int, string, string, Contender> make) =>
        new(name, program, async launcher =>
        {
            var (port, folder) = (launcher.ReservePort(), launcher.FolderOf("certificates"));
            var (certificate, key) = (Path.Combine(folder, "node.pem"), Path.Combine(folder, "node.key"));
            if (!File.Exists(certificate))
                Create(certificate, key);
            return await make(name, port, certificate, key).StartAsync(launcher) with { TlsPort = port };
        });

    private static void Create(string certificatePath, string keyPath)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=bench", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(certificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(keyPath, key.ExportPkcs8PrivateKeyPem());
    }
}
