using System.Text.Json;
using Akka.Remote;
using KvStore.Engine;
using KvStore.Hocon;

namespace KvStore.Host.Tests.Configuration;

/// <summary>The <c>akka</c> settings, as Akka.NET's own readers see them after the host has loaded them.</summary>
public sealed class AkkaSettingTests
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Resolver = "akka.cluster.split-brain-resolver";

    // Off is refused.
    private const string TerminateSystem = "akka.coordinated-shutdown.terminate-actor-system";

    // The one default of Akka.NET that a node can't run with.
    private static readonly HoconObject ClusterProvider = HoconDocument.Parse("akka.actor.provider = cluster");

    private static readonly Dictionary<string, HoconNode> Samples =
        Spellings.Leaves(Resource(typeof(AkkaSettingTests), "akka-settings.conf")).ToDictionary();

    // They need a certificate, and a strategy that reads it.
    private static readonly string[] Dependent = [$"{Tcp}.enable-ssl", $"{Resolver}.static-quorum.quorum-size"];

    public static TheoryData<string> Common => [.. Samples.Keys];

    public static TheoryData<string> Typed =>
        [.. Samples.Keys.Where(static path => path != TerminateSystem && Other(path) is not null)];

    public static TheoryData<Type, string> References => new()
    {
        { typeof(ActorSystem), "Akka.Configuration.akka.conf" },
        { typeof(RemoteSettings), "Akka.Remote.Configuration.Remote.conf" },
        { typeof(Cluster), "Akka.Cluster.Configuration.Cluster.conf" },
        { typeof(DistributedPubSub), "Akka.Cluster.Tools.PublishSubscribe.reference.conf" },
        { typeof(DistributedPubSub), "Akka.Cluster.Tools.Singleton.reference.conf" },
    };

    [Theory]
    [MemberData(nameof(Common))]
    public void A_common_setting_is_accepted(string path)
    {
        var value = Samples[path] is HoconScalar scalar ? JsonSerializer.Serialize(scalar.Text) : "[]";
        Load($"{path}={value}").HasPath(path).ShouldBeTrue();
    }

    [Theory]
    [MemberData(nameof(Typed))]
    public void Every_spelling_of_a_value_is_read_as_that_value(string path)
    {
        var (spellings, read, expected) = Other(path)!.Value;
        foreach (var spelling in spellings)
            read(Load($"{path}={spelling}")).ShouldBe(expected, spelling);
    }

    [Theory]
    [MemberData(nameof(Typed))]
    public void A_value_of_another_type_is_refused_with_its_place(string path)
    {
        foreach (var wrong in (string[])["banana", "5 apples", "\"\"", "[1]", "{ a = 1 }"])
            SetOption.ShouldBeRefused($"{path}={wrong}").ShouldContain(path);
    }

    [Theory]
    [InlineData("akka.cluster.log-info=1")]
    [InlineData("akka.cluster.log-info=5s")]
    [InlineData("akka.cluster.gossip-interval=off")]
    [InlineData("akka.cluster.gossip-interval=infinite")]
    [InlineData("akka.cluster.gossip-interval=-1s")]
    [InlineData("akka.cluster.min-nr-of-members=1.5")]
    [InlineData("akka.cluster.min-nr-of-members=5s")]
    [InlineData("akka.cluster.roles=web")]
    [InlineData("akka.cluster.failure-detector=8")]
    [InlineData("akka.cluster.downing-provider-class=\"No.Such, Type\"")]
    [InlineData("akka.coordinated-shutdown.phases.service-stop.timeout=soon")]
    [InlineData("akka.loglevel=loud")]
    [InlineData("akka.actor.provider=local")]
    [InlineData("akka.cluster.app-version=1.x.y")]
    [InlineData("akka.cluster.gossip-interval=null")]
    [InlineData("akka.actor.serialize-messages=on")]
    [InlineData("akka.cluster.run-coordinated-shutdown-when-down=off")]
    [InlineData("akka.coordinated-shutdown.exit-clr=on")]
    [InlineData("akka.cluster.gossip-interval=0")]
    [InlineData($"{Resolver}.stable-after=0s")]
    [InlineData($"{Resolver}.active-strategy=static-quorum")]
    [InlineData($"{Resolver}.stable-aftr=5s")]
    public void A_setting_that_Akka_NET_would_fail_on_or_ignore_is_refused_with_its_place(string setting) =>
        SetOption.ShouldBeRefused(setting).ShouldContain(setting.Split('=')[0]);

    [Theory]
    [InlineData("akka.loglevel=debug", "DEBUG")]
    [InlineData("akka.loglevel=off", "OFF")]
    [InlineData("akka.loglevel=warn", "WARNING")]
    [InlineData("akka.stdout-loglevel=Warning", "WARNING")]
    [InlineData("akka.log-dead-letters=off", "off")]
    [InlineData("akka.log-dead-letters=yes", "on")]
    [InlineData($"{Resolver}.down-all-when-unstable=1.5s", "1500ms")]
    [InlineData("akka.cluster.allow-weakly-up-members=no", "off")]
    [InlineData("akka.remote.log-frame-size-exceeding=1.5k", "1536b")]
    [InlineData("akka.coordinated-shutdown.phases.service-stop.timeout=20000us", "20ms")]
    public void A_value_that_its_default_does_not_suggest_is_translated(string setting, string expected) =>
        Load(setting).GetString(setting.Split('=')[0]).ShouldBe(expected);

    [Theory]
    [InlineData($"{Tcp}.batching.enabled=off", $"{Tcp}.batching has no effect with kv.cluster.transport = kvstore")]
    [InlineData("akka.scheduler.tick-duration=50ms", "akka.scheduler.tick-duration has no effect with KvStore's scheduler")]
    [InlineData($"{Tcp}.tcp-keepalive=off", "")]
    public void A_setting_without_effect_is_accepted_with_a_warning(string setting, string warning) =>
        string.Concat(ActorEngine.Warnings(SetOption.Load(setting))).ShouldBe(warning);

    [Theory]
    [MemberData(nameof(References))]
    public void Every_default_of_Akka_NET_keeps_its_meaning(Type inAssembly, string resource)
    {
        var reference = ClusterProvider.WithFallback(Resource(inAssembly, resource));
        var translated = ActorEngine.Translate(reference);
        var scalars = Spellings.Leaves(reference).Where(static leaf => leaf.Value is HoconScalar).ToList();
        scalars.Count.ShouldBeGreaterThan(10);
        foreach (var (path, value) in scalars)
        {
            var text = translated.GetString(path);
            var (before, after) = (Parse($"{value}"), Parse(text));
            Func<Config, object?> read = text switch
            {
                _ when text == $"{value}" => static config => config.GetString("a"),
                "on" or "off" => static config => config.GetBoolean("a"),
                [.., 'm', 's'] => static config => config.GetTimeSpan("a"),
                [.., 'b'] => static config => config.GetByteSize("a"),
                _ => static config => config.GetDouble("a"),
            };
            read(after).ShouldBe(read(before), path);
        }
    }

    private static Config Parse(string value) =>
        ConfigurationFactory.ParseString($"a = {JsonSerializer.Serialize(value)}");

    private static HoconObject Resource(Type inAssembly, string name)
    {
        using var reader = new StreamReader(inAssembly.Assembly.GetManifestResourceStream(name)!);
        return HoconDocument.Parse(reader.ReadToEnd(), name);
    }

    // The settings classes throw for a value that they can't read.
    private static Config Load(string setting)
    {
        var config = SetOption.Load(setting)
            .WithFallback(ConfigurationFactory.FromResource<Cluster>("Akka.Cluster.Configuration.Cluster.conf"))
            .WithFallback(ConfigurationFactory.FromResource<RemoteSettings>("Akka.Remote.Configuration.Remote.conf"))
            .WithFallback(DistributedPubSub.DefaultConfig())
            .WithFallback(ConfigurationFactory.Default());
        _ = (new ClusterSettings(config, "kvstore"), new RemoteSettings(config));
        _ = DistributedPubSubSettings.Create(config.GetConfig("akka.cluster.pub-sub"));
        return config;
    }

    // A value that is not the default, with Akka.NET's reader for its type; null for texts and lists.
    private static (string[] Spellings, Func<Config, object?> Read, object Expected)? Other(string path) =>
        (Samples[path] as HoconScalar)?.Text switch
        {
            null => null,
            _ when Dependent.Contains(path) => null,
            var text when HoconUnits.ParseBoolean(text) is { } isOn =>
                (Spellings.OfSwitch(!isOn), config => config.GetBoolean(path), !isOn),
            var text when int.TryParse(text, provider: null, out var number) =>
                (Spellings.OfNumber(number + 1), config => config.GetInt(path), number + 1),
            var text when double.TryParse(text, provider: null, out _) =>
                (Spellings.OfNumber(0.5m), config => config.GetDouble(path), 0.5),
            var text when HoconUnits.ParseDuration(text) is not null =>
                (Spellings.OfDuration(1500), config => config.GetTimeSpan(path), TimeSpan.FromSeconds(1.5)),
            var text when HoconUnits.ParseByteSize(text) is not null =>
                (Spellings.OfSize(24 << 20), config => config.GetByteSize(path), 24L << 20),
            _ => null,
        };
}
