using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Sharding;

/// <summary>The first group has no map yet, and a separately founded database has proposed one.</summary>
public sealed class FirstMapTests : IDisposable
{
    private static readonly VersionStamp Ballot = new(100, new(99));
    private static readonly SlotMap Foreign = SlotMap.Initial with { Lineage = 99, Epoch = 1 };

    private readonly GroupCluster _cluster = new(groups: 1, replicas: 2);

    public FirstMapTests()
    {
        _cluster.Net.Loses = static (_, _, message) => message is MapAnswer;
        _cluster.StartGroup("g2", replicas: 1);
    }

    private Replica Acceptor => _cluster["g1-2"];

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void An_acceptor_does_not_vote_for_the_map_of_another_database()
    {
        _cluster.Net.Turn(Acceptor, static r => r.Receive(new MapProposal(Lineage: 0, Epoch: 1, Ballot, Foreign)));

        _cluster.Net.Written(Acceptor).OfType<SlotMapItem>().Last().Vote.Value.ShouldBeNull();
    }

    [Fact]
    public void A_proposer_ignores_the_map_that_an_acceptor_has_voted_for_in_its_former_database()
    {
        Acceptor.Persistence.Restore(new SlotMapItem(SlotMap.Initial, new(Epoch: 1, Ballot, Ballot, Foreign)));
        _cluster.Net.Loses = static (_, _, _) => false;
        _cluster.RunUntil(() => _cluster.Net.Replicas.All(static r => r.Groups.Map.Epoch > 0));

        _cluster.Map.Lineage.ShouldBe(Acceptor.Groups.Self.Generation);
    }
}
