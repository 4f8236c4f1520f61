using System.Security.Cryptography;
using System.Text;
using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Host.RedisConf;
using KvStore.Node;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host.Tests.Configuration;

public sealed class RedisConfTests : IDisposable
{
    private const string Tls = "tls-port 7001\ntls-cert-file a.pem\ntls-ca-cert-file ca.pem\n";

    private readonly RedisConfFolder _conf = new();

    public void Dispose() => _conf.Dispose();

    [Theory]
    [InlineData("hz 10", "kv.gateway.port", "6379")]
    [InlineData("hz 10", "kv.gateway.resp-only", "true")]
    [InlineData("port 1\nPORT 2", "kv.gateway.port", "2")]
    [InlineData("maxmemory 2m", "kv.limits.memory", "2000000")]
    [InlineData("maxmemory 2MB", "kv.limits.memory", "2097152")]
    [InlineData("timeout 30", "kv.gateway.idle-timeout", "30s")]
    [InlineData("min-replicas-to-write 1\nmin-slaves-to-write 2", "kv.consistency.min-replicas-to-write", "2")]
    [InlineData("min-replicas-max-lag 3", "kv.consistency.min-replicas-max-lag", "3s")]
    [InlineData("requirepass a=b", "kv.clients.password", "a=b")]
    [InlineData("requirepass \"${a} #\\x41\\\"\"", "kv.clients.password", "${a} #A\"")]
    [InlineData("requirepass a\nuser default off", "kv.clients.password", "")]
    [InlineData("appendonly yes\nappendfsync no", "kv.log.fsync", "never")]
    [InlineData("client-output-buffer-limit pubsub 1mb 0 0", "kv.limits.subscriber", "1048576")]
    [InlineData("port 0\nunixsocket s", "kv.gateway.tcp", "false")]
    [InlineData(Tls, "kv.gateway.tls.port", "7001")]
    [InlineData(Tls, "kv.gateway.tls.client-certificates", "required")]
    [InlineData(Tls + "port 0", "kv.gateway.port", "7001")]
    [InlineData(Tls + "tls-port 0", "kv.gateway.tls.certificate-path", "")]
    public void A_directive_becomes_a_setting(string text, string path, string value) =>
        _conf.Load(text).GetString(path).ShouldBe(value);

    [Theory]
    [InlineData("hz 10", "127.0.0.1 -::1", true)]
    [InlineData("bind 0.0.0.0", "127.0.0.1 -::1", true)]
    [InlineData("requirepass a\nuser default on nopass", "127.0.0.1 -::1", true)]
    [InlineData("user default off", "0.0.0.0 -::", true)]
    [InlineData("protected-mode no", "0.0.0.0 -::", false)]
    [InlineData("protected-mode no\nrequirepass a", "0.0.0.0 -::", false)]
    [InlineData("bind 127.0.0.1 * ::1 ::\nuser default off", "0.0.0.0 ::", true)]
    [InlineData("bind 127.0.0.1 192.0.2.1\nuser default off", "192.0.2.1 127.0.0.1", true)]
    [InlineData("bind ::\nuser default off", "127.0.0.1 ::", true)]
    public void Other_machines_are_admitted_only_where_Redis_admits_them(string text, string hosts, bool isProtected)
    {
        var settings = _conf.Settings(text);
        string.Join(' ', settings.Gateway!.OtherHosts.Prepend(settings.Gateway.Host)).ShouldBe(hosts);
        settings.IsProtected.ShouldBe(isProtected);
    }

    [Theory]
    [InlineData("maxmemory-policy allkeys-lrm", "kv.limits.eviction", "allkeys-lru")]
    [InlineData("maxmemory-policy VOLATILE-LRM", "kv.limits.eviction", "volatile-lru")]
    [InlineData("notify-keyspace-events KEocxaSTIV", "kv.notify-keyspace-events", "KEx")]
    [InlineData("tls-auto-reload-interval 60", "kv.gateway.port", "6379")]
    [InlineData("slot-migration-max-failover-repl-bytes 1", "kv.gateway.port", "6379")]
    public void A_directive_of_a_current_server_starts_with_a_warning(string text, string path, string value)
    {
        Should.NotThrow(() => _conf.Settings(text));

        _conf.Load(text).GetString(path).ShouldBe(value);
        _conf.Warnings.ShouldContain(warning => warning.Contains(text.Split(' ')[0], StringComparison.Ordinal));
    }

    [Fact]
    public void Protected_mode_covers_every_address() =>
        Should.Throw<NodeSettingsException>(() => _conf.Settings("kv.gateway.other-hosts = [\"-192.0.2.1\"]"))
            .Message.ShouldContain("without a password");

    [Theory]
    [InlineData("appendonly no", true)]
    [InlineData("save 60 1\nsave \"\"", false)]
    [InlineData("save \"\"\nsave 60 1", true)]
    [InlineData("save \"\"\nappendonly yes", true)]
    public void Data_is_stored_if_Redis_stores_it(string text, bool isDurable) =>
        (_conf.Settings(text).Durability is not null).ShouldBe(isDurable);

