using KvStore.Node.Healing;

namespace KvStore.Node.Tests.Healing;

/// <summary>When a node moves to another cluster, and when it stays.</summary>
public sealed class SplitWatchTests
{
    private readonly SplitWatch _watch = new();
    private ClusterPicture _mine = Pictures.Of("ab");
    private long _nowMs = 1_000_000;

    public SplitWatchTests()
    {
        Pass(0);
        Pass(SplitWatch.NewMemberMs);
    }

    [Fact]
    public void A_node_without_a_quorum_moves_at_the_first_answer_although_both_sides_keep_a_dead_member()
    {
        _mine = Pictures.Of("az", sinceMs: 2, isSettled: false) with { Replicas = ['a'] };
        var theirs = Pictures.Of("cz", sinceMs: 1, isSettled: false, sees: _mine) with { Replicas = ['c'] };
        _watch.OnSighting(_mine, new(theirs, IsAnswer: false), isRecognised: true, hasQuorum: false, _nowMs)
            .ShouldBeFalse();
        _watch.Seen.ShouldBe([theirs.Id]);
        Moves(theirs).ShouldBeTrue();
    }

    [Theory]
    [InlineData("bc", true, true)]
    [InlineData("bc", false, false)]
    [InlineData("cd", true, false)]
    public void Only_a_node_that_a_majority_has_removed_moves_before_that_has_noticed_it(
        string members, bool hasMajority, bool moves)
    {
        _mine = _mine with { Replicas = ['a'], HasMajority = false };
        Moves(Pictures.Of(members) with { HasMajority = hasMajority }).ShouldBe(moves);
    }

    [Fact]
    public void A_member_that_leaves_in_order_is_no_other_cluster_but_its_successor_may_be()
    {
        _mine = _mine with { HasMajority = true };
        var leaver = Pictures.Of("cab") with { Replicas = ['c'], HasMajority = false };
        Moves(leaver);
        _watch.Others.ShouldHaveSingleItem();

        _watch.OnLeaving(leaver.Author);
        Moves(leaver);
        _watch.Others.ShouldBeEmpty();

        Moves(Pictures.Of("c", uid: 2));
        _watch.Others.ShouldHaveSingleItem();
    }

    [Fact]
    public void A_majority_never_moves_to_a_larger_cluster_without_one()
    {
        _mine = _mine with { HasMajority = true };
        MsUntilQuorumMoves(Pictures.Of("cde", sees: _mine) with { HasMajority = false }).ShouldBeNull();
        _watch.Others.Count.ShouldBe(1);
    }

    [Fact]
    public void Of_two_majorities_the_smaller_moves_after_an_unbroken_agreement()
    {
        _mine = _mine with { HasMajority = true };
        var theirs = Pictures.Of("cde", sees: _mine) with { HasMajority = true };
        MsUntilQuorumMoves(theirs).ShouldBe(SplitWatch.StableMs);
        Moves(theirs with { Replicas = ['c'] }).ShouldBeFalse();
        MsUntilQuorumMoves(theirs).ShouldBe(SplitWatch.StableMs);
        Pass(SplitWatch.ProbeIntervalMs);
        MsUntilQuorumMoves(theirs).ShouldBe(SplitWatch.StableMs);
    }

    [Fact]
    public void A_founder_waits_for_its_electors_unless_the_other_cluster_has_a_majority()
    {
        _mine = Pictures.Of("a", uid: 2) with { HasMajority = false };
        var theirs = Pictures.Of("cd", sees: _mine) with { HasMajority = false };
        Moves(theirs).ShouldBeFalse();
        Moves(theirs with { HasMajority = true }).ShouldBeTrue();
        Pass(SplitWatch.NewMemberMs);
        Moves(theirs).ShouldBeTrue();
    }

    [Theory]
    [InlineData(true, false, "they do not say that they know this cluster")]
    [InlineData(false, true, "none of them is registered here")]
    public void What_only_one_side_knows_is_shown_and_moves_nobody(bool isRecognised, bool theyKnow, string because)
    {
        Moves(Pictures.Of("cde", sees: theyKnow ? [_mine] : []), isRecognised).ShouldBeFalse(because);
        _watch.Others.Count.ShouldBe(1);
        _watch.Seen.Count.ShouldBe(isRecognised ? 1 : 0);
    }

