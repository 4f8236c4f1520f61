using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>The number of voters is stored in the database, and follows deliberate changes.</summary>
public sealed class VoterFloorTests
{
    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 5)]
    [InlineData(3, 1)]
    public void Commits_go_on_while_the_setting_changes_node_by_node(int from, int to)
    {
        using var stage = ConsensusStage.WithTerm(settings: new() { LeastVoters = from });
        stage.Cluster.Told = settings => settings with { LeastVoters = to, SeededVoters = null };

        for (var node = 3; node > 0; node--)
        {
            stage.Restart(node);
            stage.Cluster.Run(5_000);
            stage.Client.Set(stage.N1, "k", "v").ShouldBe("OK");
        }

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Administration.LeastVoters == 3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Five_voters_shrink_to_one_that_restarts_with_its_old_settings(bool removesVoteFirst)
    {
        using var stage = ConsensusStage.WithTerm(5, new() { LeastVoters = 5, WaitsForMajority = true });

        for (var node = 5; node > 1; node--)
        {
            if (removesVoteFirst)
                stage.ChangeVoters(stage.N1, added: null, $"n{node}", runMs: 2_000);
            stage.Client.Set(stage.N1, "k", "v").ShouldBe("OK");
            stage.Cluster.Kill(stage[node]);
            stage.Cluster.Turn(stage.N1, r => r.Administration.Forget($"n{node}").ShouldBeNull());
            stage.Cluster.Run(2_000);
            stage.N1.Administration.LeastVoters.ShouldBe(node - 1);
        }

        stage.Restart(1, fromSnapshot: true);
        stage.Cluster.Run(5_000);
        stage.Client.Get(stage.N1, "k").ShouldBe("v");
    }

    [Fact]
    public void A_new_database_commits_only_with_a_majority_of_its_seeds()
    {
        using var stage = new ConsensusStage(1, new() { SeededVoters = 3 }, hasMajority: false);
        stage.Client.Set(stage.N1, "k", "v").ShouldStartWith("NOQUORUM");
        stage.Cluster.Told = static settings => settings with { SeededVoters = 1 };
        stage.Restart(1);
        stage.Cluster.Run(5_000);
        stage.Client.Set(stage.N1, "k", "v").ShouldStartWith("NOQUORUM");

        stage.Cluster.Start();
        stage.Cluster.Run(5_000);

        stage.Client.Set(stage.N1, "k", "v").ShouldBe("OK");
    }

    [Theory]
    [InlineData("g2", 3, "NOQUORUM")]
    [InlineData("g2 g2 g3 g3", 1, "OK")]
    [InlineData("g1 g1 g2 g2", 3, "NOQUORUM")]
    public void Only_the_seeds_that_are_seen_in_other_groups_do_not_count(string groups, int voters, string reply)
    {
        var seen = groups.Split(' ');
        var seeds = voters + seen.Count(static g => g != "g1");
        using var stage = new ConsensusStage(1, new() { SeededVoters = seeds }, hasMajority: false);

        foreach (var (number, group) in seen.Index())
            stage.Cluster.Turn(stage.N1, r => r.Groups.SeedUp($"seed{number}", group));
        stage.Cluster.Run(2_000);

        stage.N1.Administration.LeastVoters.ShouldBe(voters);
        stage.Client.Set(stage.N1, "k", "v").ShouldStartWith(reply);
    }

    [Fact]
    public void Seeds_do_not_count_in_a_database_that_was_stored_without_a_floor()
    {
        using var stage = ConsensusStage.WithTerm(1);
        var items = stage.Cluster.Written(stage.N1)
            .Where(static i => i is not RegistryItem(var state) || ReplicaRegistry.Decode(state).Floor == default);
        stage.Cluster.RestoreCopy(stage.N1.Incarnation, [.. items]);
        stage.Cluster.Told = static settings => settings with { SeededVoters = 3 };

        stage.Restart(1);
        stage.Cluster.Run(5_000);

        stage.Client.Set(stage.N1, "k", "v").ShouldBe("OK");
        stage.N1.Status.Registry.Floor.Voters.ShouldBe(1);
    }

    [Fact]
    public void A_founder_can_correct_a_number_that_was_too_high()
    {
        using var stage = new ConsensusStage(1, new ReplicaSettings { LeastVoters = 3 }, hasMajority: false);
        stage.Cluster.Told = static settings => settings with { LeastVoters = 1, SeededVoters = null };

        stage.Restart(1);
        stage.Cluster.Run(5_000);

        stage.Client.Set(stage.N1, "k", "v").ShouldBe("OK");
    }

    [Fact]
    public void A_registry_with_a_floor_has_version_7()
    {
        const string stored = "07" + "0100000000000000" + "0200000000000000" + "0300" + "0400000000000000" + "0000";

        var registry = ReplicaRegistry.Decode(Convert.FromHexString(stored));

        registry.Floor.ShouldBe(new(Voters: 3, Version: 4));
        Convert.ToHexStringLower(registry.Bytes.Span).ShouldBe(stored);
    }
}
