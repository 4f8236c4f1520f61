using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;

namespace KvStore.Core.Tests.Replication.MutationStreams;

/// <summary>
/// Which peer a replica asks for what it lacks of origin 2: it holds mutations 1 and 3, the origin has published three,
/// and replicas 3 and 4 hold all of them.
/// </summary>
public sealed class BackfillsTests
{
    private static readonly VersionVector All = PartBench.VectorOf(2, 3, 30);

    private readonly PartBench _bench = new();
    private readonly Backfills _backfills;

    public BackfillsTests()
    {
        _backfills = new(_bench.Context, _bench.Registrations, _bench.Peers, _bench.Origins);
        _bench.Lifecycle.Complete();
        _bench.Lifecycle.Serve();
        _bench.Hear(PartBench.StatusOf(3, All));
        _bench.Hear(PartBench.StatusOf(2, All));
        _bench.Hear(PartBench.StatusOf(4, All));
        _bench.Origins.Of(new(2)).Add(1, 1, 10);
        _bench.Origins.Of(new(2)).Add(3, 3, 30);
        _bench.Context.Outbox.Clear();
    }

    [Fact]
    public void The_origin_is_asked_first_and_then_each_that_holds_more_in_turn()
    {
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        for (var round = 0; round < 2; round++)
        {
            foreach (var next in (string[])["n3", "n4", "n2"])
            {
                _bench.Pass(1_999);
                _backfills.RequestAll();
                AskedName().ShouldBe("nobody", "an answer may be on its way");
                _bench.Pass(1);
                _backfills.RequestAll();
                AskedName().ShouldBe(next);
            }
        }
        _bench.Context.Counters.BackfillsRequested.ShouldBe(7);
    }

    [Fact]
    public void Progress_does_not_prolong_the_wait_for_a_donor_that_has_answered()
    {
        var progress = _bench.Origins.Of(new(2));
        progress.Announce(4);
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        _backfills.OnEnd(new(Replica: new(2), Origin: new(2), From: 2, Sent: 0, Applied: 1));

        progress.Add(2, 2, 20);
        _backfills.NoteReceived(new(2), progress, before: 1);
        _bench.Pass(_bench.Context.Settings.StatusIntervalMs);
        _backfills.RequestAll();

        AskedName().ShouldBe("n2");
    }

    [Fact]
    public void What_is_asked_for_begins_behind_what_is_held()
    {
        _backfills.RequestAll();
        var effect = _bench.Context.Outbox.Effects.ShouldHaveSingleItem();
        effect.Message.ShouldBe(new BackfillRequest(new(1), new(2), From: 2));
        effect.AfterWrite.ShouldBeFalse("it promises nothing");
    }

    [Fact]
    public void Who_is_out_of_reach_or_loads_or_holds_no_more_is_not_asked()
    {
        _bench.Peers.MemberUnreachable("n2#2");
        _bench.Pass(2_000);
        _bench.Hear(PartBench.StatusOf(3, All) with { Ready = false });
        _bench.Hear(PartBench.StatusOf(4, PartBench.VectorOf(2, 1, 10)));
        _backfills.RequestAll();
        AskedName().ShouldBe("nobody");
        _bench.Hear(PartBench.StatusOf(4, All));
        _backfills.RequestAll();
        AskedName().ShouldBe("n4");
    }

    [Fact]
    public void An_unreachable_peer_that_is_heard_is_asked_only_if_there_is_no_other()
    {
        _bench.Peers.MemberUnreachable("n2#2");
        _backfills.RequestAll();
        AskedName().ShouldBe("n3");

        _bench.Pass(2_000);
        _bench.Hear(PartBench.StatusOf(2, All));
        foreach (var member in (string[])["n2#2", "n3#3", "n4#4"])
            _bench.Peers.MemberUnreachable(member);
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
    }

    [Fact]
    public void A_peer_that_has_completed_a_round_trip_is_asked_before_one_that_has_not_yet()
    {
        var context = _bench.Context;
        foreach (var holder in (int[])[2, 3, 4])
            _bench.Hear(PartBench.StatusOf(holder, All) with { Protocol = context.Protocol() });
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");

        _bench.Peers.Health.Receive(new ReachReport(new(4), new(1), Sequence: 1, SentMs: 1, EchoMs: 1, default, []));
        _backfills.RequestAll();

        AskedName().ShouldBe("n4", "the origin may not hear this replica");
    }

    [Fact]
    public void One_that_receives_a_whole_keyspace_asks_for_nothing()
    {
        _bench.Lifecycle.Rebuild();
        _backfills.RequestAll();
        AskedName().ShouldBe("nobody");
        _bench.Lifecycle.Complete();
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
    }

