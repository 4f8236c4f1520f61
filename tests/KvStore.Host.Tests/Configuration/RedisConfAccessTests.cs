using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Hosting.Configuration;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>Redis's configuration exposes no more than it asks for.</summary>
public sealed class RedisConfAccessTests : IDisposable
{
    private const string PeerHost = "AKKA__REMOTE__DOT_NETTY__TCP__HOSTNAME";

    private readonly RedisConfFolder _conf = new();

    public void Dispose() => _conf.Dispose();

    [Theory]
    [InlineData("requirepass a\nsave \"\"", "closed")]
    [InlineData("user default off", "refused")]
    [InlineData("port 0\nunixsocket s", "open")]
    [InlineData("tls-port 1\ntls-cert-file '{pfx}'\ntls-key-file-pass secret\ntls-ca-cert-file '{pem}'", "refused")]
    [InlineData("protected-mode no", "open")]
    public void The_peer_port_of_a_lone_node_is_closed(string text, string withSeeds)
    {
        var arguments = _conf.Arguments(new TlsFiles(_conf.PathOf(".")).In(text)) with { RemotingPort = 4054 };
        IsOpen(arguments).ShouldBeFalse();

        arguments = arguments with { Seeds = ["127.0.0.1:4054"] };
        if (withSeeds == "refused")
            Should.Throw<NodeSettingsException>(() => IsOpen(arguments)).Message.ShouldContain("secret-file");
        else
            IsOpen(arguments).ShouldBe(withSeeds == "open");
    }

    [Fact]
    public void In_the_image_the_peer_port_stays_on_loopback_until_there_is_a_secret()
    {
        string Host() => _conf.Load(null, "--requirepass", "a").GetString("akka.remote.dot-netty.tcp.hostname");
        _conf.Variables[PeerHost] = "0.0.0.0";
        Host().ShouldBe("127.0.0.1");
        _conf.Variables["KV__CLUSTER__SECRET"] = new string('s', 32);
        Host().ShouldBe("0.0.0.0");
    }

    [Fact]
    public void Redis_s_protected_mode_concerns_only_clients()
    {
        _conf.Variables[PeerHost] = "0.0.0.0";
        var arguments = _conf.Arguments("protected-mode no") with { Seeds = ["127.0.0.1:4054"] };
        Should.Throw<HoconException>(() => IsOpen(arguments)).Reason.ShouldContain("could join");
    }

    [Theory]
    [InlineData("0.0.0.0", "127.0.0.2", 0)]
    [InlineData("127.0.0.3", "127.0.0.3", 1)]
    public void Bind_overrides_a_wildcard_and_is_never_ignored_silently(string variable, string host, int warnings)
    {
        _conf.Variables["KV__GATEWAY__HOST"] = variable;
        _conf.Load("bind 127.0.0.2").GetString("kv.gateway.host").ShouldBe(host);
        _conf.Warnings.Count.ShouldBe(warnings);
    }

    [Theory]
    [InlineData("KV__CLIENTS__PASSWORD", "a")]
    [InlineData("KV__PROTECTED_MODE", "off")]
    public void Only_a_directive_opens_all_addresses(string variable, string value)
    {
        _conf.Variables[variable] = value;
        _conf.Load(null, "--maxmemory", "1gb").GetString("kv.gateway.host").ShouldBe("127.0.0.1");
        _conf.Load(null, "--bind", "*").GetString("kv.gateway.host").ShouldBe("0.0.0.0");
    }

    [Theory]
    [InlineData("hidden")]
    [InlineData("+hidden")]
    [InlineData("(hidden")]
    [InlineData("(hidden)")]
    public void An_error_in_the_ACL_file_quotes_no_rule(string rule)
    {
        var path = _conf.Write("users.acl", $"user default on {rule}");
        Should.Throw<NodeSettingsException>(() => _conf.Settings($"aclfile '{path}'"))
            .Message.ShouldNotContain("hidden");
    }

    private bool IsOpen(NodeArguments arguments)
    {
        var config = ConfigurationFactory.ParseString(HostConfiguration.Load(arguments, _conf.Variables, out var user));
        return PeerAdmission.Of(user.Settings, user.IsRedis).Apply(config, NodeSettings.From(config)).IsOpen;
    }
}
