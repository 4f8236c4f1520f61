using KvStore.Hocon;
using KvStore.Hosting.Configuration;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>A node without a secret requires its password of peers.</summary>
public sealed class PeerAdmissionTests
{
    private const string Users = "kv.clients { password = \"\", users = [default off] }\n";

    [Theory]
    [InlineData("", false)]
    [InlineData("kv.clients.password = \"\"", true)]
    [InlineData("akka.remote.dot-netty.tcp.port = 4053", false)]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://kvstore@127.0.0.1:4053\"]", false)]
    [InlineData("kv.discovery.name = nodes", false)]
    [InlineData("kv.cluster.start-alone = off", false)]
    [InlineData("kv.protected-mode = off", true)]
    [InlineData("kv.cluster { start-alone = off, secret = ssssssssssssssssssssssssssssssss }", false)]
    [InlineData(Users, false)]
    [InlineData(Users + "kv.cluster.start-alone = off, kv.protected-mode = off", true)]
    public void The_port_is_open_only_without_logins_or_protected_mode(string settings, bool isOpen) =>
        IsOpen(settings).ShouldBe(isOpen);

    [Theory]
    [InlineData(Users + "kv.cluster.start-alone = off", "the same kv.cluster.secret-file")]
    [InlineData("kv.cluster.transport = dotnetty", "mutual TLS")]
    public void A_node_that_cannot_close_the_port_is_refused(string settings, string remedy) =>
        Should.Throw<NodeSettingsException>(() => IsOpen(settings)).Message.ShouldContain(remedy);

    private static bool IsOpen(string settings)
    {
        var chosen = HoconDocument.Parse($"kv.clients.password = p\n{settings}");
        var config = ConfigurationFactory.ParseString(NodeConfiguration.Resolve(chosen, HoconObject.Empty));
        return PeerAdmission.Of(chosen).Apply(config, NodeSettings.From(config)).IsOpen;
    }
}