    [Fact]
    public void Who_is_silent_is_forgotten()
    {
        Moves(Pictures.Of("cde"));
        Pass(SplitWatch.SilentMs);
        _watch.Others.Count.ShouldBe(1);
        Pass(1);
        _watch.Others.ShouldBeEmpty();
    }

    [Fact]
    public void Those_who_have_a_member_in_common_with_this_cluster_are_no_other_one()
    {
        Moves(Pictures.Of("bc", sees: _mine));
        _watch.Others.ShouldBeEmpty();
        Moves(Pictures.Of("ba") with { Replicas = [] });
        _watch.Others.ShouldBeEmpty("each is a member of the other's cluster");
        Moves(Pictures.Of("cd"));
        _watch.Tick(Pictures.Of("abc"), _nowMs);
        _watch.Others.ShouldBeEmpty("c has joined this one");
        Moves(Pictures.Of(""));
        _watch.Others.ShouldBeEmpty("a node in no cluster is none");
    }

    [Fact]
    public void No_more_are_remembered_than_there_is_room_for()
    {
        for (var i = 0; i < 3 * SplitWatch.MaxOthers; i++)
            Moves(Pictures.Of(((char)('c' + i)).ToString()));
        _watch.Others.Count.ShouldBe(SplitWatch.MaxOthers);
    }

    [Fact]
    public void A_node_with_a_quorum_obeys_an_automatic_move_only_after_its_own_fresh_answer()
    {
        var theirs = Pictures.Of("cde", sees: _mine);
        var told = new Move(_mine.Members, [.. theirs.Members.Select(static m => m.Address)]);
        var automatic = HealingCodec.TryDecode(HealingCodec.TryEncode(told with { IsAutomatic = true }))
            .ShouldBeOfType<Move>();
        _watch.Obeys(told, hasQuorum: true, _nowMs).ShouldBeTrue();
        _watch.Obeys(automatic, hasQuorum: false, _nowMs).ShouldBeTrue();
        _watch.Obeys(automatic, hasQuorum: true, _nowMs).ShouldBeFalse();
        Moves(theirs, hasQuorum: true);
        _watch.Obeys(automatic, hasQuorum: true, _nowMs).ShouldBeTrue();
        _watch.Obeys(automatic with { To = ["x:1"] }, hasQuorum: true, _nowMs).ShouldBeFalse();
        Pass(SplitWatch.ProbeIntervalMs);
        _watch.Obeys(automatic, hasQuorum: true, _nowMs).ShouldBeFalse();
    }

    [Theory]
    [InlineData(true, true, false, true)]
    [InlineData(true, false, true, true)]
    [InlineData(true, false, false, false)]
    [InlineData(false, true, true, false)]
    public void A_damaged_node_needs_an_answer_and_recognition(bool isAnswer, bool knows, bool isKnown, bool moves)
    {
        var mine = Pictures.Of("a");
        Sides.IsDonor(mine, new(Pictures.Of("cd", sees: isKnown ? [mine] : []), isAnswer), knows).ShouldBe(moves);
    }

    private bool Moves(ClusterPicture theirs, bool isRecognised = true, bool hasQuorum = false) =>
        _watch.OnSighting(_mine, new(theirs, IsAnswer: true), isRecognised, hasQuorum, _nowMs);

    private long? MsUntilQuorumMoves(ClusterPicture theirs)
    {
        for (var beganMs = _nowMs; _nowMs - beganMs < 10 * SplitWatch.StableMs; Pass(SplitWatch.UrgentProbeIntervalMs))
        {
            if (Moves(theirs, hasQuorum: true))
                return _nowMs - beganMs;
        }
        return null;
    }

    private void Pass(long ms)
    {
        _nowMs += ms;
        _watch.Tick(_mine, _nowMs);
    }
}
