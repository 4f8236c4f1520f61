using Akka.Discovery;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Transport;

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
        using var deadline = new Deadline(resolveTimeout, CancellationToken.None);
        var resolving = HostNames.ResolveAsync(lookup.ServiceName);
        await NodeThreads.After(resolving, deadline.Token);
        deadline.Token.ThrowIfCancellationRequested();
        var found = await resolving;
        return new Resolved(lookup.ServiceName, found.Select(static ip => new ResolvedTarget($"{ip}", address: ip)));
    }
}
