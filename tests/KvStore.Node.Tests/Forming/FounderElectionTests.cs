using KvStore.Node.Forming;
using KvStore.Node.Healing;

namespace KvStore.Node.Tests.Forming;

/// <summary>
/// Who founds a cluster. <c>a:abc</c> is node a, whose resolver lists a, b and c; a capital letter has data.
/// </summary>
public sealed class FounderElectionTests
{
    private const long RoundMs = SplitWatch.UrgentProbeIntervalMs;

    [Theory]
    [InlineData("a:abc b:bca c:cab", 3, "a")]
    [InlineData("a:a", 1, "a")]
    [InlineData("a:abc b:abc c:abc", 0, "")]
    [InlineData("a:ab b:ab", 3, "")]
    [InlineData("a:b b:b", 1, "b")]
    public void Enough_empty_nodes_found_one_database(string nodes, int founders, string expected) =>
        Elect(nodes, founders).ShouldBe(expected);

    [Fact]
    public void Empty_nodes_wait_for_a_silent_address() => Elect("a:abcd b:abcd c:abcd").ShouldBeEmpty();

    [Fact]
    public void Overlapping_partial_answers_found_nothing() => Elect("a:acd b:bcd c:abcd d:abcd").ShouldBeEmpty();

    [Theory]
    [InlineData("A:abc B:abc C:abc", "a")]
    [InlineData("A: B:abc C:abc", "a")]
    [InlineData("B:abc C:abc", "b")]
    [InlineData("a:abc b:abc C:abc", "c")]
    [InlineData("a:abc b:abc c:abc D:abcd", "d")]
    [InlineData("A:a B:b C:c", "")]
    [InlineData("a:abc C:abc", "")]
    public void The_lowest_node_with_data_restarts_the_cluster_with_a_majority(string nodes, string expected) =>
        Elect(nodes).ShouldBe(expected);

    [Fact]
    public void A_node_that_has_heard_of_a_database_founds_none_after_it_disappears()
    {
        var election = new FounderElection("a", founders: 1);
        election.OnCandidate("b", new(HasData: true, Consent: null), nowMs: 0);
        Rounds().Where(nowMs => StepAlone(election, nowMs)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("b", 1)]
    [InlineData("d", 2)]
    public void Each_lower_address_gets_one_turn_from_when_a_majority_is_seen(string self, int rank)
    {
        const long aloneMs = 100_000;
        var election = new FounderElection(self, founders: 0);
        var withData = new Candidate(HasData: true, Consent: null) { Votes = true };

        var electedMs = Rounds(400).First(nowMs =>
        {
            if (nowMs >= aloneMs)
            {
                election.OnCandidate("a", withData, nowMs);
                election.OnCandidate("c", withData, nowMs);
            }
            return election.Step(withData, new(["a", "c", self], Voters: 3), nowMs);
        });

        electedMs.ShouldBe(aloneMs + (rank * FounderElection.TurnMs) + FounderElection.RestartMs);
    }

    [Theory]
    [InlineData(false, FounderElection.MinorityAdmissionMs)]
    [InlineData(true, FounderElection.MajorityAdmissionMs)]
    public void A_cluster_that_admits_nobody_only_delays_a_majority(bool hasMajority, long delayMs)
    {
        var election = new FounderElection("b", founders: null);
        var voter = new Candidate(HasData: true, Consent: null) { Votes = true };
        var cluster = hasMajority ? NearbyCluster.Majority : NearbyCluster.Minority;
        Rounds().First(nowMs =>
        {
            election.OnCluster("a", hasData: true);
            election.OnCandidate("c", voter, nowMs);
            return election.Step(voter, new(["a", "b", "c"], Voters: 3) { Cluster = cluster }, nowMs);
        }).ShouldBe(FounderElection.RestartMs + delayMs);
    }

    [Theory]
    [InlineData(true, "a b", true)]
    [InlineData(true, "a b c", false)]
    [InlineData(false, "a b", false)]
    public void Of_empty_seeds_only_the_first_founds_once_all_answer(bool isFirst, string seeds, bool founds)
    {
        var election = new FounderElection("a", founders: null);
        Rounds().Any(nowMs =>
        {
            election.OnCandidate("b", default, nowMs);
            return election.Step(default, new(seeds.Split(' '), Voters: 3) { IsFirstSeed = isFirst }, nowMs);
        }).ShouldBe(founds);
    }

    [Fact]
    public void The_wait_begins_again_after_a_pause()
    {
        const long pauseMs = 60_000;
        var election = new FounderElection("a", founders: 1);
        StepAlone(election, 0).ShouldBeFalse();
        Rounds().First(nowMs => StepAlone(election, pauseMs + nowMs)).ShouldBe(FounderElection.NewDatabaseMs);
    }

    [Fact]
    public void A_cluster_that_keeps_calling_prevents_a_new_database_before_it_has_its_own()
    {
        var election = new FounderElection("a", founders: 1);
        foreach (var nowMs in Rounds())
        {
            if (nowMs % SplitWatch.ProbeIntervalMs == 0)
                election.OnCluster("b", hasData: false);
            StepAlone(election, nowMs).ShouldBeFalse();
        }
    }

    private static IEnumerable<long> Rounds(int count = 60) =>
        Enumerable.Range(0, count).Select(static round => round * RoundMs);

    private static bool StepAlone(FounderElection election, long nowMs) =>
        election.Step(new(HasData: false, election.ConsentTo(["a"])), new(["a"], Voters: 1), nowMs);

    private static string Elect(string description, int founders = 3)
    {
        var nodes = (
            from text in description.Split(' ')
            let name = $"{char.ToLowerInvariant(text[0])}"
            select new Voter(name, char.IsUpper(text[0]), [.. text[2..].Select(c => $"{c}")], new(name, founders)))
            .ToList();
        var elected = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var nowMs in Rounds())
        {
            foreach (var node in nodes)
            {
                foreach (var asked in nodes.Where(n => n != node && node.Listed.Contains(n.Name)))
                {
                    asked.Election.OnCandidate(node.Name, node.Own, nowMs);
                    node.Election.OnCandidate(asked.Name, asked.Own, nowMs);
                }
                if (node.Election.Step(node.Own, new(node.Listed, Voters: 3), nowMs))
                    elected.Add(node.Name);
            }
            // Nodes with data hear of the founder within their turn. Empty ones must not depend on that.
            if (elected.Count > 0 && nodes.TrueForAll(static n => n.HasData))
                break;
        }
        return string.Concat(elected);
    }

    private sealed record Voter(string Name, bool HasData, List<string> Listed, FounderElection Election)
    {
        public Candidate Own =>
            new(HasData, HasData ? null : Election.ConsentTo(Listed)) { Votes = HasData, MayFound = Election.MayFound };
    }
}
