namespace KvStore.Commands.Tests.Blocking;

public sealed class WorkerDrainTests : IDisposable
{
    private const string Refusal = "ERR LOADING this node is shutting down: use another node";
    private const string Pop = "EVAL \"return redis.call('LPOP', KEYS[1])\" 1";

    private readonly BlockingCluster _cluster = new();

    public static TheoryData<int> LeaderAndFollower => [0, 1];

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [MemberData(nameof(LeaderAndFollower))]
    public void A_draining_node_lets_workers_finish_their_jobs_and_gives_them_no_more(int node)
    {
        var idle = _cluster.Send(node, "BLPOP q 0");

        _cluster[node].ServerInfo.Draining = true;
        _cluster.Pass(100);
        _cluster.Ask(2, "RPUSH q a b").ShouldBe("2");
        var busy = _cluster.Send(node, "SADD finished job", "BLPOP q 0");
        _cluster.Pass(1000);

        (idle.Replies, busy.Replies).ShouldBe(("", "1"));
        _cluster.Ask(2, "BLPOP q 0").ShouldBe("q a");

        _cluster[node].ServerInfo.Stopping = true;
        _cluster.Pass(100);

        (idle.Replies, busy.Replies).ShouldBe((Refusal, "1 " + Refusal));
        _cluster.Ask(2, "LPOP q").ShouldBe("b");
    }

    [Theory]
    [InlineData("BLPOP q 0", true)]
    [InlineData("BLPOP empty 0", true)]
    [InlineData("XREAD BLOCK 0 STREAMS s $", false)]
    [InlineData("LPOP q", false)]
    public void Only_a_blocking_command_that_takes_something_marks_a_worker(string command, bool isWorker) =>
        _cluster.Send(0, "RPUSH q a", command).Session.IsWorker.ShouldBe(isWorker);

    [Theory]
    [MemberData(nameof(LeaderAndFollower))]
    public void A_stopping_node_neither_runs_nor_answers_a_script_on_a_queue_or_anything_after_it(int node)
    {
        _cluster.Ask(2, "RPUSH q a");
        _cluster[node].ServerInfo.Stopping = true;

        _cluster.Ask(node, $"{Pop} absent", $"{Pop} q", "LPOP q", "ECHO hello").ShouldBe(Refusal);

        _cluster.Ask(2, "LPOP q").ShouldBe("a");
    }

    [Fact]
    public void A_stopping_node_refuses_a_script_of_its_own_client_on_a_queue()
    {
        _cluster.Ask(2, "RPUSH q a");
        _cluster[1].ServerInfo.Stopping = true;

        _cluster.Ask(1, "HELLO 3", "PING", $"{Pop} q").ShouldContain("LOADING ");
    }
}
