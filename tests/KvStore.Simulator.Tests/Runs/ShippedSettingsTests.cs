using KvStore.Actors.Configuration;
using KvStore.Core.Replication.Context;
using KvStore.Node;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A plan has the product's defaults, except for what it draws or what an option asks for.</summary>
public sealed class ShippedSettingsTests
{
    private static readonly NodeSettings Product =
        NodeSettings.From(ConfigurationFactory.ParseString(NodeSettings.Reference));

    [Theory]
    [InlineData("")]
    [InlineData("--leader")]
    [InlineData("--linearizable --damage")]
    [InlineData("--groups --collections")]
    [InlineData("--recoveries")]
    [InlineData("--liveness")]
    [InlineData("--overload")]
    public void A_mode_waits_for_copies_as_the_product_does(string options) =>
        Plans(options).ShouldAllBe(static plan => plan.Replica.CopyMode == Product.Replica.CopyMode);

    [Theory]
    [InlineData("--leader --wait-for-copy on", CopyMode.On)]
    [InlineData("--liveness --wait-for-copy off", CopyMode.Off)]
    public void An_option_chooses_another_value(string options, CopyMode mode) =>
        Plans(options).ShouldAllBe(plan => plan.Replica.CopyMode == mode);

    [Theory]
    [InlineData("", true)]
    [InlineData("--liveness", true)]
    [InlineData("--leader --protocol-20", false)]
    public void A_mode_runs_the_newest_protocol_unless_it_names_another(string options, bool hasTerms) =>
        Plans(options).ShouldAllBe(plan => plan.HasTerms == hasTerms);

    // These sizes and times are scaled down, so that short runs reach them. The voters follow from the seeds.
    [Fact]
    public void Without_options_only_scaled_settings_never_have_their_default()
    {
        var plans = Plans("");

        NeverDefault(Product.Replica, plans.Select(static plan => plan.Replica)).ShouldBe(
            [
                "MessageBytes", "BacklogBytes", "BackfillBytes", "RequestTimeoutMs", "SilenceMs", "StepDelayMs",
                "AntiEntropyIntervalMs", "LeastVoters",
            ],
            ignoreOrder: true);
    }

    [Fact]
    public void Clients_at_the_default_levels_have_those_of_the_gateway() =>
        Plans("--leader").Select(static plan => plan.Workload.Levels).ShouldContain(Product.Gateway!.Levels);

    private static IEnumerable<string> NeverDefault(ReplicaSettings shipped, IEnumerable<ReplicaSettings> drawn) =>
        typeof(ReplicaSettings).GetProperties()
            .Where(setting => !drawn.Any(own => Equals(setting.GetValue(own), setting.GetValue(shipped))))
            .Select(static setting => setting.Name);

    private static List<RunPlan> Plans(string arguments) =>
        [.. Enumerable.Sequence(1L, 50L, 1L).Select(PlanArguments.Parse(arguments))];
}
