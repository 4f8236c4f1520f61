using System.Net;
using KvStore.Hosting.Web.Access;
using KvStore.Node;

namespace KvStore.Hosting.Web;

/// <summary>Where the node's page, metrics and health checks are. From <c>kv.web</c>.</summary>
/// <param name="EndPoint">The interface and the port; port 0 lets the system choose.</param>
/// <param name="Hosts">The names, beside addresses and <c>localhost</c>, by which a browser may ask for it.</param>
internal sealed record WebSettings(IPEndPoint EndPoint, IReadOnlyList<string> Hosts)
{
    /// <summary>Who may use the console and its API.</summary>
    public ApiMode Api { get; init; }

    /// <summary>The setting that shows that other machines use the port; null if none does.</summary>
    public string? SharedBy =>
        !IPAddress.IsLoopback(EndPoint.Address) ? "kv.web.host" : Hosts.Count > 0 ? "kv.web.hosts" : null;

    /// <summary>Reads the settings; null when they turn it off.</summary>
    /// <exception cref="NodeSettingsException">A value is out of its range; the message names the setting.</exception>
    public static WebSettings? From(Config config)
    {
        if (!config.ReadSwitch("kv.web.enabled"))
            return null;
        var port = config.ReadNumber("kv.web.port");
        if (port is < 0 or > ushort.MaxValue)
            throw new NodeSettingsException($"kv.web.port is {port}; it must be 0 to {ushort.MaxValue}.");
        var host = config.GetString("kv.web.host");
        var address = host == "localhost" ? IPAddress.Loopback
            : IPAddress.TryParse(host, out var given) ? given
            : throw new NodeSettingsException(
                $"kv.web.host is '{host}'; it must be an IP address (0.0.0.0 for all) or localhost.");
        return new WebSettings(new IPEndPoint(address, port), [.. config.GetStringList("kv.web.hosts")])
        {
            Api = config.GetString("kv.web.api") switch
            {
                "protected" => ApiMode.Protected,
                "open" => ApiMode.Open,
                "off" or "false" => ApiMode.Off,
                var other => throw new NodeSettingsException(
                    $"kv.web.api is '{other}'; it may be protected, open or off."),
            },
        };
    }

    /// <summary>
    /// Whether a request may name this host. A page of another site can have its own name resolve to this machine, and
    /// the browser then takes what is here for that site's; an address or <c>localhost</c> can't be had that way.
    /// </summary>
    /// <param name="host">The header <c>Host</c> without its port.</param>
    public bool Allows(string host) =>
        string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)
        || IPAddress.TryParse(host.Trim('[', ']'), out _)
        || Hosts.Contains(host, StringComparer.OrdinalIgnoreCase);
}
