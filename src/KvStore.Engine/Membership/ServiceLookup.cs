using System.Net;
using Akka.Discovery;
using KvStore.Engine.Dispatch;
using KvStore.Engine.Seam;

namespace KvStore.Engine.Membership;

/// <summary>Resolves a name with the method of <c>akka.discovery.method</c>.</summary>
/// <param name="system">The system that outlives memberships.</param>
/// <param name="name">The service's name.</param>
/// <param name="self">This node. Its port applies where the answer has none.</param>
internal sealed class ServiceLookup(ActorSystem system, string name, Address self) : IServiceLookup
{
    /// <summary>Long enough for a resolver to try its second server.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private Task _inFlight = Task.CompletedTask;

    // Written by the lookup in flight, read by the store.
    private volatile Address[] _addresses = [];
    private volatile string? _failure;

    public IReadOnlyList<Address> Addresses => _addresses;

    public string? Failure => _failure;

    public void Refresh()
    {
        if (_inFlight.IsCompleted)
            _inFlight = ResolveAsync();
    }

    /// <summary>The nodes of an answer. A dual-stack node is listed twice, and answers at one address only.</summary>
    internal static Address[] AddressesOf(IEnumerable<ServiceDiscovery.ResolvedTarget> targets, Address self)
    {
        var family = IPAddress.TryParse(self.Host, out var own) ? own.AddressFamily : default;
        return
        [
            .. (from target in targets
                where own is null || target.Address is null || target.Address.AddressFamily == family
                let host = target.Address?.ToString() ?? target.Host.Trim('[', ']')
                select self.WithHost(host.Contains(':') ? $"[{host}]" : host).WithPort(target.Port ?? self.Port))
            .Distinct(),
        ];
    }

    private async Task ResolveAsync()
    {
        // The caller is the store's loop.
        await NodeThreads.After(Task.CompletedTask);
        try
        {
            var lookup = Discovery.Get(system).Default.Lookup(name, Timeout);
            await NodeThreads.After(lookup);
            var answer = await lookup;
            (_addresses, _failure) = (AddressesOf(answer.Addresses, self), null);
        }
        catch (Exception error)
        {
            // A method may throw anything. The last answer stays, so that nodes can rejoin while DNS is down.
            _failure = error is OperationCanceledException ? "no answer in time" : error.GetBaseException().Message;
        }
    }
}
