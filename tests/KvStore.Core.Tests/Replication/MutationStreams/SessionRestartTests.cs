using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.MutationStreams;

/// <summary>Tokens and cursors outlive restarts from snapshots, which close the origins of earlier processes.</summary>
public sealed class SessionRestartTests
{
    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(1, true)]
    [InlineData(3, true)]
    public void After_rolling_restarts_a_new_token_is_held_everywhere_and_stays_so(int nodes, bool hasOldSnapshots)
    {
        using var cluster = Written(nodes);
        Roll(cluster, hasOldSnapshots);
        Roll(cluster, hasOldSnapshots);

        var tokens = cluster.Replicas.Select(static r => r.Quorum.Session()).ToList();
        tokens.ForEach(token => ShouldBeHeld(cluster, token));
        // Release 0.5.0 compares the clock of a closed origin with 0.
        tokens.SelectMany(static token => token.Seen).ShouldAllBe(static seen => seen.Clock == 0);
        Roll(cluster, hasOldSnapshots);
        tokens.ForEach(token => ShouldBeHeld(cluster, token));
    }

    [Fact]
    public void The_token_of_a_running_node_of_the_last_release_is_held_although_it_names_a_closed_clock()
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        var origin = cluster.Replicas[0].Incarnation;
        cluster.Turn(cluster.Replicas[0], static r => ReplicaCluster.Set(r, "k", "v"));
        var clock = cluster.Replicas[0].Data.NewestVersion("k"u8).Clock;
        Roll(cluster, hasOldSnapshots: true);
        Roll(cluster, hasOldSnapshots: true);

        var token = cluster.Replicas[0].Quorum.Session();
        ShouldBeHeld(cluster, token with { Seen = [token.Seen[0], new(origin, 1, clock)] });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_stored_cursor_survives_rolling_restarts(bool hasOldSnapshots)
    {
        using var cluster = Written(3);
        Roll(cluster, hasOldSnapshots);
        Roll(cluster, hasOldSnapshots);
        var watches = cluster.Replicas[0].Watches;
        var cursor = watches.Begin(watches.Mark(), end: default, lists: false);

        Write(cluster);
        Roll(cluster, hasOldSnapshots: false);
        Roll(cluster, hasOldSnapshots: false);

        cluster.Replicas.Select(r => r.Watches.StandingOf(cursor, isLate: true))
            .ShouldAllBe(static standing => standing == SessionStanding.Held);
    }

    [Fact]
    public void A_node_that_has_joined_after_restarts_gives_tokens_that_it_holds()
    {
        using var cluster = Written(2);
        Roll(cluster, hasOldSnapshots: false);
        var newcomer = cluster.Start();
        cluster.Run(5_000);

        ShouldBeHeld(cluster, newcomer.Quorum.Session());
    }

    private static void ShouldBeHeld(ReplicaCluster cluster, SessionToken token) =>
        cluster.Replicas.Select(r => r.Quorum.StandingOf(token, isLate: true))
            .ShouldAllBe(static standing => standing == SessionStanding.Held);

    private static ReplicaCluster Written(int nodes)
    {
        var cluster = CollectionTests.Started(nodes, durable: true);
        Write(cluster);
        return cluster;
    }

    private static void Write(ReplicaCluster cluster)
    {
        foreach (var replica in cluster.Replicas)
            cluster.Turn(replica, static r => ReplicaCluster.Set(r, $"{r.Incarnation}", "v"));
        cluster.Run(1_000);
    }

    // Snapshots up to release 0.5.0 lack the clocks of closed origins, and are otherwise the same.
    private static void Roll(ReplicaCluster cluster, bool hasOldSnapshots)
    {
        foreach (var replica in cluster.Replicas)
        {
            cluster.DeliverAll();
            do
                cluster.StepSnapshot(replica);
            while (cluster.IsSnapshotting(replica));
            List<LogItem> items = [.. cluster.Written(replica).Where(item => !(hasOldSnapshots && item is BeyondItem))];
            cluster.Kill(replica);
            cluster.RestoreCopy(replica.Incarnation, items);
            cluster.Join(cluster.StartAgain(replica.Incarnation));
            cluster.Run(5_000);
        }
    }
}
