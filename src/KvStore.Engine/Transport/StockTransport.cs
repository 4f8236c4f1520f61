using Akka.Remote;
using KvStore.Engine.Seam;

namespace KvStore.Engine.Transport;

/// <summary>Akka.NET's stock transport, for <c>kv.cluster.transport = dotnetty</c>.</summary>
internal static class StockTransport
{
    /// <summary>Its settings, which <see cref="PeerTransport"/> reads too.</summary>
    public const string Section = "akka.remote.dot-netty.tcp";

    public const string TransportClass = "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote";

    // Akka.NET reads it, though its reference configuration has it in a comment only.
    private const string KeyStorageFlags = $"{Section}.ssl.certificate.flags";

    private static readonly Lazy<Config> Reference = new(
        static () => ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf"));

    /// <summary>Its TLS settings differ between versions, so the loaded version's reference decides.</summary>
    public static TransportFeatures Features { get; } = new(
        "the dotnetty transport",
        SecretSetting: null,
        static path => path == KeyStorageFlags || Reference.Value.HasPath(path));

    /// <summary>The address that it will have; null where the system chooses the port.</summary>
    public static Address? Address(Config config, string systemName)
    {
        var tcp = config.GetConfig(Section);
        var port = tcp.GetInt("public-port") is > 0 and var shown ? shown : tcp.GetInt("port");
        var host = tcp.GetString("public-hostname") is { Length: > 0 } name ? name : tcp.GetString("hostname");
        var protocol = tcp.GetBoolean("enable-ssl") ? "akka.ssl.tcp" : "akka.tcp";
        return port == 0 ? null : new Address(protocol, systemName, host, port);
    }
}
