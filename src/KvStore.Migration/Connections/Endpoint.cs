using System.Globalization;
using System.Net;
using System.Net.Sockets;
using KvStore.Client;
using KvStore.Migration.Errors;

namespace KvStore.Migration.Connections;

/// <summary>Where the server listens. A Unix socket has its path as the host, and port 0.</summary>
internal sealed record Endpoint(string Host, int Port)
{
    /// <summary>How to get in there.</summary>
    public AccessOptions Access { get; init; } = new();

    /// <inheritdoc/>
    public override string ToString() => new KvEndpoint(Host, Port).ToString();

    /// <summary>
    /// Takes an endpoint from the front of <paramref name="words"/>, and says how many words it took.
    /// <code>endpoint = port | host ":" port | "[" ipv6 "]:" port | host port | ipv6 port | "[" ipv6 "]" port</code>
    /// The path of a Unix socket is absolute, or begins with <c>./</c> or <c>../</c>.
    /// </summary>
    /// <exception cref="UsageException">There is none, or its port is not one.</exception>
    public static Endpoint Take(ReadOnlySpan<string> words, out int taken)
    {
        var first = words[0];
        taken = 1;
        if ((Path.IsPathRooted(first) || first is ['.', '/', ..] or ['.', '.', '/', ..])
            && !first.Contains('=', StringComparison.Ordinal))
            return new Endpoint(Path.GetFullPath(first), Port: 0);
        // Neither the resolver nor the errors below may see a password.
        if (first.AsSpan().ContainsAny('@', '=') || first.Contains(":/", StringComparison.Ordinal))
            throw new UsageException(
                "an endpoint is host:port, not a connection string; use --user, --password-file and --tls");
        if (first.Length > 0 && !first.AsSpan().ContainsAnyExceptInRange('0', '9'))
            return new Endpoint("localhost", PortOf(first));
        var colon = first.LastIndexOf(':');
        var isBareIPv6 = !first.StartsWith('[')
            && IPAddress.TryParse(first, out var ip)
            && ip.AddressFamily == AddressFamily.InterNetworkV6;
        if (colon >= 0 && !isBareIPv6 && !first.EndsWith(']'))
        {
            // The port is checked first, since an error about the host would quote the password in ":password".
            var port = PortOf(first[(colon + 1)..]);
            return new Endpoint(HostOf(first[..colon], first), port);
        }
        if (words.Length < 2 || words[1].Length == 0 || words[1].AsSpan().ContainsAnyExceptInRange('0', '9'))
            throw new UsageException(
                $"'{first}' has no port: write {first} 6100, or {(isBareIPv6 ? $"[{first}]" : first)}:6100");
        taken = 2;
        return new Endpoint(HostOf(first, first), PortOf(words[1]));
    }

    private static string HostOf(string host, string whole)
    {
        if (host.StartsWith('[') && host.EndsWith(']'))
            host = host[1..^1];
        return host.Length > 0 ? host : throw new UsageException($"'{whole}' has no host");
    }

    private static int PortOf(string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and <= 65535
            ? port
            : throw new UsageException("the end of the endpoint is not a port: use a number from 1 to 65535");
}
