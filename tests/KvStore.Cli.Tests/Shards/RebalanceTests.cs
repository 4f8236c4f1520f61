using KvStore.Cli.Errors;
using KvStore.Core.TestKit;

namespace KvStore.Cli.Tests.Shards;

public sealed class RebalanceTests : IDisposable
{
    private readonly FakeCluster _cluster = new("g1-1", "g2-1");
    private readonly KvRun _kv = new();

    public RebalanceTests()
    {
        _cluster.Fill(100);
        _kv.OnPause = () => _cluster.Pass(100);
    }

    private bool IsRebalancing => _cluster["g1-1"].Replica.Groups.Map.IsRebalancing;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task The_plan_is_shown_and_runs_after_a_yes()
    {
        _kv.Typed = "y";
        (await RunAsync("rebalance --throttle 100")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldStartWith("g1 -> g2: 8192 slots, about 50 keys, ");
        _kv.Output.ShouldEndWith("slots afterwards: g1 8192, g2 8192\ndone; slots: g1 8192, g2 8192\n");
        _kv.Error.ShouldMatch(@"^\r\[[# ]{20}\] +\d+% ");
        _cluster.Pass(600);
        (await RunAsync("shards")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldMatch(
            @"^group  state  slots  keys  memory +leader  nodes\ng1     ready  8192   48    \S+ +g1-1    g1-1\ng2 ");
        (await RunAsync("rebalance")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldStartWith("nothing to do");
    }

    [Theory]
    [InlineData("n", ExitCode.ErrorReply)]
    [InlineData(null, ExitCode.Usage)]
    public async Task Nothing_starts_without_a_yes(string? typed, int exitCode)
    {
        _kv.Typed = typed;
        (await RunAsync("rebalance")).ShouldBe(exitCode);
        _kv.Output.ShouldStartWith("g1 -> g2: 8192 slots");
        _cluster["g2-1"].Logged.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("--throttle fast", "--throttle takes entries per second")]
    [InlineData("--throttle=-1", "--throttle takes entries per second")]
    [InlineData("--drain --yes", "--drain takes a value")]
    [InlineData("--cancel --drain g1", "rebalance --cancel takes neither")]
    [InlineData("g1", "rebalance does not take 'g1'")]
    public async Task A_wrong_command_line_is_refused(string options, string error)
    {
        (await RunAsync("rebalance " + options)).ShouldBe(ExitCode.Usage);
        _kv.Error.ShouldStartWith("kv: " + error);
    }

    [Fact]
    public async Task After_a_drain_it_names_the_nodes_that_can_be_stopped()
    {
        (await RunAsync("rebalance --drain g1 --yes")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldEndWith("done; slots: g1 0, g2 16384\ng1 is drained: g1-1 can be stopped\n");
        _cluster["g2-1"].Replica.Groups.Map.FirstGroup.ShouldBe("g2");
    }

    [Fact]
    public async Task After_a_drain_it_names_the_drained_group_and_the_option_that_undoes_the_drain()
    {
        (await RunAsync("rebalance --drain g1 --yes")).ShouldBe(ExitCode.Ok, _kv.Error);
        (await RunAsync("rebalance --yes")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldStartWith(
            "nothing to do: a drained group gets no slots; slots: g1 0, g2 16384\n"
            + "to use g1 again: kv rebalance --undrain g1\n");

        (await RunAsync("rebalance --undrain g1 --yes")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldEndWith("done; slots: g1 8192, g2 8192\n");
        (await RunAsync("rebalance --yes")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("nothing to do: the slots are spread evenly\n");
    }

    [Fact]
    public async Task A_running_drain_is_not_taken_for_its_undoing()
    {
        await RunAsync("KVSHARDS START THROTTLE 1 DRAIN g1");
        (await RunAsync("rebalance --undrain g1 --yes")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldContain("the running rebalance gives g1 no slots");
    }

    [Fact]
    public async Task It_attaches_to_a_running_rebalance_and_changes_its_throttle()
    {
        await RunAsync("KVSHARDS START THROTTLE 1");
        (await RunAsync("rebalance --drain g1")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldContain("does not drain g1");
        (await RunAsync("rebalance --throttle 0")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldStartWith("a rebalance is running");
        _cluster["g2-1"].Logged[^1].ShouldBe("KVSHARDS THROTTLE 0");
        IsRebalancing.ShouldBeFalse();
    }

    [Fact]
    public async Task A_rebalance_that_somebody_cancels_exits_with_1()
    {
        var first = _cluster["g1-1"].Replica;
        _kv.OnPause = () =>
        {
            _cluster.Net.Turn(first, static replica => replica.Groups.RequestPlan(2, planned: null, 0));
            _cluster.Pass(100);
        };
        (await RunAsync("rebalance --yes --throttle 1")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldBe("kv: the rebalance was cancelled; slots: g1 16384, g2 0\n");
    }

    [Fact]
    public async Task A_new_plan_can_follow_a_cancellation_at_once()
    {
        await RunAsync("KVSHARDS START THROTTLE 1");
        (await RunAsync("rebalance --cancel")).ShouldBe(ExitCode.Ok, _kv.Error);
        (await RunAsync("rebalance --yes --json")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldStartWith("{\"node\":\"g2-1\"");
        _cluster["g2-1"].Replica.Groups.Owned.Unpinned.Count.ShouldBe(32);
    }

    [Fact]
    public async Task Stray_keys_fail_a_rebalance_until_they_may_be_discarded()
    {
        _cluster.Net.Turn(_cluster["g2-1"].Replica, static replica => ReplicaCluster.Set(replica, "foo", "stray"));
        _cluster.Pass(600);
        (await RunAsync("rebalance --yes")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldStartWith("kv: the rebalance failed: group g2 stores 1 keys in slots that it does not own");
        (await RunAsync("rebalance --cancel")).ShouldBe(ExitCode.Ok, _kv.Error);
        _cluster["g2-1"].Replica.Groups.Map.Plan.Error.ShouldBeEmpty();
        (await RunAsync("rebalance --yes --discard-strays")).ShouldBe(ExitCode.Ok, _kv.Error);
        _cluster["g2-1"].Replica.Data.Count.ShouldBe(52);
    }

    private Task<int> RunAsync(string words) => char.IsUpper(words[0])
        ? _kv.RunAsync([_cluster["g2-1"].Port, .. words.Split(' ')])
        : _kv.RunAsync([.. words.Split(' '), "--at", _cluster["g2-1"].Port]);
}
