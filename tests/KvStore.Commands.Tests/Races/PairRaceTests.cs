using KvStore.Commands.Tests.Differential;
using Xunit.Abstractions;

namespace KvStore.Commands.Tests.Races;

/// <summary>
/// Races pairs of commands at two nodes of a healthy cluster. Sent at once, they must give the replies and the data of
/// one of the two orders on Redis. Sent in turn, they must give those of that order. <c>KV_SEED</c> chooses the sample.
/// </summary>
public sealed class PairRaceTests(ITestOutputHelper log)
{
    private const int SampledPairs = 1200;
    private const int ShownRaces = 20;

    /// <summary>The levels of <c>kv.consistency.local = all</c>.</summary>
    private const string ClassicLevels = "READ one WRITE one CONDITIONAL leader";

    /// <summary>Each of these goes wrong if a follower answers without asking its leader.</summary>
    private static readonly Pair[] KnownRaces =
    [
        new("SET K old", new("SET K new"), new("EVAL <cas> 1 K old swapped")),
        new("SET K old", new("SET K new"), new("WATCH K; MULTI; SET K tx; EXEC")),
        new("SET K old", new("SET K new"), new("GETDEL K")),
        new("", new("SET K new"), new("SETNX K nx")),
        new("", new("MSET K 1 O 1"), new("MSET O 2 K 2")),
        new("", new("HSET K new 1"), new("HSET K new 2")),
        new("", new("SET K new"), new("DEL K")),
        new("", new("SET K new"), new("EXPIRE K 9000")),
        new("", new("SET K new"), new("FLUSHALL")),
        new("SET K 1", new("INCR K"), new("GET K")),
    ];

    public static TheoryData<string> Types => [.. Samples.ByType.Keys];

    [ProgramsFact(RedisProcess.Program, RedisProcess.Program8)]
    [Trait("Category", "Gate")]
    public async Task The_known_races_and_a_sample_of_all_pairs_have_the_outcomes_of_one_Redis()
    {
        using var judge = await Judge.StartAsync();
        using RaceTrack one = new(groups: 1), two = new(groups: 2);
        Pair[] pairs = [.. Samples.ByType.Values.SelectMany(static samples => samples.Pairs)];
        new Random(TestSeed.Value).Shuffle(pairs);

        ShouldBeNone([
            .. WrongRaces(judge, [one, two], KnownRaces),
            .. WrongRaces(judge, [one, two], pairs[..SampledPairs], rotates: true),
        ]);
    }

    [ProgramsTheory(RedisProcess.Program, RedisProcess.Program8)]
    [MemberData(nameof(Types))]
    [Trait("Category", "Slow")]
    public async Task Every_pair_has_the_outcomes_of_one_Redis_in_every_placement(string type)
    {
        using var judge = await Judge.StartAsync();
        using RaceTrack one = new(groups: 1), two = new(groups: 2);

        ShouldBeNone(WrongRaces(judge, [one, two], [.. Samples.ByType[type].Pairs]));
    }

    [ProgramsFact(RedisProcess.Program, RedisProcess.Program8)]
    [Trait("Category", "Gate")]
    public async Task Every_known_race_is_found_if_followers_answer_by_themselves()
    {
        using var judge = await Judge.StartAsync();
        using var track = new RaceTrack(groups: 1, ClassicLevels);

        var wrong = WrongRaces(judge, [track], KnownRaces);

        wrong.Select(static race => race.Pair).Distinct().ShouldBe(KnownRaces);
    }

    private static void ShouldBeNone(List<WrongRace> wrong)
    {
        if (wrong.Count == 0)
            return;
        var shown = string.Join('\n', wrong.Take(ShownRaces));
        Assert.Fail($"{wrong.Count} wrong races, seed {TestSeed.Value}:\n{shown}");
    }

    /// <summary>Races each pair in every placement of each track, or in one that rotates.</summary>
    private List<WrongRace> WrongRaces(Judge judge, RaceTrack[] tracks, Pair[] pairs, bool rotates = false)
    {
        var wrong = new List<WrongRace>();
        foreach (var (at, pair) in pairs.Index())
        {
            var (inOrder, reversed) = judge.OutcomesOf(pair);
            foreach (var track in tracks.Where(track => track.Supports(pair)))
            {
                foreach (var placement in rotates ? [track.Placements[at % track.Placements.Count]] : track.Placements)
                {
                    Outcome[] allowed = placement.IsInTurn ? [inOrder] : [inOrder, reversed];
                    var outcomes = track.Run(pair, placement);
                    if (outcomes is not [var outcome] || !allowed.Contains(outcome))
                        wrong.Add(new(pair, placement, outcomes, allowed));
                }
            }
        }
        log.WriteLine($"{wrong.DistinctBy(static race => race.Pair).Count()} of {pairs.Length} pairs are wrong.");
        return wrong;
    }

    private sealed record WrongRace(Pair Pair, Placement Placement, Outcome[] Outcomes, Outcome[] Allowed)
    {
        public override string ToString() => string.Join("\n  ", [
            $"{Pair}, {Placement}",
            .. Outcomes.Select(static outcome => $"cluster: {outcome}"),
            .. Allowed.Select(static outcome => $"judge:   {outcome}"),
        ]);
    }
}
