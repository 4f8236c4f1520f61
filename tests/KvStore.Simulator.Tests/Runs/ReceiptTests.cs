using KvStore.Simulator.Cluster;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Forwarded requests whose leader dies before it answers, on whole nodes in virtual time.</summary>
public partial class ReceiptTests : IDisposable
{
    private const string Script = "EVAL return(redis.call('INCR','n')) 0";

    private readonly FailoverStage _stage;

    public ReceiptTests()
        : this(hasTerms: true)
    {
    }

    private ReceiptTests(bool hasTerms)
    {
        _stage = new(hasTerms: hasTerms);
        Nodes.Ask(_stage.Leader, "SET n 0", "RPUSH jobs x y", $"SCRIPT LOAD {Script.Split(' ')[1]}");
    }

    public static TheoryData<int, bool> CallersAndCopies =>
        new() { { 0, false }, { 0, true }, { 1, false }, { 1, true } };

    private FaultyDiskStage Nodes => _stage.Nodes;

    public void Dispose()
    {
        _stage.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [MemberData(nameof(CallersAndCopies))]
    public void A_pipeline_runs_once_and_gets_its_replies(int caller, bool isCopied)
    {
        var replies = LoseReplies(caller, isCopied, "GET n", "INCR n", "LPOP jobs", Script, "MULTI", "INCR n", "EXEC");

        replies.ShouldBe(["0", "1", "x", "2", "OK", "QUEUED", "[3]"]);
        _stage.Return();
        _stage.AllShouldAnswer("GET n", "3");
        _stage.AllShouldAnswer("LRANGE jobs 0 -1", "[y]");
    }

    [Theory]
    [MemberData(nameof(CallersAndCopies))]
    public void A_pop_is_delivered_once(int caller, bool isCopied)
    {
        LoseReplies(caller, isCopied, "BLPOP jobs 0").ShouldBe(["[jobs, x]"]);

        _stage.Return();
        _stage.AllShouldAnswer("LRANGE jobs 0 -1", "[y]");
    }

    [Fact]
    public void A_pipeline_of_several_messages_gets_all_its_replies()
    {
        var value = new string('v', 60_000);

        var replies = LoseReplies(caller: 0, isCopied: true, [.. Enumerable.Repeat($"RPUSH large {value}", 8)]);

        replies.ShouldBe(Enumerable.Range(1, 8).Select(static length => $"{length}"));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_pop_that_is_still_blocked_goes_on_waiting(int caller)
    {
        var replies = Nodes.Send(_stage.Followers[caller], "BLPOP empty 0");
        Nodes.Run(seconds: 0.1);
        _stage.KillLeader();
        replies.ShouldBeEmpty();

        Nodes.Ask(_stage.Followers[0], "RPUSH empty job");

        Nodes.Run(seconds: 0.5);
        replies.ShouldBe(["[empty, job]"]);
    }

    [Fact]
    public void A_pop_that_was_served_unseen_is_delivered()
    {
        var replies = Nodes.Send(_stage.Followers[0], "BLPOP empty 0");
        Nodes.Run(seconds: 0.1);
        var afterPush = FaultyDiskStage.ReplicaOf(_stage.Leader).Status.LastNumber + 2;
        var pushed = Nodes.Send(_stage.Leader, "RPUSH empty first second");
        // The caller accepts the offer, and hears nothing more.
        Nodes.RunUntil(() => FaultyDiskStage.ReplicaOf(_stage.Leader).Status.LastNumber > afterPush);
        _stage.Mute(except: _stage.Followers[1]);
        Nodes.Run(seconds: 0.1);
        replies.ShouldBeEmpty();

        _stage.KillLeader();

        pushed.ShouldBe(["2"]);
        replies.ShouldBe(["[empty, first]"]);
        _stage.AllShouldAnswer("LRANGE empty 0 -1", "[second]");
    }

    [Fact]
    public void A_reply_that_is_too_large_to_keep_leaves_only_writes_in_doubt()
    {
        Nodes.Ask(_stage.Leader, "SETRANGE large 2000000 x");

        var replies = LoseReplies(
            0, isCopied: true, "CONSISTENCY leader", "INCR n", "GETSET large y", "GET n", "DEL x");

        (replies[1], replies[3]).ShouldBe(("1", "1"));
        replies[2].ShouldStartWith("TIMEOUT");
    }

    private static bool IsLeading(Machine machine) => FaultyDiskStage.ReplicaOf(machine).Leadership.IsLeading;

    // One follower becomes the successor. The other one may be the only node that gets the writes.
    private List<string> LoseReplies(int caller, bool isCopied, params string[] commands)
    {
        _stage.Mute(except: isCopied ? [_stage.Followers[1 - caller]] : []);
        var replies = Nodes.Send(_stage.Followers[caller], commands);
        Nodes.Run(seconds: 0.1);
        _stage.KillLeader();
        return replies;
    }
}
