namespace KvStore.Simulator.Tests.Runs;

public partial class TruncationTests
{
    /// <summary>The same before an upgrade is complete, and the rules that apply only then.</summary>
    public sealed class AtProtocol20() : TruncationTests(hasTerms: false)
    {
        [Fact]
        public void A_write_at_level_one_does_not_wait_and_is_kept()
        {
            _stage.Mute();
            var replies = Nodes.Send(Leader, "CONSISTENCY one", "SET a 1");
            Nodes.Run(seconds: 0.01);
            replies.Count.ShouldBe(2);
            _stage.KillLeader();

            _stage.Return();

            _stage.AllShouldAnswer("GET a", "1");
        }
    }
}
