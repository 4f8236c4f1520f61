using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Pins;

/// <summary>One group has all keys.</summary>
public sealed class CrossingTests : IDisposable
{
    private readonly TestGroups _groups = TestGroups.OfDefaultGroup("n1", "n2");

    public void Dispose() => _groups.Dispose();

    [Theory]
    [InlineData("LMOVE bull:a bull:b LEFT LEFT", "0 bull:")]
    [InlineData("MULTI\nSET keyv:a 1\nSADD namespace:keyv a\nEXEC", "0 keyv:,0 namespace:")]
    [InlineData("SELECT 3\nMULTI\nSADD queues a\nLPUSH queue:a job\nEXEC", "3 ")]
    [InlineData("EVAL \"INCR b_1_running\" 1 b_1_settings", "0 b_")]
    [InlineData("EVAL \"INCR asgi.a\" 0", "0 asgi.")]
    [InlineData("EVAL \"INCR jobs$inflight\" 0 jobs jobs$inflight", "0 jobs")]
    [InlineData("EVAL \"INCR jobs$inflight\" 0 j mail", "0 jobs$")]
    [InlineData("MSET a 1 b 2\nDEL a b\nRENAME {a}x {a}y\nEVAL \"INCR {a}b\" 1 {a}\nDBSIZE", "")]
    public void Commands_that_a_split_would_break_propose_pins(string commands, string proposed)
    {
        _groups.Connect("n1").Lines(commands.Split('\n'));
        var crossings = _groups.Hosts.SelectMany(static host => host.Replica.Groups.Self.Crossings);
        string.Join(',', crossings.Select(static c => $"{c.Database} {c.Prefix}").Distinct()).ShouldBe(proposed);
    }

    [Fact]
    public void A_busy_script_is_sampled_without_hiding_a_rare_one()
    {
        var client = _groups.Connect("n1");
        client.Lines([.. Enumerable.Repeat("EVAL \"INCR busy:b\" 1 busy:a", 100)]);

        // A test script's digest is its length.
        client.Lines("EVAL \"INCR busy:b\" 1 late:a", "EVAL \"INCR rare:other\" 1 rare:a");
        Prefixes().ShouldBe(["busy:", "rare:"]);
        _groups.Run(1_000);
        client.Lines("EVAL \"INCR busy:b\" 1 late:a");

        Prefixes().ShouldBe(["busy:", "rare:", "late:"]);

        IEnumerable<string> Prefixes() => _groups["n1"].Replica.Groups.Self.Crossings.Select(static c => c.Prefix);
    }

    [Fact]
    public void Many_prefixes_propose_their_database()
    {
        var client = _groups.Connect("n1");
        for (var n = 0; n < 100; n++)
            client.Lines($"SUNION a{n}:x b{n}:y");
        _groups["n1"].Replica.Groups.Self.Crossings.ShouldHaveSingleItem().Prefix.ShouldBeEmpty();
    }

    [Fact]
    public void A_pin_can_be_added_before_a_second_group_and_settles_its_proposal()
    {
        var client = _groups.Connect("n2");
        client.Lines("SUNION bull:a bull:b");
        client.Lines("KVSHARDS CROSSINGS").ShouldContain("bull:");
        client.Lines("KVSHARDS PIN 0 bull:").ShouldBe("OK");
        client.Lines("SUNION bull:a bull:b");
        client.Lines("KVSHARDS CROSSINGS").ShouldNotContain("bull:");
    }
}
