using System.Net;
using System.Net.NetworkInformation;
using KvStore.Hocon;
using KvStore.Hosting.Configuration;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The defaults that discovery changes, and the settings that it refuses.</summary>
public sealed class DiscoverySettingTests
{
    private const string Name = "kv.discovery.name=nodes.test";
    private const string Tcp = "akka.remote.dot-netty.tcp";

    [Theory]
    [InlineData("kv.discovery.name=\"nodes.test:4053\"", "without a port")]
    [InlineData("kv.discovery.founders=-1", "0 to 128")]
    [InlineData("akka.cluster.seed-nodes=[\"akka.tcp://kvstore@127.0.0.1:1\"]", "only one")]
    [InlineData("kv.cluster.transport=dotnetty", "transport = kvstore")]
    [InlineData($"{Tcp}.public-hostname=n1", "IP address")]
    [InlineData("akka.discovery.method=dns", "use system-dns")]
    public void A_setting_that_breaks_discovery_is_refused(string setting, string remedy) =>
        SetOption.ShouldBeRefused(Name, setting).ShouldContain(remedy);

    [Fact]
    public void A_node_waits_for_a_majority_unless_told_otherwise()
    {
        NodeSettings.From(SetOption.Load(Name)).Replica.WaitsForMajority.ShouldBeTrue();
        NodeSettings.From(SetOption.Load(Name, "kv.cluster.wait-for-majority=off"))
            .Replica.WaitsForMajority.ShouldBeFalse();
    }

    [Theory]
    [InlineData(false, Name)]
    [InlineData(true, Name, "kv.discovery.founders=3")]
    [InlineData(true, "kv.discovery.founders=0")]
    public void Only_discovery_without_founders_forbids_a_new_database(bool mayFound, params string[] settings) =>
        NodeSettings.From(SetOption.Load(settings)).Replica.MayFoundDatabase.ShouldBe(mayFound);

    [Fact]
    public void A_node_that_cannot_list_its_addresses_asks_for_one()
    {
        var chosen = HoconDocument.Parse($"{Name}\n{Tcp}.hostname = \"0.0.0.0\"");
        var denied = Enumerable.Range(0, 1).Select<int, IPAddress>(static _ => throw new NetworkInformationException());

        Should.Throw<HoconException>(() => DiscoveryDefaults.For(chosen, denied))
            .Message.ShouldContain($"needs {Tcp}.public-hostname");
    }

    [Fact]
    public void A_node_on_all_interfaces_announces_the_only_address_of_its_machine()
    {
        var chosen = HoconDocument.Parse($"{Name}\n{Tcp}.hostname = \"0.0.0.0\"");
        IPAddress[] machine = [IPAddress.Loopback, IPAddress.Parse("2001:db8::1"), IPAddress.Parse("192.0.2.1")];

        DiscoveryDefaults.For(chosen, machine).GetString($"{Tcp}.public-hostname").ShouldBe("192.0.2.1");
        Should.Throw<HoconException>(() => DiscoveryDefaults.For(chosen, [.. machine, IPAddress.Parse("192.0.2.2")]))
            .Message.ShouldContain("[192.0.2.1, 192.0.2.2]");
    }
}
