using KvStore.Cli.Errors;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;

namespace KvStore.Cli.Tests;

public sealed class DataCommandTests : IDisposable
{
    private const string Hello = "%1\r\n$6\r\nserver\r\n$5\r\nredis\r\n";

    private readonly FakeNode _node = new("node-1", new(7));
    private readonly KvRun _kv = new();

    public DataCommandTests() => _node.Replicas =
        [new("node-1", new(0xa1), new(7), ReplicaState.Live, Lag: 0, Synced: 0, AwayMs: 0), Away];

    // Since a minute before the clock of the node, which stands.
    private static RegisteredView Away { get; } =
        new("node-2", new(0xb2), new(8), ReplicaState.Away, Lag: -1, Synced: -1, AwayMs: 60_000);

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task Repair_is_watched_until_all_peers_are_done()
    {
        RepairView[] begins = [new("node-2", "comparing", 10, 0, 0, 0), new("node-3", "done", 100, 0, 0, 0)];
        RepairView[] ends =
            [begins[0] with { Phase = "done", Percent = 100, Slots = 3, Received = 17, Sent = 5 }, begins[1]];
        _node.RepairStates.Enqueue(begins);
        _node.RepairStates.Enqueue(ends);
        var looks = 0;
        _kv.OnPause = () => looks++;
        (await RunAsync("repair")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("node-2: 3 slots differed; received 17 entries, sent 5\nnode-3: identical\n");
        _kv.Error.ShouldBeEmpty();
        looks.ShouldBe(1);
        _node.Requests.ShouldBe(["repair"]);
    }

    [Fact]
    public async Task A_repair_without_a_replica_that_is_away_names_it()
    {
        _node.RepairStates.Enqueue([new("node-3", "done", 100, 0, 0, 0)]);
        (await RunAsync("repair")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldBe("node-3: identical\n");
        _kv.Error.ShouldBe("kv: node-2 was not repaired: it is away\n");
    }

    [Fact]
    public async Task A_person_sees_how_far_a_repair_is()
    {
        _node.Replicas = [];
        _kv.Typed = "";
        _node.RepairStates.Enqueue([new("node-2", "comparing", 10, 0, 0, 0)]);
        _node.RepairStates.Enqueue([]);
        (await RunAsync("repair")).ShouldBe(ExitCode.Ok);
        _kv.Error.ShouldBe("\rnode-2 comparing 10%\r                    \r");
        _kv.Output.ShouldBe("this node has no peers\n");
    }

    [Fact]
    public async Task A_repair_that_failed_or_is_refused_exits_with_1()
    {
        _node.RepairStates.Enqueue([new("node-2", "failed", 40, 3, 1, 1)]);
        (await RunAsync("repair")).ShouldBe(ExitCode.ErrorReply);
        _kv.Output.ShouldStartWith("node-2: failed at 40%");
        (await RunAsync("repair --json")).ShouldBe(ExitCode.ErrorReply);
        _kv.Output.ShouldStartWith("{\"done\":true,\"peers\":[{\"peer\":\"node-2\",\"phase\":\"failed\",");
        _node.Refusal = "no peer is ready";
        (await RunAsync("repair")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldBe("ERR no peer is ready\n");
    }

    [Fact]
    public async Task Replicas_are_a_line_each()
    {
        (await RunAsync("replicas")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldBe(
            "node-1 | live | lag 0 | store a1 | start 7\nnode-2 | away since 2026-11-18T11:05:40Z | store b2 | start 8\n");
        (await RunAsync("replicas --json")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldStartWith(
            "[{\"name\":\"node-1\",\"store\":\"a1\",\"start\":\"7\",\"state\":\"live\",\"lag\":0,");
    }

    [Fact]
    public async Task Voters_says_on_standard_error_what_a_change_waits_for()
    {
        _node.Replicas = [new("node-1", new(0xa1), new(9), ReplicaState.Live, 0, 0, AwayMs: 0) { Votes = true }];
        _node.PendingVoters = "the voters are changing";
        (await RunAsync("voters")).ShouldBe(ExitCode.Ok);
        (_kv.Output, _kv.Error).ShouldBe(("node-1\n", "kv: the voters are changing\n"));
    }

    [Fact]
    public async Task Voters_are_listed_added_removed_and_replaced()
    {
        _node.Replicas = [new("node-1", new(0xa1), new(9), ReplicaState.Live, 0, 0, AwayMs: 0) { Votes = true }, Away];
        (await RunAsync("voters")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldBe("node-1\n");
        foreach (var change in (string[])["add node-2", "remove node-1", "replace node-1 node-2"])
            (await RunAsync("voters " + change)).ShouldBe(ExitCode.Ok);
        _node.Requests.ShouldBe(["voters +node-2 -", "voters + -node-1", "voters +node-2 -node-1"]);
        (await RunAsync("voters drop node-1")).ShouldBe(ExitCode.Usage);
        _kv.Error.ShouldBe("kv: voters takes [add NODE | remove NODE | replace OLD NEW]\n");
    }

    [Fact]
    public async Task Forget_asks_for_the_name_once_it_has_said_what_that_means()
    {
        _kv.Typed = "node-2";
        (await RunAsync("forget node-2")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldStartWith("node-2 is away since 2026-11-18T11:05:40Z.\nIf you forget it, ");
        _kv.Output.ShouldEndWith("reloads from a peer.\nOK\n");
        _node.Requests.ShouldBe(["forget node-2"]);
    }

    [Fact]
    public async Task Forget_asks_about_what_is_away_where_the_node_has_come_back_without_its_folder()
    {
        _node.Replicas = [new("node-2", new(0xa1), new(9), ReplicaState.Live, Lag: 0, Synced: 0, AwayMs: 0), Away];
        _kv.Typed = "node-2";
        (await RunAsync("forget node-2")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldStartWith("node-2 is away since 2026-11-18T11:05:40Z.\n");
    }

    [Fact]
    public async Task Forget_does_nothing_where_the_name_was_not_typed()
    {
        _kv.Typed = "y";
        (await RunAsync("forget node-2")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldBe("kv: nothing was done\n");
        _kv.Typed = null;
        (await RunAsync("forget node-2")).ShouldBe(ExitCode.Usage);
        _kv.Error.ShouldBe("kv: forget node-2 needs --yes when not run from a terminal\n");
        (await RunAsync("forget node-9 --yes")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldBe("kv: there is no replica 'node-9'; kv replicas lists them\n");
        _node.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Keep_needs_a_confirmation_before_it_tells_the_node()
    {
        (await RunAsync("keep")).ShouldBe(ExitCode.Usage);
        _node.Requests.ShouldBeEmpty();

        (await RunAsync("keep --yes")).ShouldBe(ExitCode.Ok);
        _node.Requests.ShouldBe(["keep"]);
    }

    [Fact]
    public async Task Forget_with_yes_asks_nobody_and_a_refusal_exits_with_1()
    {
        (await RunAsync("forget node-2 --yes")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldBe("OK\n");
        _node.Refusal = "node-1 is live";
        (await RunAsync("forget node-1 --yes")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldBe("ERR node-1 is live\n");
    }

    [Fact]
    public async Task Conflicts_are_a_line_each_with_whatever_the_node_tells()
    {
        using var server = new ScriptedServer([Hello
            + "*2\r\n%7\r\n$3\r\nkey\r\n$1\r\na\r\n$6\r\nwinner\r\n$3\r\n2@7\r\n$13\r\nwinner-origin\r\n$6\r\nnode-1\r\n$5\r\nloser\r\n$3\r\n1@8\r\n$12\r\nloser-origin\r\n$6\r\nnode-2\r\n"
            + "$5\r\nat-ms\r\n:1795000000000\r\n$8\r\npossible\r\n#t\r\n%1\r\n$3\r\nkey\r\n$0\r\n\r\n"]);
        (await _kv.RunAsync("conflicts", "5", "--at", server.Port)).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe(
            "2026-11-18T11:06:40.000Z | a | 2@7 of node-1 won over 1@8 of node-2 | possible\n\"\" | ? won over ?\n");
        server.Received.ShouldEndWith("*2\r\n$9\r\nCONFLICTS\r\n$1\r\n5\r\n");
    }

    [Fact]
    public async Task No_conflicts_are_said_so_and_a_count_is_a_number()
    {
        using var server = new ScriptedServer([Hello + "*0\r\n"]);
        (await _kv.RunAsync("conflicts", "--at", server.Port)).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldBe("no conflicts\n");
        (await _kv.RunAsync("conflicts", "many", "--at", server.Port)).ShouldBe(ExitCode.Usage);
        _kv.Error.ShouldBe("kv: conflicts takes a count, not 'many'\n");
    }

    private Task<int> RunAsync(string words) => _kv.RunAsync([.. words.Split(' '), "--at", _node.Port]);
}