    [Fact]
    public void Only_the_file_that_Redis_would_load_is_imported()
    {
        (string, string) Imports(string text) => _conf.Load(_conf.Dir + text) is var config
            ? (config.GetString("kv.import.rdb-file"), config.GetString("kv.import.aof"))
            : default;
        var snapshot = _conf.Write("dump.rdb");
        Imports("appendonly yes").Item1.ShouldBe("");
        _conf.Warnings.ShouldContain(w => w.Contains(snapshot, StringComparison.Ordinal));
        var single = _conf.Write("appendonly.aof");
        Imports("appendonly yes").ShouldBe(("", single));
        var manifest = _conf.Write("appendonlydir/appendonly.aof.manifest");
        Imports("appendonly yes").ShouldBe(("", manifest));
        Imports("").ShouldBe((snapshot, ""));
    }

    [Fact]
    public void A_leftover_AOF_does_not_replace_a_folder_that_cannot_be_read()
    {
        _conf.Write("appendonly.aof");
        // Unlike permissions, a name that is too long also stops root.
        _conf.Load($"{_conf.Dir}appendonly yes\nappenddirname {new string('a', 300)}")
            .GetString("kv.import.aof").ShouldEndWith(".manifest");
    }

    [Fact]
    public void Strict_loading_is_refused_if_there_is_an_AOF()
    {
        var text = _conf.Dir + "appendonly yes\naof-load-truncated no";
        _conf.Load(text);
        _conf.Write("appendonly.aof");
        Should.Throw<HoconException>(() => _conf.Load(text)).Reason.ShouldContain("redis-check-aof");
    }

    [Theory]
    [InlineData("rename-command CONFIGG hidden", "names no command")]
    [InlineData("rename-command CONFIG", "new name")]
    [InlineData("slaveof hidden 6379", "--seed")]
    [InlineData("cluster-enabled yes", "cluster-mode")]
    [InlineData("loadmodule ldap.so hidden", "module")]
    [InlineData("tls-protocols TLSv1.3\n" + Tls, "openssl.cnf")]
    [InlineData("tls-port 1\nport 0", "tls-cert-file")]
    [InlineData("port 0", "unixsocket")]
    [InlineData("requirepas hidden", "unknown directive")]
    [InlineData("hidden", "unknown directive")]
    [InlineData("requirepass\u00A0hidden", "no-break space")]
    [InlineData("requirepass \"hidden", "quotes")]
    [InlineData("requirepass hidden # old", "one value")]
    [InlineData("user shop on hidden", "invalid rule")]
    [InlineData("dir missing", "does not exist")]
    [InlineData("include hidden", "cannot be read")]
    [InlineData("include redis.conf", "includes itself")]
    public void A_refusal_names_the_line_and_no_secret(string line, string advice)
    {
        var error = Should.Throw<HoconException>(() => _conf.Load(_conf.Dir + line));
        error.Line.ShouldBe(2);
        error.Reason.ShouldContain(advice);
        error.Message.ShouldNotContain("hidden");
    }

    [Theory]
    [InlineData(1, 16)]
    [InlineData(64, 64)]
    public void There_are_as_many_databases_as_the_directive_says_and_at_least_16(int asked, int given) =>
        _conf.Settings($"databases {asked}").Databases.ShouldBe(given);

    [Fact]
    public void Ignored_directives_are_listed_once_and_more_databases_warn()
    {
        _conf.Settings("bind ::1\nhz 1\nhz 2\nmasterauth hidden\ndatabases 2000\nslowlog-max-len 7")
            .InitialValues.ShouldBe([("slowlog-max-len", "7")]);
        _conf.Warnings.Count.ShouldBe(2);
        _conf.Warnings[0].ShouldContain(":5:1: databases gives 1024 databases");
        _conf.Warnings[1].ShouldEndWith(": hz, masterauth");
    }

    [Fact]
    public void Renamed_commands_of_the_file_and_the_flags_add_up_and_are_not_shown()
    {
        const string text = "rename-command FLUSHALL \"\"\nrename-command CONFIG hidden";

        _conf.Load(text, "--rename-command", "KEYS", "").GetStringList("kv.gateway.renamed-commands")
            .ShouldBe(["FLUSHALL", "CONFIG hidden", "KEYS"]);
        string.Concat(SettingsReport.Lines(_conf.Arguments(text), _conf.Variables)).ShouldNotContain("hidden");
    }

    // CONFIG GET * omits these.
    [Theory]
    [InlineData("lazyexpire-nested-arbitrary-keys yes")]
    [InlineData("min-io-threads-avoid-copy-reply 7")]
    [InlineData("min-string-size-avoid-copy-reply 16384")]
    [InlineData("min-string-size-avoid-copy-reply-threaded 65536")]
    public void A_hidden_directive_of_Redis_or_Valkey_is_listed_as_ignored(string line)
    {
        _conf.Load(line);

        _conf.Warnings.ShouldContain(warning => warning.EndsWith(line.Split(' ')[0], StringComparison.Ordinal));
    }