    [Fact]
    public void What_brought_something_is_asked_on_at_once_of_the_origin()
    {
        AllHold(9);
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        _bench.Pass(2_000);
        _backfills.RequestAll();
        AskedName().ShouldBe("n3");
        Add(2, 2);
        _backfills.OnEnd(new BackfillEnd(new(3), new(2), From: 2, Sent: 1, Applied: 3)).ShouldBeNull();
        AskedName().ShouldBe("n2", "there is more, and the first candidate may answer by now");
    }

    [Fact]
    public void What_brought_nothing_is_asked_of_the_next_with_the_next_status()
    {
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        var holder = _backfills.OnEnd(new BackfillEnd(new(2), new(2), From: 2, Sent: 0, Applied: 3));
        holder.ShouldNotBeNull().Name.ShouldBe("n2", "no backlog reaches what it holds: a session does");
        _bench.Pass(499);
        _backfills.RequestAll();
        AskedName().ShouldBe("nobody");
        _bench.Pass(1);
        _backfills.RequestAll();
        AskedName().ShouldBe("n3");
        _backfills.OnEnd(new BackfillEnd(new(3), new(2), From: 2, Sent: 0, Applied: 1))
            .ShouldBeNull("it holds no more");
    }

    [Fact]
    public void The_answer_to_an_earlier_question_changes_nothing()
    {
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        _bench.Pass(2_000);
        _backfills.RequestAll();
        AskedName().ShouldBe("n3");
        _backfills.OnEnd(new BackfillEnd(new(2), new(2), From: 2, Sent: 0, Applied: 3))
            .ShouldBeNull("another is asked by now");
        _backfills.OnEnd(new BackfillEnd(new(3), new(2), From: 1, Sent: 0, Applied: 3))
            .ShouldBeNull("it was asked from 2 on");
        _backfills.OnEnd(new BackfillEnd(new(3), new(7), From: 2, Sent: 0, Applied: 3))
            .ShouldBeNull("that origin is unknown");
        _bench.Pass(500);
        _backfills.RequestAll();
        AskedName().ShouldBe("nobody");
    }

    [Fact]
    public void While_mutations_come_nobody_else_is_asked()
    {
        AllHold(9);
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        _bench.Pass(1_500);
        Add(2, 2);
        _bench.Pass(1_500);
        _backfills.RequestAll();
        AskedName().ShouldBe("nobody", "the answer is not at its end");
        _bench.Pass(500);
        _backfills.RequestAll();
        AskedName().ShouldBe("n3");
    }

    [Fact]
    public void A_hedge_that_brings_only_a_part_asks_for_the_rest()
    {
        AllHold(9);
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        _backfills.NoteHolder(new(3), PartBench.VectorOf(2, 9, 90));
        _bench.Pass(400);
        _backfills.RequestAll();
        AskedName().ShouldBe("n3");

        Add(2, 2);
        _backfills.OnEnd(new BackfillEnd(new(3), new(2), From: 2, Sent: 1, Applied: 9));
        _backfills.RequestAll();
        AskedName().ShouldBe("n3");

        _backfills.OnEnd(new BackfillEnd(new(3), new(2), From: 4, Sent: 0, Applied: 9));
        _backfills.RequestAll();
        AskedName().ShouldBe("nobody", "an empty answer must not become a loop");
    }

    [Fact]
    public void A_gap_that_is_filled_and_opens_again_is_asked_for_at_once()
    {
        _backfills.RequestAll();
        AskedName().ShouldBe("n2");
        Add(2, 2);
        Add(5, 5);
        AskedName().ShouldBe("n2");
    }

    /// <summary>The origin goes on to publish, and the others get it.</summary>
    private void AllHold(long number)
    {
        _bench.Origins.Of(new(2)).Announce(number);
        foreach (var holder in (int[])[2, 3, 4])
            _bench.Hear(PartBench.StatusOf(holder, PartBench.VectorOf(2, number, 90)));
    }

    /// <summary>Mutations of origin 2 arrive.</summary>
    private void Add(long first, long last)
    {
        var progress = _bench.Origins.Of(new(2));
        var before = progress.Applied;
        progress.Add(first, last, (ulong)last * 10);
        _backfills.NoteReceived(new(2), progress, before);
    }

    /// <summary>Who was asked since the last call.</summary>
    private string AskedName()
    {
        var asked = _bench.Context.Outbox.Effects.Where(static e => e.Message is BackfillRequest).ToList();
        _bench.Context.Outbox.Clear();
        return asked.Count == 0 ? "nobody" : _bench.Peers.Find(asked.ShouldHaveSingleItem().Replica)!.Name;
    }
}
