using KvStore.Commands.Tests.Consensus;

namespace KvStore.Commands.Tests.Cold;

/// <summary>Three nodes with 1 MiB for their data, which get 2 MB of long values.</summary>
public sealed class ColdCeilingTests() : RoundSpec(ColdFolder.AllCold with { CapacityBytes = 1 << 20 })
{
    private const int Values = 100;

    [Fact]
    public void Cold_values_do_not_count_towards_the_ceiling()
    {
        Nodes.OpenColdFolders("n1", "n2", "n3");

        CountAccepted().ShouldBe(Values);
    }

    [Fact]
    public void A_leader_with_cold_values_does_not_overfill_a_peer_without_them()
    {
        Nodes.OpenColdFolders("n1", "n2");

        CountAccepted().ShouldBeInRange(Values / 4, Values / 2);
    }

    private int CountAccepted()
    {
        var (client, value) = (Connect("n1", "leader"), new string('v', 20_000));
        return Enumerable.Range(0, Values).Count(i =>
        {
            Nodes.Run(200);
            return client.Resp($"SET k{i} {value}") == "+OK";
        });
    }
}
