using System.Globalization;
using System.Net;

namespace KvStore.Client;

/// <summary>Where a node listens for clients.</summary>
/// <param name="Host">A name or an address.</param>
/// <param name="Port">The port; the first node of a machine has 6100.</param>
public sealed record KvEndpoint(string Host, int Port = KvEndpoint.UsualPort)
{
    /// <summary>The port of a node that was not given another.</summary>
    public const int UsualPort = 6100;

    internal const string Advice = "write host:port, such as 10.0.0.1:6100";

    /// <summary>Reads <c>host</c>, <c>host:port</c> or <c>[ipv6]:port</c>.</summary>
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
    public override string ToString() =>
        Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    // A ConnectCallback may use any name, so this refuses only the syntax of logins and options.
    private static bool IsHost(string host) => host.Length > 0 && !host.AsSpan().ContainsAny('=', '@')
        && (!host.Contains(':', StringComparison.Ordinal) || IPAddress.TryParse(host, out _));
}
