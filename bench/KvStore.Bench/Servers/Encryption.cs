using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Bench.Servers;

/// <summary>Contenders that are measured at a TLS port, all with the same certificate.</summary>
internal static class Encryption
{
    public static IEnumerable<Contender> Contenders =>
    [
        .. Peer.RedisAndValkey.Select(Redis),
        Garnet(),
        KvStore("KvStore", Contender.HostPath) with { OnBuild = static program => KvStore("KvStore (base)", program) },
    ];

    private static Contender Redis(Peer peer) => WithTlsPort(peer.Name, peer.Program, (port, certificate, key) =>
        Contender.Redis(
            peer, peer.Name, 0, "--tls-port", $"{port}", "--tls-cert-file", certificate, "--tls-key-file", key,
            "--tls-ca-cert-file", certificate, "--tls-auth-clients", "no"));

    private static Contender KvStore(string name, string program) =>
        WithTlsPort(name, program, (port, certificate, key) => Contender.KvStoreAt(
            program,
            name,
            1,
            [
                "kv.durability=off", $"kv.gateway.tls.port={port}",
                $"kv.gateway.tls.certificate-path=\"{certificate}\"", $"kv.gateway.tls.key-path=\"{key}\"",
            ]));

    // Garnet has one port, so there is no plain one to PING. With a PEM certificate, its "password" is the key's path.
    private static Contender Garnet() => new(Peer.Garnet.Name, Peer.Garnet.Program, static async launcher =>
    {
        var (certificate, key) = PathsOf(launcher);
        string[] arguments =
        [
            "--tls", "--cert-file-name", certificate, "--cert-password", key, "--client-certificate-required", "false",
        ];
        var server = await Contender.Garnet(Launcher.AwaitListeningAsync, arguments).StartAsync(launcher);
        return server with { TlsPort = server.Port };
    });

    private static Contender WithTlsPort(string name, string program, Func<int, string, string, Contender> make) =>
        new(name, program, async launcher =>
        {
            var (port, (certificate, key)) = (launcher.ReservePort(), PathsOf(launcher));
            return await make(port, certificate, key).StartAsync(launcher) with { TlsPort = port };
        });

    private static (string Certificate, string Key) PathsOf(Launcher launcher)
    {
        var folder = launcher.FolderOf("certificates");
        var (certificate, key) = (Path.Combine(folder, "node.pem"), Path.Combine(folder, "node.key"));
        if (!File.Exists(certificate))
            Create(certificate, key);
        return (certificate, key);
    }

    private static void Create(string certificatePath, string keyPath)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=bench", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(certificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(keyPath, key.ExportPkcs8PrivateKeyPem());
    }
}
