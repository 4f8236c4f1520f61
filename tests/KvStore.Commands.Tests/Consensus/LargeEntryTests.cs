using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Consensus;

/// <summary>Rounds whose writes exceed a message between nodes. Each copy of the key takes one.</summary>
public sealed class LargeEntryTests : RoundSpec
{
    internal static readonly string[] FourCopies = ["MULTI", "COPY a b", "COPY a c", "COPY a d", "COPY a e", "EXEC"];

    public LargeEntryTests()
        : base(new ReplicaSettings { MessageBytes = 4_000, LongestMessageBytes = 15_000, LongestAtomicBytes = 55_000 })
    {
        Client.Lines("SETRANGE a 9999 x", "BITOP NOT a a");
    }

    [Fact]
    public void A_large_entry_leaves_the_replica_whole_and_once_for_each_voter()
    {
        var counts = new List<int>();
        Nodes.Net.Loses = (_, _, message) =>
        {
            if ((message as Mutations ?? (message as Accept)?.Entry ?? (message as TailEntry)?.Entry) is { } entry)
                counts.Add(entry.Records.Length / 10_000);
            return message is BackfillRequest;
        };

        Client.Lines(FourCopies).ShouldEndWith("1 1 1 1");
        Nodes.Run(100);

        counts.ShouldBe([4, 4]);
        OnEachNode("EXISTS b c d e").ShouldBe(["4", "4", "4"]);
    }

    [Fact]
    public void A_fetched_entry_leaves_the_replica_whole_and_is_requested_again_if_it_is_lost()
    {
        var counts = new List<int>();
        Nodes.Net.Loses = (_, _, message) =>
        {
            if (message is not TailEntry answer)
                return message is Accept { Entry: not null };
            counts.Add(answer.Entry.Records.Length / 10_000);
            return counts.Count <= 2;
        };

        Client.Lines(FourCopies).ShouldEndWith("1 1 1 1");
        counts.Count.ShouldBeGreaterThan(2);
        counts.ShouldAllBe(static count => count == 4);
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("one")]
    public void A_write_that_would_be_logged_in_pieces_is_refused(string level)
    {
        var client = Connect("n1", level);
        client.Lines("SETRANGE a 1999999 x", "BITOP NOT b a").ShouldContain("55000 bytes at once");
        OnEachNode("EXISTS b").ShouldBe(["0", "0", "0"]);
    }

    [Fact]
    public void A_fetch_waits_for_as_long_as_its_entry_is_in_transfer()
    {
        var (leader, voter) = (Nodes["n1"].Replica, Nodes["n2"].Replica);
        TailEntry? slow = null;
        Nodes.Net.Loses = (_, to, message) =>
        {
            slow ??= to == voter.Incarnation ? message as TailEntry : null;
            return message is TailEntry or Accept { Entry: not null } || (message is Accept && slow is not null);
        };
        Client.Begin(FourCopies);
        Nodes.RunUntil(() => slow is not null);
        for (var passedMs = 0; passedMs < voter.Administration.Settings.SilenceMs + 1_000; passedMs += 500)
        {
            voter.Markers.NoteTransfer(leader.Incarnation);
            Nodes.Run(500);
        }
        voter.Quorum.Sequencer.HasTail.ShouldBeFalse();

        Nodes.Net.Turn(voter, r => r.Receive(slow!));

        voter.Quorum.Sequencer.HasTail.ShouldBeTrue();
    }

    [Fact]
    public void A_new_leader_fetches_a_large_entry_that_only_another_voter_has()
    {
        var successor = Nodes["n2"].Replica.Incarnation;
        Nodes.Net.Loses = (_, to, message) => message is Accepted || (message is Accept && to == successor);
        var own = Connect("n1");
        own.Begin(FourCopies);
        Nodes.RunUntil(() => Nodes["n3"].Replica.Quorum.Sequencer.HasTail);
        Nodes.Net.Crash(Nodes["n1"].Replica);
        Heal();

        Client.Lines("EXISTS b c d e").ShouldBe("4");
        Nodes["n2"].Replica.Leadership.IsLeading.ShouldBeTrue();
    }

    [Fact]
    public void Writes_that_exceed_an_entry_are_refused_whole_and_the_rest_of_their_round_is_repeated()
    {
        var (small, large) = (Connect("n3"), Connect("n3"));
        ProposeOnly(Client, "SET other 1");
        small.Begin("INCR n");
        large.Begin([.. FourCopies[..^1], "COPY a f", "COPY a g", "COPY a h", "EXEC"]);
        Nodes.Run(100);
        Heal();

        large.AwaitLines().ShouldContain("ERR the writes exceed 55000 bytes");
        small.AwaitLines().ShouldBe("1");
        large.Lines("EXISTS b c d e f g h", "GET n").ShouldBe("0 1");
    }

    [Fact]
    public void A_waiter_keeps_nothing_of_a_round_that_was_too_large()
    {
        var waiter = Connect("n1").Begin("BLPOP q 0");
        Nodes.Run(100);

        Client.Lines("RPUSH q undone", $"SET b {new string('v', 60_000)}").ShouldContain("ERR the writes exceed");

        Connect("n3").Lines("RPUSH q kept");
        waiter.AwaitLines().ShouldBe("q kept");
    }
}
