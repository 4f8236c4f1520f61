using System.Net;
using KvStore.Node;
using Microsoft.AspNetCore.Http;

namespace KvStore.Hosting.Web.Access;

/// <summary>The values of <c>kv.web.api</c>.</summary>
internal enum ApiMode
{
    /// <summary>Other machines may use the API only where they could log in at the gateway.</summary>
    Protected,

    /// <summary>Everyone who reaches the port may use it.</summary>
    Open,

    /// <summary>Nobody may use it.</summary>
    Off,
}

/// <summary>
/// Decides from where the API may be used, before any login. The web port is often open wider than the gateway, for
/// scrapers and probes, so it must not become a weaker way to the data.
/// </summary>
/// <param name="Mode"><c>kv.web.api</c>.</param>
/// <param name="GatewayAddress">The address that the gateway listens on.</param>
/// <param name="NeedsLogin">Whether the gateway needs a login.</param>
/// <param name="IsTlsOnly">Whether the gateway has no port without TLS.</param>
/// <param name="Certificates">Whether the gateway asks for client certificates.</param>
internal sealed record RequestPolicy(
    ApiMode Mode, IPAddress GatewayAddress, bool NeedsLogin, bool IsTlsOnly, ClientCertificates Certificates)
{
    /// <summary>True if the gateway has only a Unix socket, whose permissions may keep local users out.</summary>
    public bool IsSocketOnly { get; init; }

    /// <summary>The setting that shares the web port with other machines; null for none.</summary>
    public string? SharedBy { get; init; }

    /// <summary>Checks where a request comes from.</summary>
    /// <exception cref="ApiException">The request is refused.</exception>
    public void Check(HttpContext context)
    {
        var request = context.Request;
        if (Mode == ApiMode.Off)
            throw new ApiException("FORBIDDEN", "the console and its API are turned off by kv.web.api");
        RefuseOtherSites(request);
        if (IsTlsOnly && !request.IsHttps)
            throw new ApiException("HTTPSREQUIRED", $"the gateway requires TLS; use https://{request.Host}/");
        if (IsSocketOnly && !NeedsLogin && Mode != ApiMode.Open)
        {
            throw new ApiException("FORBIDDEN", "the gateway has only a Unix socket and no password, so the console "
                + "would bypass the socket's permissions; set kv.clients.password, or kv.web.api = open");
        }
        var isLoopback = context.Connection.RemoteIpAddress is { } remote && IPAddress.IsLoopback(Unmapped(remote));
        var proxySign = isLoopback ? FindProxySign(request) : null;
        if (Mode == ApiMode.Open || (isLoopback && proxySign is null))
            return;
        var cause = proxySign is null ? "" : $"; this request counts as a proxy's, because {proxySign}";
        if (!IsGatewayAt(context.Connection.LocalIpAddress))
        {
            throw new ApiException("FORBIDDEN", $"the gateway listens only on {GatewayAddress}, so the console is "
                + "not served at this address; set kv.web.api = open to allow it" + cause);
        }
        if (!NeedsLogin && !(IsTlsOnly && Certificates == ClientCertificates.Required))
        {
            throw new ApiException("FORBIDDEN", "the gateway has no password, so the console is served only on the "
                + "node's own machine; set kv.clients.password, or kv.web.api = open" + cause);
        }
    }

    // Browsers send Sec-Fetch-Site only to secure origins and localhost, and it holds whatever a proxy does to Host.
    // Elsewhere, every request that can write or whose answer can be read has an Origin. Another port of the same host
    // is another site here, and so is its HTTP page for an HTTPS request, which may carry a client certificate. A proxy
    // may have removed TLS, though.
    private static void RefuseOtherSites(HttpRequest request)
    {
        const string refused = "requests from the pages of other sites are refused";
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        if (site is not ("" or "same-origin" or "none"))
            throw new ApiException("FORBIDDEN", refused);
        if (site != "same-origin"
            && request.Headers.Origin.ToString() is { Length: > 0 } origin
            && !origin.Equals($"{request.Scheme}://{request.Host.Value}", StringComparison.OrdinalIgnoreCase)
            && !origin.Equals($"https://{request.Host.Value}", StringComparison.OrdinalIgnoreCase))
        {
            throw new ApiException("FORBIDDEN", $"{refused}: Origin is {origin}, but the request is for "
                + $"{request.Scheme}://{request.Host.Value}; a proxy must pass on Host with its port");
        }
    }

    private static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    // A tunnel or a sidecar leaves no sign in a request. So where others are expected, only a login can tell.
    private string? FindProxySign(HttpRequest request) =>
        ProxySigns.Find(request)
        ?? (SharedBy is null || NeedsLogin ? null : $"{SharedBy} shares this port, and a tunnel would look local");

    private bool IsGatewayAt(IPAddress? local) =>
        local is not null
        && (GatewayAddress.Equals(IPAddress.IPv6Any)
            || GatewayAddress.Equals(Unmapped(local))
            || (GatewayAddress.Equals(IPAddress.Any) && Unmapped(local).AddressFamily == GatewayAddress.AddressFamily));
}
