using KvStore.Node.Forming;
using KvStore.Node.Healing;

namespace KvStore.Node.Tests.Forming;

/// <summary>Random voters in no cluster. The sick ones flap, claim that they may found one, and never do.</summary>
public sealed class FoundingPropertyTests
{
    private const int Seeds = 300;
    private const long RoundMs = SplitWatch.UrgentProbeIntervalMs;

    [Fact]
    public void A_healthy_majority_founds_a_cluster_after_at_most_one_turn_for_each_sick_node()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var voters = random.Next(3, 8);
            var healthy = random.Next((voters / 2) + 1, voters + 1);
            var sick = random.Next(voters - healthy + 1);

            var (founders, atMs) = Run(random, voters, healthy, sick);

            atMs.ShouldBeLessThanOrEqualTo(FounderElection.RestartMs + (sick * FounderElection.TurnMs), $"seed {seed}");
            if (sick == 0)
                founders.ShouldBe(1, $"seed {seed}");
        }
    }

    [Fact]
    public void A_minority_founds_nothing_with_the_help_of_other_groups()
    {
        for (var seed = 0; seed < Seeds; seed++)
        {
            var random = new Random(seed);
            var voters = random.Next(2, 8);
            Run(random, voters, healthy: 1 + random.Next(voters / 2), sick: 0).Founders.ShouldBe(0, $"seed {seed}");
        }
    }

    private static (int Founders, long AtMs) Run(Random random, int voters, int healthy, int sick)
    {
        string[] addresses = [.. Enumerable.Range(0, voters + random.Next(3)).Select(static i => $"n{i}")];
        random.Shuffle(addresses);
        var nodes = addresses[..healthy].Select(static a => (Address: a, Rule: new FounderElection(a, null))).ToList();
        var voter = new Candidate(HasData: true, Consent: null) { Votes = true };
        var view = new FoundingView(addresses, voters);
        for (var nowMs = 0L; nowMs < 20_000; nowMs += RoundMs)
        {
            foreach (var (address, rule) in nodes)
            {
                foreach (var other in nodes.Where(n => n.Address != address))
                    rule.OnCandidate(other.Address, voter with { MayFound = other.Rule.MayFound }, nowMs);
                foreach (var other in addresses.Skip(healthy).Take(sick).Where(_ => random.Next(2) == 0))
                    rule.OnCandidate(other, voter with { MayFound = random.Next(4) > 0 }, nowMs);
                foreach (var ofOtherGroup in addresses[voters..])
                    rule.OnCandidate(ofOtherGroup, voter with { Votes = false }, nowMs);
            }
            if (nodes.Count(n => n.Rule.Step(voter, view, nowMs)) is > 0 and var founders)
                return (founders, nowMs);
        }
        return (0, long.MaxValue);
    }
}
