using System.Net;
using Akka.Discovery;

namespace KvStore.Engine.Membership;

/// <summary>
/// The Akka.Discovery method <c>system-dns</c>: A and AAAA records from the operating system's resolver, so that the
/// hosts file and search domains apply. The package itself has no DNS method.
/// </summary>
public sealed class SystemDnsDiscovery : ServiceDiscovery
{
    /// <inheritdoc/>
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        ArgumentNullException.ThrowIfNull(lookup);
        using var timeout = new CancellationTokenSource(resolveTimeout);
        var found = await Dns.GetHostAddressesAsync(lookup.ServiceName, timeout.Token);
        return new Resolved(lookup.ServiceName, found.Select(static ip => new ResolvedTarget($"{ip}", address: ip)));
    }
}
