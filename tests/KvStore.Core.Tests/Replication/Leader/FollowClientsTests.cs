using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Leader;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Leader;

/// <summary>Three replicas, of which n1 leads at first. Loads are in batches for each tick.</summary>
public sealed class FollowClientsTests : IDisposable
{
    private readonly ReplicaCluster _cluster = new(0);

    private string? Leader => _cluster.Replicas.Single(static r => r.Leadership.IsLeading).Leadership.LeaderName;

    private Leadership First => _cluster.Replicas[0].Leadership;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void The_role_moves_to_the_follower_with_nearly_all_of_the_load_and_stays_there()
    {
        Start();

        Load(seconds: 15, 2, 2, 96);
        Leader.ShouldBe("n1");
        Load(seconds: 10, 2, 2, 96);

        Leader.ShouldBe("n3");
        First.LastLoadMove.ShouldBe(new LoadMove("n3", Percent: 96));
        var changes = First.Changes;
        Load(seconds: 30, 2, 2, 96);
        First.Changes.ShouldBe(changes);
    }

    [Theory]
    [InlineData(30, 30, 30)]
    [InlineData(0, 50, 50)]
    [InlineData(20, 0, 80)]
    public void A_spread_load_moves_nothing(int first, int second, int third)
    {
        Start();

        Load(seconds: 30, first, second, third);

        Leader.ShouldBe("n1");
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(100, 0)]
    [InlineData(0, 0)]
    public void An_alternating_load_moves_nothing(int first, int second)
    {
        Start();

        for (var turn = 0; turn < 3; turn++)
        {
            Load(seconds: 15, 0, 0, 100);
            Load(seconds: 10, first, second, 0);
        }

        First.LastLoadMove.ShouldBeNull();
    }

    [Fact]
    public void A_health_check_moves_nothing()
    {
        Start();

        for (var second = 0; second < 30; second++)
        {
            _cluster.Replicas[2].Leadership.CountClientBatch();
            _cluster.Run(1_000);
        }

        Leader.ShouldBe("n1");
    }

    [Theory]
    [InlineData("n1")]
    [InlineData("n2")]
    public void A_leader_that_an_operator_has_chosen_stays_while_it_is_eligible(string name)
    {
        Start();
        _cluster.Turn(_cluster.Replicas[2], r => r.Leadership.MoveTo(name).ShouldBeNull());

        Load(seconds: 30, 0, 0, 100);
        Leader.ShouldBe(name);

        var chosen = _cluster.Replicas.Single(static r => r.Leadership.IsLeading).Leadership;
        chosen.Declines = true;
        _cluster.Run(1_000);
        chosen.Declines = false;
        Load(seconds: 25, 0, 0, 100);
        Leader.ShouldBe("n3");
    }

    [Fact]
    public void A_follower_that_does_not_reach_all_nodes_does_not_get_the_role()
    {
        Start();
        var (second, third) = (_cluster.Replicas[1].Incarnation, _cluster.Replicas[2].Incarnation);
        _cluster.Loses = (from, to, _) => (from == second && to == third) || (from == third && to == second);

        Load(seconds: 30, 0, 0, 100);

        First.LastLoadMove.ShouldBeNull();
    }

    [Theory]
    [InlineData("off")]
    [InlineData("no vote")]
    public void Some_settings_keep_the_role_where_it_is(string cause)
    {
        Start(settings => cause switch
        {
            "off" => settings with { FollowClientsMs = 0 },
            _ => settings with { TakesVote = _cluster.Replicas.Count < 2 },
        });

        Load(seconds: 30, 0, 0, 100);

        Leader.ShouldBe("n1");
    }

    private void Start(Func<ReplicaSettings, ReplicaSettings>? told = null)
    {
        _cluster.Told = told ?? _cluster.Told;
        for (var i = 0; i < 3; i++)
        {
            _cluster.Start();
            _cluster.Run(2_000);
        }
    }

    private void Load(int seconds, params int[] batches)
    {
        for (var endMs = _cluster.NowMs + (seconds * 1_000); _cluster.NowMs < endMs; _cluster.Run(100))
        {
            foreach (var (replica, count) in _cluster.Replicas.Zip(batches))
            {
                for (var i = 0; i < count; i++)
                    replica.Leadership.CountClientBatch();
            }
        }
    }
}
