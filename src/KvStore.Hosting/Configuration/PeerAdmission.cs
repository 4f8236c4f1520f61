using System.Security.Cryptography;
using System.Text;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Hocon;
using KvStore.Node;

namespace KvStore.Hosting.Configuration;

/// <summary>
/// Protects a peer port that has neither a secret nor certificates, and so is on loopback. A node requires its clients'
/// password there. One that restricts its clients by other means admits no peer, or is refused if it expects any.
/// </summary>
/// <param name="HasCertificates">Whether TLS authenticates peers.</param>
/// <param name="MayRequirePassword">False without protected mode, or if the transport cannot ask.</param>
internal sealed record PeerAdmission(bool HasCertificates, bool MayRequirePassword)
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    private bool IsProtectedMode { get; init; }

    private bool ExpectsPeers { get; init; }

    private bool HasChosenPort { get; init; }

    /// <summary>With Redis's configuration, a lone node without a password admits no peer.</summary>
    private bool IsRedis { get; init; }

    /// <summary>Reads the user's settings, without any defaults.</summary>
    public static PeerAdmission Of(HoconObject chosen, bool isRedis = false)
    {
        var hasOwnTransport = ActorEngine.Transport(chosen) == TransportFeatures.Own;
        var isProtectedMode = chosen.GetBoolean(PeerPort.ProtectedMode, true);
        return new(PeerPort.HasCertificates(chosen, hasOwnTransport), hasOwnTransport && isProtectedMode)
        {
            IsProtectedMode = isProtectedMode,
            ExpectsPeers = !IsLone(chosen),
            HasChosenPort = chosen.Has($"{Tcp}.port"),
            IsRedis = isRedis,
        };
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
    /// <param name="settings">The settings that were read from it.</param>
    /// <exception cref="NodeSettingsException">The peer port would bypass the clients' logins.</exception>
    public (Config Config, bool IsOpen) Apply(Config config, NodeSettings settings)
    {
        if (HasCertificates || HasSecret(config))
            return (config, false);
        var password = ClientAccess.ReadPassword(config);
        if (password.Length == 0 && AdmitsNoPeer(settings))
            password = RandomNumberGenerator.GetHexString(64);
        var isRequired = MayRequirePassword && password.Length > 0;
        if (!isRequired && IsProtectedMode && ClientAccess.IsRestricted(settings))
        {
            throw new NodeSettingsException(
                "clients must log in, but any program that reaches the peer port could join and access all data: give "
                    + $"all nodes {(MayRequirePassword ? $"the same {PeerPort.Secret}-file" : "mutual TLS")} "
                    + $"(docs/operations/security.md), or set {PeerPort.ProtectedMode} = off");
        }
        if (password.Length == 0)
            return (config, true);
        var added = ConfigurationFactory.ParseString($"""
            {Tcp}.hex-password = "{Convert.ToHexString(Encoding.UTF8.GetBytes(password))}"
            {Tcp}.require-password = {(isRequired ? "on" : "off")}
            """);
        return (added.WithFallback(config), !isRequired);
    }

    /// <summary>Whether a cluster needs a secret, because its clients are restricted without a password.</summary>
    public static bool LacksSecret(Config config, NodeSettings settings) =>
        !HasSecret(config) && ClientAccess.ReadPassword(config).Length == 0 && ClientAccess.IsRestricted(settings);

    private static bool HasSecret(Config config) => config.GetString($"{Tcp}.secret", "") is { Length: > 0 };

    private bool AdmitsNoPeer(NodeSettings settings)
    {
        if (!MayRequirePassword || ExpectsPeers)
            return false;
        var isPrivate = settings.Gateway is not { Listens: true } && !HasChosenPort;
        return IsRedis || isPrivate || ClientAccess.IsRestricted(settings);
    }
}
