using KvStore.Host.Configuration;
using KvStore.Host.RedisConf;
using KvStore.Host.Tests.Web;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.Tests.Configuration;

/// <summary>A redis.conf and CONFIG SET honour, ignore and refuse the same directives.</summary>
public sealed class DirectiveTableTests : IDisposable
{
    private readonly RedisConfFolder _conf = new();

    public void Dispose() => _conf.Dispose();

    [Fact]
    public async Task What_a_file_ignores_CONFIG_SET_ignores_and_what_it_warns_of_is_refused()
    {
        await using var node = await ApiNode.StartAsync();
        using var client = node.Client();
        var rules = RedisDirectives.All.ToLookup(static rule => rule.Effect);
        var (tuning, differing) = (rules[DirectiveEffect.Tunes], rules[DirectiveEffect.Differs]);

        _conf.Load("bind ::1\n" + string.Concat(tuning.Concat(differing).Select(static rule => $"{rule.Name} 7\n")));

        _conf.Warnings[^1].Split(": ")[1].Split(", ").ShouldBe(tuning.Select(static rule => rule.Name));
        foreach (var rule in tuning)
            (await client.RunAsync($"CONFIG SET {rule.Name} 7")).ShouldContain("\"OK\"", customMessage: rule.Name);
        foreach (var rule in differing)
        {
            _conf.Warnings.ShouldContain(warning => warning.EndsWith($"{rule.Name} is ignored: {rule.Instead}"));
            (await client.RunAsync($"CONFIG SET {rule.Name} 7")).ShouldContain("CONFIG SET failed");
        }
    }

    [Fact]
    public async Task CONFIG_SET_promises_nothing_false_and_names_the_setting()
    {
        (string Arguments, string Reply)[] cases =
        [
            ("appendfsync everysec", "OK"),
            ("appendfsync always", "set kv.log.fsync in the configuration and restart"),
            ("tls-cert-file a.pem", "set kv.gateway.tls.certificate-path in"),
            ("replica-announce-ip 192.0.2.1", "set kv.gateway.advertised-host in"),
            ("slave-announce-port 0", "OK"),
            ("repl-backlog-size 64mb", "OK"),
            ("repl-backlog-sise 64mb", "Unknown option"),
            ("search-workers 4", "OK"),
            ("search-default-dialect 2", "keeps its own defaults"),
            ("replica-priority 100", "OK"),
            ("slave-priority 0", "kv cluster leader"),
            ("replica-read-only yes", "every node accepts writes"),
            ("tls-protocols TLSv1.3", "TLS policy decides"),
            ("tcp-backlog 511", "immutable config"),
            ("hz 20 HZ 30", "duplicate parameter"),
            ("min-slaves-to-write 0 tcp-keepalive 60", "OK"),
        ];
        await using var node = await ApiNode.StartAsync();
        using var client = node.Client();

        foreach (var (arguments, reply) in cases)
            (await client.RunAsync($"CONFIG SET {arguments}")).ShouldContain(reply, Case.Sensitive, arguments);
    }

    [Fact]
    public void Every_setting_in_the_table_exists()
    {
        var known = _conf.Load("");
        var paths = RedisDirectives.All.Select(static rule => rule.Path).OfType<string>()
            .Where(static path => path.StartsWith("kv.", StringComparison.Ordinal));
        paths.Where(path => !known.HasPath(path)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("replica")]
    [InlineData("slave")]
    public void The_announced_address_is_the_advertised_one(string word)
    {
        var gateway = _conf.Settings($"bind ::1\n{word}-announce-ip db.example\n{word}-announce-port 7000").Gateway!;

        (gateway.AdvertisedHost, gateway.AdvertisedPort).ShouldBe(("db.example", 7000));
        _conf.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public void The_client_certificate_is_the_one_shown_to_peers()
    {
        const string Ssl = "akka.remote.dot-netty.tcp.ssl";
        var files = new TlsFiles(_conf.PathOf("."));
        var text = $"tls-client-cert-file '{files.Pem}'\ntls-client-key-file '{files.PemKey}'";
        var arguments = _conf.Arguments(text) with
        {
            Set =
            [
                "akka.remote.dot-netty.tcp.enable-ssl=on",
                $"{Ssl}.certificate.path={files.Pfx}",
                $"{Ssl}.certificate.password=secret",
                $"{Ssl}.trusted-certificates-path={files.Pem}",
            ],
        };

        var config = ConfigurationFactory.ParseString(HostConfiguration.Load(arguments, _conf.Variables, out _));

        config.GetString($"{Ssl}.client-certificate.path").ShouldBe(files.Pem);
        config.GetString($"{Ssl}.client-certificate.key-path").ShouldBe(files.PemKey);
    }

    [Theory]
    [InlineData("kv.gateway.tcp-keepalive = 60s", "tcp-keepalive 60")]
    [InlineData("kv.gateway.tls.certificate-path = \"a b.pem\"", "tls-cert-file \"a b.pem\"")]
    public void CONFIG_REWRITE_keeps_a_change_as_a_directive(string line, string directive) =>
        TuningDirectives.ToDirective(line).ShouldBe(directive);
}
