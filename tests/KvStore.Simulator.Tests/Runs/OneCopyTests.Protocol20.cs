using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

public partial class OneCopyTests
{
    /// <summary>The same before an upgrade is complete, and the rules that apply only then.</summary>
    public sealed class AtProtocol20() : OneCopyTests(hasTerms: false)
    {
        [Fact]
        public void Without_a_follower_the_leader_replies_alone_after_a_timeout_and_says_so()
        {
            Array.ForEach(_followers, _stage.Cluster.CutPower);
            var replies = _stage.Send(_leader, "INCR n");
            _stage.Run(LeaderTimeout - 0.1);
            replies.ShouldBeEmpty();

            _stage.Run(seconds: 0.3);
            replies.ShouldBe(["2"]);
            _stage.Ask(_leader, "INFO replication")
                .ShouldContain("wait_for_copy:alone\r\nwait_for_copy_timeouts:1\r\n");
            _stage.Ask(_leader, "INFO doctor").ShouldContain("replies without a copy");

            _stage.Cluster.Start(_followers[0]);
            _stage.Run(seconds: 30);
            _stage.Ask(_leader, "INFO replication").ShouldContain("wait_for_copy:on");
        }

        [Fact]
        public void Followers_that_have_ended_cause_no_pause()
        {
            Array.ForEach(_followers, _stage.Cluster.Kill);
            foreach (var follower in _followers)
                ReplicaOf(_leader).MemberStopped(follower.Process!.LastReplica!.Member);
            var replies = _stage.Send(_leader, "INCR n");

            _stage.Run(seconds: 0.2);

            replies.ShouldBe(["2"]);
        }

        [Fact]
        public void With_a_minimum_of_replicas_no_write_is_acknowledged_alone()
        {
            _stage.Ask(_leader, "CONFIG SET min-replicas-to-write 1");
            Isolate(_leader);

            _stage.Ask(_leader, "INCR n").ShouldContain("TIMEOUT no other node has confirmed a copy");
            _stage.Ask(_leader, "INCR n").ShouldContain("NOREPLICAS");
            _stage.Ask(_leader, "LLEN jobs").ShouldBe("2");
        }

        [Fact]
        public void Turning_it_off_releases_the_replies()
        {
            Mute(_leader);
            var replies = _stage.Send(_leader, "INCR n");
            _stage.Run(seconds: 0.1);

            _stage.Send(_leader, "CONFIG SET wait-for-copy no");
            _stage.Run(Hedge);

            replies.ShouldBe(["2"]);
        }

        [Fact]
        public void A_pop_that_was_acknowledged_alone_is_kept_when_its_leader_returns()
        {
            PopAndDie(afterSeconds: LeaderTimeout + 0.3).ShouldBe(["a"]);

            Return();

            _stage.Cluster.Running.ShouldAllBe(machine => _stage.Ask(machine, "LLEN jobs") == "1");
        }
    }
}
