using KvStore.Commands.Sessions;
using KvStore.Commands.Views.Health;

namespace KvStore.Node.Observation;

/// <summary>Reports a node that restricts its clients but admits any peer, at its start and to the doctor.</summary>
internal static class OpenPeerPort
{
    public static Concern Concern { get; } = new(
        "security",
        "clients are restricted, but any program that reaches the peer port can join and access all data",
        "give all nodes kv.cluster.secret or mutual TLS (docs/operations/security.md)") { IsAdvice = true };

    /// <summary>Whether the concern applies.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="gateway">Knows of a password that was set at run time; null before it is bound.</param>
    public static bool Applies(NodeSettings settings, ILocalGateway? gateway) => settings.IsPeerPortOpen
        && (settings.Gateway is { Listens: false } or { Tls.ClientCertificates: ClientCertificates.Required }
            || (settings.Users.TryGetValue(User.Default, out var user) && !user.IsOpen)
            || settings.ProtectedDefault is not null
            || gateway is { NeedsLogin: true });
}
