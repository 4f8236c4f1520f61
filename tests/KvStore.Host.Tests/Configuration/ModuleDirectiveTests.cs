using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Host.RedisConf;
using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

public sealed class ModuleDirectiveTests : IDisposable
{
    private const string Series = "loadmodule /lib/redistimeseries.so ";

    private readonly RedisConfFolder _conf = new();

    public void Dispose() => _conf.Dispose();

    [Theory]
    [InlineData("ts-retention-policy 9223372036854775807", "ts-retention-policy", "9223372036854775807")]
    [InlineData("ts-compaction-policy \"\"", "ts-compaction-policy", "")]
    [InlineData("cf-initial-size 131072", "cf-initial-size", "131072")]
    [InlineData("bf.bloom-fp-rate 0.00001", "bf-error-rate", "1E-05")]
    [InlineData(Series + "NUM_THREADS 2 compaction_policy avg:1h:10d", "ts-compaction-policy", "avg:1h:10d")]
    [InlineData(Series + "DUPLICATE_POLICY FIRST", "ts-duplicate-policy", "first")]
    [InlineData("ts-retention-policy 7\n" + Series + "RETENTION_POLICY 5", "ts-retention-policy", "7")]
    [InlineData("loadmodule redisbloom.so INITIAL_SIZE 400", "bf-initial-size", "400")]
    [InlineData("port 1", "bf-layout", "redis")]
    [InlineData("bf-layout own", "bf-layout", "own")]
    public void A_default_of_a_module_is_honoured_without_a_warning(string text, string name, string value)
    {
        _conf.Settings($"bind ::1\n{text}").Modules.Values.ShouldContain((name, value));
        _conf.Warnings.ShouldBeEmpty();
    }

    [Fact]
    public void Flags_give_defaults_too_and_beside_HOCON_filters_keep_our_layout()
    {
        var values = _conf.Settings(
            "kv.time-series { retention = 2h, chunk-size = 1k }", "--loadmodule", "redisbloom.so", "ERROR_RATE", "0.1",
            "--ts-duplicate-policy", "sum").Modules.Values;

        (string, string)[] expected =
        [
            ("ts-retention-policy", "7200000"), ("ts-chunk-size-bytes", "1024"), ("bf-error-rate", "0.1"),
            ("ts-duplicate-policy", "sum"), ("bf-layout", "own"),
        ];
        expected.ShouldBeSubsetOf(values);
    }

    [Fact]
    public void An_invalid_setting_of_our_own_is_named() =>
        Should.Throw<NodeSettingsException>(() => _conf.Settings("kv.time-series.compaction-policy = avg"))
            .Message.ShouldStartWith("kv.time-series.compaction-policy is 'avg'");

    [Fact]
    public void An_invalid_default_stops_the_start_only_if_an_AOF_depends_on_it()
    {
        var text = $"{_conf.Dir}appendonly yes\n{Series}COMPACTION_POLICY avg";
        DifferencesOf(text).ShouldHaveSingleItem().ShouldContain("ts-compaction-policy is ignored");

        _conf.Write("appendonly.aof");

        Should.Throw<HoconException>(() => _conf.Load(text)).Message.ShouldContain("ts-compaction-policy is invalid");
    }

    [Theory]
    [InlineData("lfu-log-factor 5", true)]
    [InlineData("lfu-log-factor 5\nlfu-log-factor 10", false)]
    [InlineData("locale-collate de_DE.UTF-8", true)]
    [InlineData("locale-collate \"\"", false)]
    [InlineData("slave-priority 0", true)]
    [InlineData("acl-pubsub-default allchannels", true)]
    [InlineData("maxmemory-policy allkeys-lrm", true)]
    [InlineData("search-default-dialect 2", true)]
    [InlineData("search-workers 2\nts-num-threads 2\nhz 20", false)]
    [InlineData("loadmodule redisearch.so MAXSEARCHRESULTS 5", true)]
    [InlineData("loadmodule redisearch.so", false)]
    public void An_ignored_directive_is_a_difference_if_it_changes_data_or_replies(string text, bool differs) =>
        DifferencesOf(text).Count.ShouldBe(differs ? 1 : 0);

    [Theory]
    [InlineData("kv.time-series.retention = 5", "ts-retention-policy 5")]
    [InlineData("kv.bloom.layout = own", null)]
    public void A_rewrite_adds_only_directives_that_Redis_has(string line, string? directive) =>
        TuningDirectives.ToDirective(line).ShouldBe(directive);

    private IReadOnlyList<string> DifferencesOf(string text)
    {
        HostConfiguration.Load(_conf.Arguments(text), _conf.Variables, out var chosen);
        chosen.Differences.ShouldBeSubsetOf(chosen.Warnings);
        return chosen.Differences;
    }
}
