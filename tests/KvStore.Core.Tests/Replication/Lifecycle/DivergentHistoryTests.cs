using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>Which of two generations stays.</summary>
public sealed class DivergentHistoryTests
{
    private static readonly GenerationStanding Older = new(9, FoundedMs: 100, 1, 1, IsWritten: true, Replaces: 0);
    private static readonly GenerationStanding Younger = new(2, FoundedMs: 200, 1, 1, IsWritten: true, Replaces: 0);

    [Theory]
    [InlineData(3, 1, 3, "Stays")]
    [InlineData(3, 1, 1, "Stays")]
    [InlineData(2, 1, 1, "Stays")]
    [InlineData(1, 2, 3, "Undecided")]
    [InlineData(1, 1, 3, "Stays")]
    [InlineData(1, 2, 5, "Stays")]
    [InlineData(3, 2, 3, "Undecided")]
    [InlineData(6, 3, 3, "Undecided")]
    [InlineData(5, 2, 1, "Undecided")]
    [InlineData(1, 1, 1, "Undecided")]
    [InlineData(1, 3, 1, "Undecided")]
    public void An_older_written_generation_is_never_discarded(
        int olderNodes, int youngerNodes, int voters, string verdictOfOlder) =>
        DivergentHistory.Judge(
                Older with { Nodes = olderNodes, Voters = voters },
                Younger with { Nodes = youngerNodes, Voters = voters })
            .ToString().ShouldBe(verdictOfOlder);

    [Fact]
    public void A_lone_node_with_commits_is_not_discarded_for_its_age() =>
        DivergentHistory.Judge(Younger with { HasCommits = true }, Older with { Nodes = 3 })
            .ShouldBe(GenerationVerdict.Undecided);

    [Fact]
    public void A_generation_that_was_never_written_yields_to_one_that_was() =>
        DivergentHistory.Judge(Older with { Nodes = 3, IsWritten = false }, Younger)
            .ShouldBe(GenerationVerdict.Discarded);

    [Fact]
    public void Two_unwritten_generations_need_no_operator() =>
        DivergentHistory.Judge(Older with { IsWritten = false }, Younger with { IsWritten = false })
            .ShouldBe(GenerationVerdict.Stays);

    [Fact]
    public void The_choice_of_an_operator_counts_only_against_the_generation_that_it_names()
    {
        DivergentHistory.Judge(Older, Younger with { Replaces = Older.Generation })
            .ShouldBe(GenerationVerdict.Discarded);
        DivergentHistory.Judge(Older, Younger with { Replaces = 77 }).ShouldBe(GenerationVerdict.Undecided);
    }

    [Fact]
    public void Both_sides_reach_the_same_verdict()
    {
        var random = new Random(1);
        for (var i = 0; i < 10_000; i++)
        {
            var (one, other) = (Draw(random, generation: 1), Draw(random, generation: 2));
            var opposite = DivergentHistory.Judge(one, other) switch
            {
                GenerationVerdict.Stays => GenerationVerdict.Discarded,
                GenerationVerdict.Discarded => GenerationVerdict.Stays,
                _ => GenerationVerdict.Undecided,
            };
            DivergentHistory.Judge(other, one).ShouldBe(opposite, $"{one} and {other}");
        }
    }

    private static GenerationStanding Draw(Random random, ulong generation) => new(
        generation, random.Next(3), random.Next(6), random.Next(1, 6), random.Next(4) > 0, (ulong)random.Next(8))
    {
        HasCommits = random.Next(3) == 0,
    };
}
