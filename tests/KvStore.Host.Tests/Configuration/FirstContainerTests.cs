using System.Collections;
using KvStore.Hocon;
using KvStore.Host.Lifetime;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Host.Tests.Configuration;

/// <summary>A password is all that one container needs, and an error says what its command line lacks.</summary>
public sealed class FirstContainerTests : IDisposable
{
    private const string PeerHost = "akka.remote.dot-netty.tcp.hostname";

    private readonly ImageContainer _image = new();

    public FirstContainerTests() => _image.Variables["KV__CLIENTS__PASSWORD"] = "s3cret";

    public void Dispose() => _image.Dispose();

    [Fact]
    public void With_only_a_password_clients_can_connect_and_peers_cannot()
    {
        var config = _image.Load();

        var gateway = NodeSettings.From(config).Gateway!;
        (gateway.Host, gateway.Port, config.GetString(PeerHost)).ShouldBe(("0.0.0.0", 6100, "127.0.0.1"));
    }

    [Fact]
    public void A_lone_container_keeps_the_settings_of_its_file()
    {
        _image.Volume.Write("node.conf", "kv.gateway.port = 7000");

        _image.Load("--config", _image.Volume.PathOf("node.conf")).GetInt("kv.gateway.port").ShouldBe(7000);
    }

    [Theory]
    [InlineData("KV__CLUSTER__SECRET", "0123456789abcdef0123456789abcdef")]
    [InlineData("KV__PROTECTED_MODE", "off")]
    public void A_container_that_admits_peers_listens_for_them(string name, string value)
    {
        _image.Variables[name] = value;

        _image.Load().GetString(PeerHost).ShouldBe("0.0.0.0");
    }

    [Theory]
    [InlineData("AKKA__CLUSTER__SEED_NODES__0", "akka.tcp://kvstore@n1:4053")]
    [InlineData("KV__DISCOVERY__NAME", "kvstore-nodes")]
    [InlineData("AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME", "n1")]
    [InlineData("KVSTORE_IN_IMAGE", "")]
    public void A_node_that_expects_peers_still_needs_the_secret(string name, string value)
    {
        _image.Variables[name] = value;

        Should.Throw<HoconException>(() => _image.Load()).Message.ShouldContain("set kv.cluster.secret");
    }

    [Fact]
    public void Without_a_password_the_error_names_the_variables()
    {
        _image.Variables.Remove("KV__CLIENTS__PASSWORD");

        var error = Should.Throw<NodeSettingsException>(() => NodeSettings.From(_image.Load()));

        Advise(error, _image.Variables).ShouldMatch("-e KV__CLIENTS__PASSWORD=.*-e REDIS_PASSWORD=.*redis-server");
        Advise(error, []).ShouldBe(error.Message);
    }

    [Fact]
    public void Only_a_volume_without_permission_suggests_another_user()
    {
        Advise(new DataFolderException("", new UnauthorizedAccessException()), _image.Variables)
            .ShouldContain("--user");
        Advise(new DataFolderException("", new IOException()), _image.Variables).ShouldBeEmpty();
    }

    private static string Advise(Exception error, Hashtable variables) =>
        ContainerAdvice.AddTo(error.Message, error, variables);
}
