using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.MutationStreams;

namespace KvStore.Commands.Tests.Forwarding;

/// <summary>A session resumes in a cluster of two groups. In commands, A is a key of g1, and B one of g2.</summary>
public sealed class ResumedGroupsTests : IDisposable
{
    private const string ReplyLost =
        "-TIMEOUT the reply was lost with its connection; the command may have been applied";

    private readonly TestGroups _nodes = new(groups: 2, replicas: 3);
    private readonly string _a;
    private readonly string _b;

    public ResumedGroupsTests() => (_a, _b) = (_nodes.KeyOf("g1"), _nodes.KeyOf("g2"));

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("g1-1", "g1-2", null)]
    [InlineData("g1-2", "g2-1", null)]
    [InlineData("g1-1", "g2-2", "g1-1")]
    [InlineData("g1-1", "g1-1", "g2-1")]
    [InlineData("g2-2", "g1-3", "g2-1")]
    public void Commands_that_have_run_in_any_group_get_their_first_replies(string from, string to, string? killed)
    {
        string[] commands =
        [
            "GET A", "GET B", "INCR A", "INCR B", "MULTI", "INCR B", "EXEC", "MGET A B", "DEL A B", "INCR B", "INCR A",
        ];
        const string Replies = "$-1 $-1 :1 :1 +OK +QUEUED *1 :2 *2 $1 1 $1 2 :2 :1";
        Send(Begin(from), commands[..^1]).ShouldBe(Replies);
        if (killed is not null)
            KillLeader(killed);

        Send(Resume(to, "0 11", ":10"), commands).ShouldBe($"{Replies} :1");
    }

    [Fact]
    public void A_command_that_one_group_has_refused_runs_although_a_later_one_has_run_in_another()
    {
        var first = Begin("g1-2");
        KillLeader("g2-1");
        Send(first, "INCR B", "INCR A").ShouldStartWith("-RESUME ");

        Send(Resume("g1-3", "0 2", ":2"), "INCR B", "INCR A").ShouldBe(":1 :1");
    }

    [Theory]
    [InlineData("g1-1", "DEL A B", ":2")]
    [InlineData("g1-2", "DEL A B", ":2")]
    [InlineData("g1-2", "MSET A 1 B 1", "+OK")]
    [InlineData("g1-2", "FLUSHALL", "+OK")]
    public void Only_the_remaining_part_of_a_split_write_runs(string node, string command, string reply)
    {
        var other = _nodes.Connect("g1-1");
        Send(other, "MSET A old B old");
        var first = Begin(node);
        KillLeader("g2-1");
        Send(first, command).ShouldStartWith("-RESUME ");
        Send(other, "SET A later");

        Send(Resume("g2-3", "0 1", ":1"), command).ShouldBe(reply);

        Send(other, "GET A").ShouldBe("$5 later");
        Send(other, "GET B").ShouldNotContain("old");
    }

    [Fact]
    public void A_flush_does_not_run_again_after_slots_have_moved()
    {
        Send(Begin("g1-2"), "FLUSHALL");
        Send(_nodes.Connect("g1-1"), "MSET A later B later");
        _nodes.Rebalance(drained: "g2");

        Send(Resume("g1-3", "0 1", ":1"), "FLUSHALL", "EXISTS A B").ShouldBe("+OK :2");
    }

    [Fact]
    public void The_parts_of_one_command_do_not_answer_another()
    {
        Send(Begin("g1-2"), "MSET A 1 B 1");

        Send(Resume("g1-3", "0 1", ":1"), "DEL A B").ShouldBe(ReplyLost);
    }

    [Fact]
    public void A_pop_that_has_timed_out_does_not_take_a_later_push_of_its_session()
    {
        Send(Begin("g1-2"), "BLPOP B 1", "RPUSH B x").ShouldBe("*-1 :1");

        Send(Resume("g1-3", "0 2", ":2"), "BLPOP B 1", "RPUSH B x").ShouldBe("*-1 :1");
    }

    [Fact]
    public void A_group_that_refuses_writes_fails_only_its_own_parts()
    {
        var earlier = Begin("g1-2");
        _nodes.Connect("g2-1").Resp("CONFIG SET min-replicas-to-write 3").ShouldBe("+OK");

        Send(earlier, "MSET A 1 B 1").ShouldStartWith("-TIMEOUT the command was applied in some groups");

        var later = _nodes.Connect("g1-3");
        later.Resp("KVRESUME other").ShouldBe(":0");
        Send(later, "INCR A", "INCR B").ShouldStartWith(":2 -NOREPLICAS");
    }

    [Fact]
    public void A_wait_covers_a_write_that_was_answered_from_its_receipt()
    {
        _nodes.Net.Crash(_nodes["g2-3"].Replica);
        Send(Begin("g1-2"), "INCR B");

        Send(Resume("g1-3", "0 2", ":1"), "INCR B", "WAIT 2 500").ShouldBe(":1 :1");
    }

    [Fact]
    public void A_session_that_has_not_used_a_group_does_not_ask_it_for_a_token() =>
        Send(Begin("g1-2"), "INCR A", "SESSION").ShouldNotContain("g2");

    [Fact]
    public void A_write_does_not_run_again_after_its_key_has_moved()
    {
        Send(Begin("g1-2"), "INCR B");
        _nodes.Rebalance(drained: "g2");

        Send(Resume("g1-3", "0 2", ":1"), "INCR B", "INCR B").ShouldBe(":1 :2");
    }

    [Fact]
    public void A_session_is_found_although_its_only_group_has_no_slots_left()
    {
        _nodes.Rebalance(drained: "g2");
        Send(Begin("g1-2"), "INCR A");
        _nodes.Rebalance(drained: "g1");

        Send(Resume("g2-2", "0 2", ":1"), "INCR A", "INCR A").ShouldBe(":1 :2");
    }

    [Fact]
    public void A_read_does_not_see_a_later_write_that_has_run_in_its_keys_next_group()
    {
        var first = Begin("g2-2");
        Send(first, "GET B").ShouldBe("$-1");
        _nodes.Rebalance(drained: "g2");
        Send(first, "INCR B").ShouldBe(":1");

        Send(Resume("g1-3", "0 2", ":2"), "GET B", "INCR B").ShouldBe("$-1 :1");
    }

    [Fact]
    public void A_session_goes_on_in_a_group_that_had_no_slots_when_it_began()
    {
        _nodes.Rebalance(drained: "g2");
        Send(Begin("g1-1"), "INCR A");
        _nodes.Rebalance();
        var key = _nodes.KeyOf("g2");

        Resume("g1-2", "0 2", ":1").Resp($"INCR {_a}", $"RPUSH {{{key}}}q x").ShouldBe(":1 :1");

        Resume("g1-3", "1 1", ":1").Resp($"RPUSH {{{key}}}q x").ShouldBe(":1");
    }

    [Fact]
    public void A_group_that_has_forgotten_a_session_leaves_only_its_own_keys_in_doubt()
    {
        Send(Begin("g1-1"), "INCR B");
        KillLeader("g2-1");
        _nodes.Run(KeptReplies.LifetimeMs + 10_000);

        Send(Resume("g1-2", "0 2", ":2"), "INCR B", "INCR A").ShouldBe($"{ReplyLost} :1");
    }

    [Fact]
    public void A_write_whose_receipt_is_gone_does_not_run_again_in_its_keys_next_group()
    {
        Send(Begin("g1-1"), "INCR B");
        KillLeader("g2-1");
        _nodes.Run(KeptReplies.LifetimeMs + 10_000);
        _nodes.Rebalance(drained: "g2");

        Send(Resume("g1-2", "0 1", ":1"), "INCR B").ShouldBe(ReplyLost);
    }

    [Fact]
    public void A_session_that_a_group_may_have_forgotten_is_renewed_before_anything_runs()
    {
        var first = Begin("g1-2");
        KillLeader("g2-1");
        _nodes.Run(KeptReplies.LifetimeMs / 2);

        Send(first, "INCR A", "INCR B").ShouldStartWith("-RENEW ");

        Send(_nodes.Connect("g1-1"), "GET A").ShouldBe("$-1");
    }

    [Fact]
    public void A_group_without_a_majority_refuses_only_its_own_keys()
    {
        _nodes.Net.Crash(_nodes["g2-1"].Replica);
        _nodes.Net.Crash(_nodes["g2-2"].Replica);
        _nodes.Run(5_000);
        var client = Begin("g1-2");

        Send(client, "INCR B").ShouldStartWith("-NOLEADER ");
        Send(client, "INCR A").ShouldBe(":1");

        Send(Resume("g1-3", "1 1", ":1"), "INCR A").ShouldBe(":1");
    }

    [Theory]
    [InlineData("g1-1")]
    [InlineData("g1-2")]
    public void A_client_reads_its_own_write_while_another_group_changes_its_leader(string node)
    {
        var client = _nodes.Connect(node);
        Send(client, "SET B new").ShouldBe("+OK");
        _nodes.Net.Crash(_nodes["g2-1"].Replica);

        Send(client, "GET B").ShouldBe("$3 new");
    }

    private void KillLeader(string name)
    {
        var dead = _nodes[name].Replica;
        dead.Leadership.IsLeading.ShouldBeTrue();
        _nodes.Net.Crash(dead);
        _nodes.RunUntil(
            () => _nodes.Hosts.Any(host => host.Replica.Groups.Name == dead.Groups.Name && host.Replica != dead
                && host.Replica.Leadership.IsLeading));
        _nodes.Run(1_000);
    }

    private string Send(TestClient client, params string[] commands) => client.Resp(
    [
        .. commands.Select(command => string.Join(
            ' ', command.Split(' ').Select(word => word switch { "A" => _a, "B" => _b, _ => word }))),
    ]);

    private TestClient Begin(string node) => Resume(node, range: "", ":0");

    private TestClient Resume(string node, string range, string reply)
    {
        var client = _nodes.Connect(node);
        client.Resp($"KVRESUME id {range}".TrimEnd()).ShouldBe(reply);
        return client;
    }
}
