using KvStore.Node;

namespace KvStore.Host.Tests.Configuration;

/// <summary><c>kv.cluster.wait-for-majority</c> and <c>wait-for-seeds</c> follow from the seeds.</summary>
public sealed class StartWaitSettingTests
{
    private const string Majority = "kv.cluster.wait-for-majority";
    private const string Seeds = "kv.cluster.wait-for-seeds";
    private const string SeedList = "akka.cluster.seed-nodes";

    [Theory]
    [InlineData("", false)]
    [InlineData("a", false)]
    [InlineData("aa", false)]
    [InlineData("ab", true)]
    [InlineData("abc", true)]
    public void A_node_with_several_seeds_waits_for_them_and_for_a_majority(string hosts, bool waits) =>
        Waits(SetOption.Load(List(SeedList, hosts))).ShouldBe((waits, waits));

    [Theory]
    [InlineData("abc", false, false, $"{Majority}=off")]
    [InlineData("abc", true, false, $"{Seeds}=off")]
    [InlineData("abc", false, true, $"{Majority}=off", $"{Seeds}=on")]
    [InlineData("abc", true, true, $"{Majority}=auto", $"{Seeds}=auto")]
    [InlineData("abc", false, false, "kv.consistency.without-majority=serve")]
    [InlineData("a", true, false, $"{Majority}=on")]
    [InlineData("a", false, true, $"{Seeds}=on")]
    [InlineData("", true, false, $"{Majority}=auto", "kv.discovery.name=nodes.test")]
    public void A_chosen_value_wins(string hosts, bool forMajority, bool forSeeds, params string[] settings) =>
        Waits(SetOption.Load([List(SeedList, hosts), .. settings])).ShouldBe((forMajority, forSeeds));

    [Fact]
    public void The_seeds_that_a_placement_adds_do_not_make_a_spare_wait()
    {
        var added = ConfigurationFactory.ParseString(List(PlacedSeeds.Path, "bc"));

        Waits(added.WithFallback(SetOption.Load(List(SeedList, "abc")))).ShouldBe((false, false));
    }

    [Theory]
    [InlineData(Majority)]
    [InlineData(Seeds)]
    public void Another_value_is_refused(string path) =>
        SetOption.ShouldBeRefused($"{path}=always").ShouldContain("auto, on or off");

    [Fact]
    public void Without_a_majority_a_node_may_only_refuse_or_serve() =>
        SetOption.ShouldBeRefused("kv.consistency.without-majority=on").ShouldContain("refuse or serve");

    private static string List(string path, string hosts) =>
        $"{path}=[{string.Join(',', hosts.Select(static host => $"\"akka.tcp://kvstore@{host}:4053\""))}]";

    private static (bool ForMajority, bool ForSeeds) Waits(Config config)
    {
        var replica = NodeSettings.From(config).Replica;
        return (replica.WaitsForMajority, replica.WaitsForSeeds);
    }
}
