using System.Net;
using Akka.Discovery;
using KvStore.Engine.Membership;

namespace KvStore.Engine.Tests.Membership;

/// <summary>How a resolver's answer becomes the addresses of nodes.</summary>
public sealed class ServiceLookupTests
{
    [Theory]
    [InlineData("192.0.2.1", "192.0.2.2:4053 n3:7")]
    [InlineData("[2001:db8::1]", "[2001:db8::2]:4053 n3:7")]
    public void A_node_calls_its_own_address_family_and_by_default_its_own_port(string host, string expected)
    {
        var (v4, v6) = (IPAddress.Parse("192.0.2.2"), IPAddress.Parse("2001:db8::2"));
        ServiceDiscovery.ResolvedTarget[] answer = [new("n2", address: v4), new("n2", address: v6), new("n3", 7)];

        ServiceLookup.AddressesOf([.. answer, .. answer], new Address("akka.tcp", "kvstore", host, 4053))
            .Select(static a => $"{a.Host}:{a.Port}").ShouldBe(expected.Split(' '));
    }
}
