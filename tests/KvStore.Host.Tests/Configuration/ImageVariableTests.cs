using KvStore.Hocon;
using KvStore.Host.RedisConf;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The image honours a restriction from another image's variables, or refuses to start.</summary>
public sealed class ImageVariableTests : IDisposable
{
    private const string Secret = "s3cret";
    private const string Tls = "REDIS_TLS_ENABLED=yes;REDIS_TLS_CERT_FILE=a.pem;REDIS_TLS_CA_FILE=ca.pem";
    private const string Cluster = "KV__CLUSTER__SECRET=0123456789abcdef0123456789abcdef";

    private readonly ImageContainer _image = new();

    public ImageVariableTests()
    {
        _image.Volume.Write("password", Secret + "\n");
        _image.Volume.Write("empty");
        _image.Volume.Write("overrides.conf", $"requirepass {Secret}");
        _image.Volume.Write("open.acl", "user default on nopass +@all");
    }

    public void Dispose() => _image.Dispose();

    [Theory]
    [InlineData("VALKEY_EXTRA_FLAGS=--save 60 1  --requirepass s3cret")]
    [InlineData("REDIS_ARGS=--requirepass s3cret")]
    [InlineData("REDIS_EXTRA_FLAGS=--requirepass s3cret")]
    [InlineData("REDIS_PASSWORD=s3cret;ALLOW_EMPTY_PASSWORD=yes")]
    [InlineData("VALKEY_PASSWORD=s3cret;REDIS_PASSWORD=")]
    [InlineData("REDIS_PASSWORD_FILE=~/password")]
    [InlineData("VALKEY_PASSWORD_FILE=~/password;VALKEY_PASSWORD=other")]
    [InlineData("REDIS_OVERRIDES_FILE=~/overrides.conf")]
    public void A_password_applies_with_any_command(string variables)
    {
        foreach (var command in (string[])["", "valkey-server", "--maxmemory 1gb", "redis-server --requirepass s3cret"])
        {
            var config = Load(variables, command);

            config.GetString("kv.clients.password").ShouldBe(Secret);
            (config.GetString("kv.gateway.host"), config.GetInt("kv.gateway.port")).ShouldBe(("0.0.0.0", 6379));
            _image.Warnings.ShouldAllBe(static text => !text.Contains(Secret, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("REDIS_ACLFILE=~/open.acl", "kv.clients.acl-file", "open.acl")]
    [InlineData("VALKEY_ALLOW_REMOTE_CONNECTIONS=no", "kv.gateway.host", "127.0.0.1")]
    [InlineData("REDIS_PORT_NUMBER=7000", "kv.gateway.port", "7000")]
    [InlineData("REDIS_AOF_ENABLED=yes", "kv.import.aof", "appendonly.aof.manifest")]
    [InlineData("REDIS_RDB_POLICY=900#1 60#5", "kv.rdb.save", "900 1 60 5")]
    [InlineData("REDIS_ARGS=--requirepass \"a\"", "kv.clients.password", "\"a\"")]
    [InlineData("REDISTIMESERIES_ARGS=RETENTION_POLICY 20", "kv.time-series.retention", "20")]
    [InlineData(Tls, "kv.gateway.tls.client-certificates", "required")]
    [InlineData(Tls + ";REDIS_TLS_PORT_NUMBER=6380", "kv.gateway.tls.port", "6380")]
    [InlineData(Tls + ";REDIS_TLS_PORT=6380;REDIS_PORT_NUMBER=0", "kv.gateway.port", "6380")]
    public void A_variable_becomes_its_setting(string variables, string path, string ending) =>
        Load(variables, "redis-server").GetString(path).ShouldEndWith(ending);

    [Fact]
    public void With_TLS_and_default_ports_there_is_no_plaintext_port()
    {
        var config = Load(Tls);

        config.GetString("kv.gateway.tls.certificate-path").ShouldEndWith("a.pem");
        config.GetString("kv.gateway.tls.port").ShouldBe(Load(Tls, "--port 0").GetString("kv.gateway.tls.port"));
    }

    [Fact]
    public void A_command_that_is_disabled_twice_is_disabled() =>
        Load("REDIS_DISABLE_COMMANDS=FLUSHDB,FLUSHALL FLUSHDB").GetStringList("kv.gateway.renamed-commands")
            .ShouldBe(["FLUSHDB", "FLUSHALL"]);

    [Fact]
    public void Without_a_command_an_AOF_in_the_volume_is_imported()
    {
        _image.Volume.Write("appendonlydir/appendonly.aof.manifest");

        Load("REDIS_PASSWORD=s3cret").GetString("kv.import.aof").ShouldEndWith("appendonly.aof.manifest");
    }

    [Theory]
    [InlineData("REDIS_PASSWORD_FILE=s3cret", "", "does not exist")]
    [InlineData("REDIS_PASSWORD_FILE=~/empty", "redis-server", "is empty")]
    [InlineData("REDIS_ARGS=--requirepas s3cret", "", "not a flag of Redis")]
    [InlineData("VALKEY_EXTRA_FLAGS=--requirepass my s3cret", "", "takes one value")]
    [InlineData("REDIS_PASSWORD=s3cret;VALKEY_PASSWORD=other", "", "differs from VALKEY_PASSWORD")]
    [InlineData("REDIS_PASSWORD=s3cret", "redis-server --requirepass=", "overridden by --requirepass")]
    [InlineData("REDIS_PASSWORD=s3cret", "redis-server --set kv.clients.password=\"\"", "overridden by kv.clients")]
    [InlineData("REDIS_PASSWORD=s3cret;REDIS_ACLFILE=~/open.acl", "", "nopass")]
    [InlineData("REDIS_ALLOW_REMOTE_CONNECTIONS=no", "--set kv.gateway.host=0.0.0.0", "overridden")]
    [InlineData("REDIS_REPLICATION_MODE=slave", "", "not supported")]
    [InlineData("REDIS_TLS_ENABLED=on", "redis-server", "yes or no")]
    [InlineData("VALKEY_TLS_ENABLED=true", "redis-server", "needs tls-cert-file")]
    [InlineData(Tls, "--port 6380", "overridden by --port")]
    public void A_restriction_that_would_be_lost_stops_the_start(string variables, string command, string cause)
    {
        var message = Should.Throw<HoconException>(() => Load(variables, command)).Message;

        message.ShouldStartWith(variables.Split('=')[0] + ":");
        message.ShouldContain(cause);
        message.ShouldNotContain(Secret);
    }

    [Theory]
    [InlineData("REDIS_DISABLE_COMMANDS=FLUSHALL", "")]
    [InlineData("REDIS_ARGS=--appendonly yes", "")]
    [InlineData("ALLOW_EMPTY_PASSWORD=no", "redis-server")]
    public void Variables_open_the_port_without_a_password_only_if_they_say_so(string variables, string command)
    {
        Should.Throw<NodeSettingsException>(() => NodeSettings.From(Load(variables, command)))
            .Message.ShouldContain("without a password");

        NodeSettings.From(Load("ALLOW_EMPTY_PASSWORD=yes", command)).Gateway!.Port.ShouldBe(6379);
    }

    [Fact]
    public void A_container_with_KvStore_s_own_login_ignores_the_variables_with_a_warning()
    {
        var config = Load($"{Cluster};KV__CLIENTS__PASSWORD=s3cret;REDIS_PASSWORD_FILE=absent;REDIS_TLS_ENABLED=true");

        NodeSettings.From(config).Gateway!.Port.ShouldBe(6100);
        _image.Warnings.ShouldHaveSingleItem().ShouldEndWith("kv.clients is set: REDIS_PASSWORD, REDIS_TLS_ENABLED");
    }

    [Theory]
    [InlineData("KV__CLIENTS__ACL_FILE=~/closed.acl")]
    [InlineData("KV__CLIENTS__USERS__0=default off")]
    public void A_password_does_not_replace_the_default_user_of_the_settings(string variable)
    {
        _image.Volume.Write("closed.acl", "user default off");

        Load($"REDIS_PASSWORD=s3cret;{variable}", "redis-server").GetString("kv.clients.password").ShouldBeEmpty();

        _image.Warnings.ShouldContain(static text => text.EndsWith("the user default", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("KV__CLIENTS__PASSWORD=s3cret", "redis-server")]
    [InlineData("A=b", "redis-server --requirepass s3cret")]
    [InlineData("A=b", "redis-server overrides.conf")]
    [InlineData("REDIS_ARGS=--requirepass s3cret", "")]
    public void Another_password_takes_precedence_with_a_warning(string variables, string command)
    {
        Load("REDIS_PASSWORD=other;" + variables, command).GetString("kv.clients.password").ShouldBe(Secret);

        _image.Warnings.ShouldContain(static text => text.StartsWith("REDIS_PASSWORD:", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("valkey-server")]
    [InlineData("")]
    public void An_image_without_the_marker_keeps_the_password_too(string command)
    {
        _image.Variables.Remove("KVSTORE_IN_IMAGE");

        Load("VALKEY_EXTRA_FLAGS=--requirepass s3cret", command).GetString("kv.clients.password").ShouldBe(Secret);
    }

    [Theory]
    [InlineData("127.0.0.1", "redis-server")]
    [InlineData("0.0.0.0", "--set kv.protected-mode=off")]
    public void Outside_the_image_the_variables_change_nothing(string host, string command)
    {
        _image.Variables.Remove("KVSTORE_IN_IMAGE");
        _image.Variables["KV__GATEWAY__HOST"] = host;
        var before = Load("A=b", command).Root.ToString();

        Load("REDIS_PASSWORD=s3cret;REDIS_ARGS=stray;" + Tls, command).Root.ToString().ShouldBe(before);
    }

    [Theory]
    [InlineData("redis-stack.conf")]
    [InlineData("opt/bitnami/valkey/mounted-etc/overrides.conf")]
    public void A_file_that_another_image_reads_by_itself_is_read(string path)
    {
        _image.Volume.Write(path, $"requirepass {Secret}");

        DirectivesUnderVolume().ShouldHaveSingleItem().Text.ShouldBe(Secret);
    }

    [Fact]
    public void A_volume_at_Bitnami_s_path_is_not_left_unused()
    {
        _image.Volume.Write("bitnami/redis/data/dump.rdb");

        Should.Throw<HoconException>(DirectivesUnderVolume).Message.ShouldContain("stores its data in /data");
    }

    // The volume plays the root of the file system.
    private IReadOnlyList<RedisConf.Directive> DirectivesUnderVolume()
    {
        var (root, reader) = (_image.Volume.PathOf("."), new DirectiveReader());
        new ImageDirectives(new(_image.Variables), root).AddTo(reader, new([], root) { ReplacesServer = true });
        return reader.Directives;
    }

    // "~" is the volume.
    private Config Load(string variables, string command = "")
    {
        foreach (var pair in variables.Split(';').Select(static variable => variable.Split('=', 2)))
            _image.Variables[pair[0]] = pair[1] is ['~', '/', .. var file] ? _image.Volume.PathOf(file) : pair[1];
        return _image.Load(command.Split(' ', StringSplitOptions.RemoveEmptyEntries));
    }
}
