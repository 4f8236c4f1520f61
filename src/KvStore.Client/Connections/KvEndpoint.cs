using System.Globalization;
using System.Net;

namespace KvStore.Client;

/// <summary>Where a node listens for clients.</summary>
/// <param name="Host">A name, an address, or the absolute path of a Unix socket.</param>
/// <param name="Port">The port; the first node of a machine has 6100. A Unix socket ignores it.</param>
public sealed record KvEndpoint(string Host, int Port = KvEndpoint.UsualPort)
{
    /// <summary>The port of a node that was not given another.</summary>
    public const int UsualPort = 6100;

    internal const string Advice = "write host:port, such as 10.0.0.1:6100";

    /// <summary>Null unless this is a Unix socket. StackExchange.Redis writes a <c>!</c> before the path.</summary>
    internal string? SocketPath => Host.TrimStart('!') is var path && Path.IsPathRooted(path) ? path : null;

    /// <summary>The endpoint of a Unix socket, on which the client never uses TLS.</summary>
    /// <param name="path">Absolute, or relative to the working directory.</param>
    public static KvEndpoint ForUnixSocket(string path) => new(Path.GetFullPath(path), Port: 0);

    /// <summary>Reads <c>host</c>, <c>host:port</c>, <c>[ipv6]:port</c> or <c>/path/of/socket</c>.</summary>
    /// <exception cref="FormatException">It is none of them.</exception>
    public static KvEndpoint Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        // The text is not quoted, because it may be a connection string with a password.
        return TryParse(text, UsualPort) ?? throw new FormatException($"invalid endpoint: {Advice}");
    }

    internal static KvEndpoint? TryParse(string text, int defaultPort)
    {
        text = text.Trim();
        var colon = text.LastIndexOf(':');
        // An IPv6 address without brackets has colons of its own, and no port.
        var hasPort = colon > text.LastIndexOf(']') && text.IndexOf(':', StringComparison.Ordinal) is var first
            && (first == colon || text.StartsWith('['));
        var host = (hasPort ? text[..colon] : text).Trim('[', ']');
        var digits = hasPort ? text[(colon + 1)..] : $"{defaultPort}";
        return IsHost(host)
            && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            && port is >= 1 and <= 65535
                ? new KvEndpoint(host, port)
                : null;
    }

    /// <inheritdoc/>
    public override string ToString() => Port == 0 && SocketPath is { } path ? path
        : Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    // A ConnectCallback may use any name, so this refuses only the syntax of logins and options.
    private static bool IsHost(string host) => host.Length > 0 && !host.AsSpan().ContainsAny('=', '@')
        && (!host.Contains(':', StringComparison.Ordinal) || IPAddress.TryParse(host, out _));
}
