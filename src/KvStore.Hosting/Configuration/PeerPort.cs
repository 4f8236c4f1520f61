using System.Net;
using System.Text.Json;
using KvStore.Hocon;

namespace KvStore.Hosting.Configuration;

/// <summary>
/// Who may connect to the port between nodes. A member may read and write everything, and so may a program that can
/// become one; so the port is on loopback, unless the cluster knows its nodes by a secret or by certificates.
/// </summary>
internal static class PeerPort
{
    /// <summary>What all nodes of a cluster know.</summary>
    public const string Secret = "kv.cluster.secret";

    /// <summary>A second secret that other nodes may use, while the cluster changes its secret.</summary>
    public const string AcceptedSecret = "kv.cluster.accepted-secret";

    /// <summary>Whether a port that anybody may use is refused.</summary>
    public const string ProtectedMode = "kv.protected-mode";

    // As the engine says too; here the sentence can name the place.
    private const int MinSecretCharacters = 32;

    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string AcceptedByEngine = $"{Tcp}.accepted-secret";
    private const string Hostname = $"{Tcp}.hostname";
    private const string Authorities = $"{Tcp}.ssl.trusted-certificates-path";

    /// <summary>
    /// The lines that tell the engine the secrets; empty where there is none. They are not in the settings that are
    /// checked, so that no error can quote them.
    /// </summary>
    /// <param name="chosen">What the file, the environment and the command line say.</param>
    /// <param name="set">What the command line alone says.</param>
    /// <param name="setting">The engine's own setting for it; null for an engine that has none.</param>
    /// <param name="engine">The engine's name, for the sentence.</param>
    /// <exception cref="HoconException">The secret can't be used, or anybody could join.</exception>
    public static string Settle(HoconObject chosen, HoconObject set, string? setting, string engine)
    {
        var (secret, position) = Read(chosen, set, Secret);
        var (accepted, acceptedPosition) = Read(chosen, set, AcceptedSecret);
        if (secret is null && accepted is not null)
            throw new HoconException(acceptedPosition!.Value, $"{AcceptedSecret} needs {Secret} too");
        if (secret is null)
        {
            ThrowIfOpen(chosen, hasOwnAuthorities: setting is not null);
            return "";
        }
        if (setting is null)
            throw new HoconException(
                position!.Value,
                $"{engine} does not support a cluster secret, and would accept any node: "
                    + $"use mutual TLS ({Tcp}.enable-ssl, docs/operations/security.md)");
        var line = Line(setting, secret, position!.Value);
        return accepted is null ? line : line + Line(AcceptedByEngine, accepted, acceptedPosition!.Value);
    }

    /// <summary>
    /// Warns of a second secret, and of a public address of another family than the bound one, which only a proxy can
    /// serve.
    /// </summary>
    public static IEnumerable<string> Warnings(Config config)
    {
        if (config.HasPath(AcceptedByEngine))
            yield return $"this node accepts two cluster secrets: remove {AcceptedSecret} once all use the new one";
        if (IPAddress.TryParse(config.GetString(Hostname, ""), out var bound)
            && IPAddress.TryParse(config.GetString($"{Tcp}.public-hostname", ""), out var advertised)
            && bound.AddressFamily != advertised.AddressFamily)
        {
            var any = advertised.AddressFamily == IPAddress.Any.AddressFamily ? IPAddress.Any : IPAddress.IPv6Any;
            yield return $"this node advertises {advertised} but listens on {bound}, so other nodes cannot reach it "
                + $"directly: set {Hostname} to \"{any}\"";
        }
    }

    /// <summary>Whether TLS admits only the operator's nodes.</summary>
    /// <param name="chosen">The user's settings.</param>
    /// <param name="hasOwnAuthorities">False for a transport that trusts only its machine's authorities.</param>
    public static bool HasCertificates(HoconObject chosen, bool hasOwnAuthorities) =>
        AsksForCertificates(chosen) && (!hasOwnAuthorities || Text(chosen, Authorities) is not null);

    private static string Line(string setting, string secret, SourcePosition position) =>
        secret.Length >= MinSecretCharacters
            ? $"{setting} = {JsonSerializer.Serialize(secret)}\n"
            : throw new HoconException(
                position,
                $"the secret has {secret.Length} characters, and needs at least {MinSecretCharacters} random ones: "
                    + "openssl rand -hex 32");

    private static (string? Secret, SourcePosition? Position) Read(HoconObject chosen, HoconObject set, string key)
    {
        if (set.Find(key) is { } shown)
            throw new HoconException(
                shown.Position,
                $"every user of this machine can read a command line: put {key} into the environment or a file");
        if (Text(chosen, key) is { } secret)
            return (secret, chosen.Find(key)!.Position);
        var fileKey = $"{key}-file";
        if (Text(chosen, fileKey) is not { } path)
            return (null, null);
        var position = chosen.Find(fileKey)!.Position;
        try
        {
            return (UserFile.ReadPassword(path).Trim(), position);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new HoconException(position, $"{fileKey}: '{path}' can't be read: {e.Message}", e);
        }
    }

    private static void ThrowIfOpen(HoconObject chosen, bool hasOwnAuthorities)
    {
        if (!chosen.GetBoolean(ProtectedMode, true)
            || chosen.Find(Hostname) is not { } hostname
            || IsLoopback(chosen.GetString(Hostname))
            || HasCertificates(chosen, hasOwnAuthorities))
            return;
        throw new HoconException(
            hostname.Position,
            $"any program that reaches {Hostname} = {chosen.GetString(Hostname)} could join the cluster and access all data: "
                + (hasOwnAuthorities ? $"set {Secret}, mutual TLS with {Authorities}" : "set mutual TLS")
                + $" (docs/operations/security.md), or {ProtectedMode} = off");
    }

    private static bool AsksForCertificates(HoconObject chosen) =>
        chosen.GetBoolean($"{Tcp}.enable-ssl", false)
        && chosen.GetBoolean($"{Tcp}.ssl.require-mutual-authentication", true)
        && !chosen.GetBoolean($"{Tcp}.ssl.suppress-validation", false);

    private static bool IsLoopback(string host) =>
        host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    private static string? Text(HoconObject chosen, string key) =>
        chosen.GetString(key, null) is { Length: > 0 } text ? text : null;
}
