using KvStore.Hocon;
using KvStore.Hosting.Configuration;

namespace KvStore.Host.Tests.Configuration;

/// <summary>A lone server requires its password of peers.</summary>
public sealed class PeerAdmissionTests
{
    [Theory]
    [InlineData("", false)]
    [InlineData("kv.clients.password = \"\"", true)]
    [InlineData("akka.remote.dot-netty.tcp.port = 4053", true)]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://kvstore@127.0.0.1:4053\"]", true)]
    [InlineData("kv.discovery.name = nodes", true)]
    [InlineData("kv.cluster.start-alone = off", true)]
    [InlineData("kv.protected-mode = off", true)]
    [InlineData("kv.cluster { start-alone = off, secret = ssssssssssssssssssssssssssssssss }", false)]
    public void Settings_that_prepare_for_peers_leave_the_port_open_without_a_secret(string settings, bool isOpen)
    {
        var chosen = HoconDocument.Parse($"kv.clients.password = p\n{settings}");
        var config = ConfigurationFactory.ParseString(NodeConfiguration.Resolve(chosen, HoconObject.Empty));
        PeerAdmission.Of(chosen).Apply(config, hasGateway: true).IsOpen.ShouldBe(isOpen);
    }
}
