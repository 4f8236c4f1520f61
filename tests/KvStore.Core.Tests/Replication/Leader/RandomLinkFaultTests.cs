using static KvStore.Core.Tests.Replication.Leader.FaultyNetwork;

namespace KvStore.Core.Tests.Replication.Leader;

/// <summary>A connected majority is served while the other links have random faults.</summary>
public sealed class RandomLinkFaultTests
{
    // A flapping link that completes a majority may move the role each time that it has been up for 3 s.
    private static readonly Bound OneFaultyNode = new(PauseMs: 5_000, Moves: 18 / 3);

    // A lost handover adds a leader timeout, and the moves that each node's links cause add up.
    private static readonly Bound TwoFaultyNodes = new(OneFaultyNode.PauseMs + 1_500, 2 * OneFaultyNode.Moves);

    [Fact]
    public void A_leader_on_lossy_links_hands_over_in_time_for_a_node_that_it_cannot_reach() =>
        RunRandom(nodes: 5, seed: 311, OneFaultyNode).ShouldBeNull();

    [Theory]
    [InlineData(253)]
    [InlineData(983)]
    public void A_majority_that_needs_a_lossy_link_does_not_keep_the_leader_from_a_healthy_one(int seed) =>
        RunRandom(nodes: 5, seed, OneFaultyNode).ShouldBeNull();

    [Theory]
    [InlineData(357)]
    [InlineData(627)]
    [InlineData(909)]
    public void Several_flapping_links_do_not_keep_the_role_moving(int seed) =>
        RunRandom(nodes: 5, seed, OneFaultyNode).ShouldBeNull();

    [Theory]
    [InlineData(347)]
    [InlineData(433)]
    [Trait("Category", "Gate")]
    public void Two_faulty_nodes_can_cost_a_second_election_or_more_moves(int seed) =>
        RunRandom(nodes: 5, seed, TwoFaultyNodes).ShouldBeNull();

    [Theory]
    [InlineData(3, 4)]
    [InlineData(5, 5)]
    [Trait("Category", "Gate")]
    public void A_connected_majority_is_served_under_random_faults_of_the_other_links(int nodes, int seeds)
    {
        var bound = nodes == 3 ? OneFaultyNode : TwoFaultyNodes;

        var failures = Enumerable.Range(0, seeds).Select(seed => RunRandom(nodes, seed, bound)).OfType<string>();

        string.Join('\n', failures).ShouldBeEmpty();
    }

    [Theory]
    [Trait("Category", "Slow")]
    [InlineData(3)]
    [InlineData(5)]
    public void A_connected_majority_is_served_under_many_more_of_them(int nodes) =>
        A_connected_majority_is_served_under_random_faults_of_the_other_links(nodes, seeds: 200);

    // The second set of faults begins from whatever the first has left. Even seeds have only permanent cuts.
    private static string? RunRandom(int nodes, int seed, Bound bound)
    {
        using var net = new FaultyNetwork(nodes);
        var random = new Random(seed);
        for (var phase = 0; phase < 2; phase++)
        {
            int[] all = [.. Enumerable.Range(1, nodes)];
            random.Shuffle(all);
            var (healthy, faults) = (all[(nodes / 2)..], $"seed {seed} at {net.NowMs}:");
            net.Heal();
            for (var sick = 0; sick < nodes / 2; sick++)
            {
                foreach (var other in all[(sick + 1)..])
                    faults += $" {all[sick]}-{other} {Harm(net, all[sick], other, random, seed % 2 == 0 ? 6 : 11)},";
            }
            var moves = net.Moves(healthy[0]);
            net.Run(10_000);
            var (pauseMs, views) = (net.LongestPauseMs(healthy), net.History.Count);
            net.Run(8_000);
            (pauseMs, moves) = (Math.Max(pauseMs, net.LongestPauseMs(healthy)), net.Moves(healthy[0]) - moves);
            if (pauseMs > bound.PauseMs || moves > bound.Moves || (seed % 2 == 0 && net.History.Count > views))
                return $"{faults} paused {pauseMs} ms, {moves} moves: {string.Join(' ', net.History)}";
        }
        return null;
    }

    private static string Harm(FaultyNetwork net, int one, int other, Random random, int kinds)
    {
        var (kind, ms) = (random.Next(kinds), 100 * random.Next(4, 40));
        var name = kind switch
        {
            < 3 => "whole", 3 => "cut", 4 => "mute", 5 => "deaf",
            6 or 7 => "lossy", 8 => $"slow {ms}", _ => $"flap {ms}",
        };
        int DelayMs(bool isOutward) => kind switch
        {
            < 3 => 0,
            3 => Lost,
            4 or 5 => isOutward == (kind == 4) ? Lost : 0,
            6 or 7 => random.Next(100) < 40 ? Lost : 0,
            8 => ms,
            _ => net.NowMs / ms % 2 == 0 ? Lost : 0,
        };
        net.OneWay(one, other, _ => DelayMs(isOutward: true));
        net.OneWay(other, one, _ => DelayMs(isOutward: false));
        return name;
    }

    /// <summary>The longest pause of the healthy nodes, and the most moves of the leader in 18 s.</summary>
    private sealed record Bound(long PauseMs, int Moves);
}
