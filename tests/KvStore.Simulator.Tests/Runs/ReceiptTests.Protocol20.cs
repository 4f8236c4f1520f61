namespace KvStore.Simulator.Tests.Runs;

public partial class ReceiptTests
{
    /// <summary>The same before an upgrade is complete, and the rules that apply only then.</summary>
    public sealed class AtProtocol20() : ReceiptTests(hasTerms: false)
    {
        [Fact]
        public void Without_a_boundary_a_write_is_not_run_again()
        {
            _stage.Mute();
            var replies = Nodes.Send(_stage.Followers[0], "RPUSH jobs z");
            Nodes.Run(seconds: 0.1);
            _stage.Cluster.Kill(_stage.Followers[1]);

            _stage.KillLeader();

            Nodes.Run(seconds: 3);
            replies.ShouldHaveSingleItem().ShouldStartWith("TIMEOUT");
            Nodes.Ask(_stage.Followers[0], "LLEN jobs").ShouldBe("2");
        }

        [Fact]
        public void A_push_that_both_sides_of_a_partition_have_run_is_listed_as_a_conflict()
        {
            _stage.Mute();
            var replies = Nodes.Send(_stage.Followers[0], "RPUSH jobs z");
            Nodes.Run(seconds: 0.1);
            foreach (var follower in _stage.Followers)
                _stage.Cluster.Network.Cut(follower.Name, _stage.Leader.Name);
            Nodes.Ask(_stage.Leader, "INCR n").ShouldBe("1");
            Nodes.Run(seconds: 1);
            var successor = _stage.Followers.Single(static machine => IsLeading(machine));

            _stage.Cluster.Network.MendAll();
            Nodes.Run(seconds: 20);

            replies.ShouldBe(["3"]);
            _stage.AllShouldAnswer("GET n", "1");
            Nodes.Ask(successor, "CONFLICTS").ShouldContain("jobs");
        }
    }
}
