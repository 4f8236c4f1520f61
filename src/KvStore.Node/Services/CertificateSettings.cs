using KvStore.Commands.Views.Settings;
using KvStore.Serving.Views.Settings;

namespace KvStore.Node.Services;

/// <summary>
/// Redis's names for the files of TLS. CONFIG SET loads those of the gateway at once, even from the same paths, so that
/// a renewal hook learns whether they work. Used on the store's turn.
/// </summary>
internal static class CertificateSettings
{
    public static IEnumerable<Setting> Of(NodeSettings settings) =>
    [
        .. settings.Gateway?.Tls is { } tls ? OfGateway(tls) : Unset("tls-cert-file", "tls-key-file"),
        .. settings.PeerClient is { } client ? OfPeers(client) : [],
    ];

    private static Setting[] Unset(params string[] names) =>
        Array.ConvertAll(names, static name => Setting.Fixed(name, ""));

    // The transport reads these again whenever they change.
    private static Setting[] OfPeers(PeerClientCertificate client) =>
        [Setting.Fixed("tls-client-cert-file", client.Path), Setting.Fixed("tls-client-key-file", client.KeyPath)];

    private static Setting[] OfGateway(GatewayTls tls)
    {
        var paths = tls.Certificates.Paths;
        var commit = string? () =>
        {
            if (paths.Trusted.Length == 0 && tls.ClientCertificates != ClientCertificates.None)
                return "client certificates need tls-ca-cert-file";
            return tls.Certificates.TryUse(paths);
        };
        return
        [
            OfFile("tls-cert-file", () => paths.Certificate, path => paths = paths with { Certificate = path }, commit),
            OfFile("tls-key-file", () => paths.Key, path => paths = paths with { Key = path }, commit),
            OfFile("tls-ca-cert-file", () => paths.Trusted, path => paths = paths with { Trusted = path }, commit),
            Setting.Fixed("tls-auth-clients", tls.ClientCertificates switch
            {
                ClientCertificates.Required => "yes",
                ClientCertificates.Optional => "optional",
                _ => "no",
            }),
        ];
    }

    private static Setting OfFile(string name, Func<string> read, Action<string> write, Func<string?> commit)
    {
        return new Setting(name, read, Write) { Commit = commit }.In(RedisDirectives.PathOf(name), Quoted);

        string? Write(string path)
        {
            // CONFIG REWRITE could not keep it on one line.
            if (path.Any(char.IsControl))
                return "the path has a control character";
            write(path);
            return null;
        }
    }

    // HOCON and redis.conf escape alike.
    private static string Quoted(string path) =>
        $"\"{path.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
}
