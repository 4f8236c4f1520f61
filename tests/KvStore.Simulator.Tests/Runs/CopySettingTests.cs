using KvStore.Core.Replication.Context;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>The value of <c>wait-for-copy</c> that <c>kv doctor</c> compares between nodes.</summary>
public sealed class CopySettingTests
{
    [Fact]
    public void Each_node_reports_its_own_value_and_CONFIG_SET_ends_a_difference()
    {
        using var stage = new FaultyDiskStage(3);
        var (odd, other) = (stage.Followers[0], stage.Leader);
        ReplicaOf(odd).CopyWait.Mode = CopyMode.On;
        stage.Ask(odd, "INFO doctor").ShouldContain("kv.consistency.wait-for-copy:yes\r\n");
        stage.Ask(other, "INFO doctor").ShouldContain("kv.consistency.wait-for-copy:auto\r\n");

        stage.Ask(odd, "CONFIG SET wait-for-copy yes").ShouldBe("OK");
        stage.Run(seconds: 1);

        stage.Ask(other, "INFO doctor").ShouldContain("kv.consistency.wait-for-copy:yes\r\n");
    }
}
