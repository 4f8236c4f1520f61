using KvStore.Host.Lifetime;
using KvStore.Host.Local;
using KvStore.Node;

namespace KvStore.Host.Tests;

public sealed class LocalArgumentsTests
{
    [Fact]
    public void Flags_become_settings_that_the_set_option_can_override()
    {
        var arguments = new LocalArguments(6, 0, 0, ["kv.durability=off"], Verbose: false);
        arguments.Overrides.ShouldBe(["kv.durability=off"]);
        (arguments with { Groups = 2, Consistency = "linearizable" }).Overrides
            .ShouldBe(["kv.rebalance.auto=on", "kv.consistency.level=linearizable", "kv.durability=off"]);
    }

    [Fact]
    public void A_wrong_setting_is_explained_although_the_process_is_not_a_node() =>
        ExitReason.Explain(new NodeSettingsException("wrong"), arguments: null)
            .ShouldBe(("wrong", ExitCodes.Configuration));
}
