using System.Security.Cryptography;
using System.Text;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Hocon;
using KvStore.Node;

namespace KvStore.Hosting.Configuration;

/// <summary>
/// Protects a peer port that has neither a secret nor certificates. A lone node requires its clients' password there.
/// A node that may have peers cannot, because their passwords may differ, so it reports the open port.
/// </summary>
/// <param name="HasCertificates">Whether TLS authenticates peers.</param>
/// <param name="MayRequirePassword">False if the settings prepare for peers, or the transport cannot ask.</param>
internal sealed record PeerAdmission(bool HasCertificates, bool MayRequirePassword)
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    /// <summary>With Redis's configuration, a lone node without a password admits no peer.</summary>
    private bool IsRedis { get; init; }

    /// <summary>Reads the user's settings, without any defaults.</summary>
    public static PeerAdmission Of(HoconObject chosen, bool isRedis = false)
    {
        var hasOwnTransport = ActorEngine.Transport(chosen) == TransportFeatures.Own;
        var mayRequire = hasOwnTransport && IsLone(chosen) && (isRedis || !chosen.Has($"{Tcp}.port"));
        return new(PeerPort.HasCertificates(chosen, hasOwnTransport), mayRequire) { IsRedis = isRedis };
    }

    /// <summary>Whether the user's settings neither look for peers nor invite any.</summary>
    public static bool IsLone(HoconObject chosen) =>
        chosen.GetStringList("akka.cluster.seed-nodes", []).Count == 0
        && chosen.GetString(DiscoverySettings.NameSetting, "") == ""
        && chosen.GetBoolean("kv.cluster.start-alone", true)
        && chosen.GetBoolean(PeerPort.ProtectedMode, true)
        && chosen.GetString(PeerPort.Secret, "") == ""
        && chosen.GetString($"{PeerPort.Secret}-file", "") == ""
        && !PeerPort.HasCertificates(chosen, ActorEngine.Transport(chosen) == TransportFeatures.Own);

    /// <summary>Returns the engine's configuration, and whether any process can then join.</summary>
    /// <param name="config">The node's complete configuration.</param>
    /// <param name="hasGateway">False if the gateway opens no port.</param>
    public (Config Config, bool IsOpen) Apply(Config config, bool hasGateway)
    {
        var isProtected = HasCertificates || config.GetString($"{Tcp}.secret", "") is { Length: > 0 };
        var password = ClientAccess.ReadPassword(config);
        if (password.Length == 0 && MayRequirePassword && (IsRedis || !hasGateway))
            password = RandomNumberGenerator.GetHexString(64);
        var isRequired = MayRequirePassword && !isProtected && password.Length > 0;
        if (isProtected || password.Length == 0)
            return (config, !isProtected);
        var added = ConfigurationFactory.ParseString($"""
            {Tcp}.hex-password = "{Convert.ToHexString(Encoding.UTF8.GetBytes(password))}"
            {Tcp}.require-password = {(isRequired ? "on" : "off")}
            """);
        return (added.WithFallback(config), !isRequired);
    }
}