    [Fact]
    public void Check_shows_settings_with_their_lines_and_no_secret()
    {
        var arguments = _conf.Arguments("port 7000\nuser a on \">hidden too\"", "--requirepass", "hidden");
        var report = string.Join('\n', SettingsReport.Lines(arguments, _conf.Variables));
        report.ShouldMatch("kv.gateway.port = 7000 +# .*redis.conf:1:1");
        report.ShouldNotContain("hidden");
    }

    [Theory]
    [InlineData("null")]
    [InlineData(" ")]
    public void A_password_that_HOCON_would_lose_becomes_a_hash(string password) =>
        _conf.Load($"requirepass '{password}'").GetStringList("kv.clients.users").ShouldBe([DefaultUser(password)]);

    [Fact]
    public void A_password_that_Redis_has_rewritten_as_a_user_stays_a_password()
    {
        var config = _conf.Load($"requirepass a\n{DefaultUser("a")}");
        config.GetString("kv.clients.password").ShouldBe("a");
        config.GetStringList("kv.clients.users").ShouldBeEmpty();
    }

    [Fact]
    public void Includes_apply_in_place_and_in_the_order_of_their_names()
    {
        var last = _conf.Write("conf.d/b.conf", "port 3\ntimeout 3");
        _conf.Write("conf.d/a.conf", "port 2");
        _conf.Write("conf.d/.a.conf", "an editor's copy");
        var gateway = _conf.Settings(_conf.Dir + "port 1\ninclude conf.?/*.conf\ninclude none/*\ntimeout 4").Gateway!;
        (gateway.Port, gateway.IdleTimeout.Seconds).ShouldBe((3, 4));
        _conf.Settings($"include \"{last.Replace('\\', '/')}\"").Gateway!.Port.ShouldBe(3);
    }

    [Fact]
    public void Flags_override_the_environment_and_that_the_file()
    {
        _conf.Variables["KV__GATEWAY__PORT"] = "2";
        _conf.Settings("port 1").Gateway!.Port.ShouldBe(2);
        _conf.Settings("port 1", "--port", "3").Gateway!.Port.ShouldBe(3);
    }

    [Fact]
    public void Flags_are_read_as_Redis_reads_them()
    {
        var (others, flags) = RedisFlags.Extract(
        [
            "node", "--save", "--bind", "::1", "-::2", "--name", "--port", "--requirepass", "--x y", "--save 60 1",
            "--port=1", "--set", "a=b",
        ]);
        others.ShouldBe(["node", "--name", "--port", "--set", "a=b"]);
        flags.Select(static flag => string.Join('|', flag.Values.Prepend(flag.Name)))
            .ShouldBe(["save", "bind|::1|-::2", "requirepass|--x y", "save|60|1", "port|1"]);
    }

    [Fact]
    public void None_of_our_flags_is_taken_for_one_of_Redis() =>
        Commands.Create().Subcommands.SelectMany(static command => command.Options)
            .ShouldAllBe(static option => !RedisDirectives.IsKnown(option.Name.TrimStart('-')));

    [Theory]
    [InlineData("{}")]
    [InlineData("port = 1\ndir : a\nuser { a = 1 }")]
    [InlineData("port number = 6100\nkv.gateway.port = ${port number}")]
    [InlineData("include \"missing\"")]
    public void A_HOCON_file_gets_none_of_Redis_s_defaults(string text) =>
        _conf.Settings(text, "--tracking-table-max-keys", "5").ShouldBe(new NodeSettings { TrackedKeys = 5 });

    [Theory]
    [InlineData("")]
    [InlineData("\uFEFF# port 1\r\n\r\n")]
    public void An_empty_file_has_Redis_s_defaults_only_beside_its_flags(string text)
    {
        _conf.Settings(text).ShouldBe(new NodeSettings());
        _conf.Settings(text, "--hz", "10").Gateway!.Port.ShouldBe(6379);
    }

    [Fact]
    public void A_mistake_in_HOCON_is_reported_as_one() =>
        Should.Throw<HoconException>(() => _conf.Load("kv.gateway {\nport 1\n}")).Reason.ShouldContain("expected '='");

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-8", "\r")]
    [InlineData("utf-16", "\r\n")]
    public void Byte_order_marks_and_line_ends_change_nothing(string encoding, string end)
    {
        var arguments = _conf.Arguments("requirepass pä\nport 1\n");
        var expected = HostConfiguration.Load(arguments, _conf.Variables);
        File.WriteAllText(
            arguments.ConfigFile!, $"requirepass\tpä {end} # it's{end}{end}\tport 1", Encoding.GetEncoding(encoding));
        HostConfiguration.Load(arguments, _conf.Variables).ShouldBe(expected);
    }

    private static string DefaultUser(string password) =>
        $"user default on #{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(password)))} ~* &* +@all";
}
