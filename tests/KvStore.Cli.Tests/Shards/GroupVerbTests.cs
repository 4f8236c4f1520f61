using KvStore.Cli.Errors;
using KvStore.Cli.Groups;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Migration.Errors;
using KvStore.Protocol.Resp;

namespace KvStore.Cli.Tests.Shards;

public sealed class GroupVerbTests : IDisposable
{
    private readonly FakeCluster _cluster = new("g1-1", "g2-1", "g2-2", "spare-1");
    private readonly KvRun _kv = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-groups-");

    public GroupVerbTests() => _kv.OnPause = () => _cluster.Pass(100);

    public void Dispose()
    {
        _cluster.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Verify_compares_the_nodes_of_each_group()
    {
        await SplitAsync(100);
        (await RunAsync("verify")).ShouldBe(ExitCode.Ok, _kv.Output);
        _kv.Output.ShouldMatch(
            @"^g1 \| g1-1 .* 48 keys .*\ng1 \| identical.*\n(g2 \| g2-\d .* 52 keys .*\n){2}g2 \| identical\n$");
        (await RunAsync($"verify {_cluster["g1-1"].Port} {_cluster["g2-1"].Port}")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldStartWith("kv: groups g1 and g2 store different keys");

        _cluster.Net.Loses = static (_, _, message) => message is not NodeHeartbeat;
        _cluster.Set(UpperKey, "only on one node");
        _kv.OnPause = static () => { };
        (await RunAsync("verify")).ShouldBe(ExitCode.ErrorReply);
        _kv.Output.ShouldEndWith("g2 | differs: 1 slot\n");
    }

    [Fact]
    public async Task A_group_that_is_down_does_not_hide_the_others()
    {
        await SplitAsync(0);
        (await RunAsync("cluster leader")).ShouldBe(ExitCode.Ok);
        _kv.Output.ShouldBe("g1 | g1-1\ng2 | g2-1\n");
        _cluster.Kill("g1-1");
        (await RunAsync("cluster leader --json")).ShouldBe(ExitCode.NoConnection);
        _kv.Output.ShouldBe(
            """{"groups":{"g1":{"error":"no connection to group g1: none of its nodes is reachable"},"g2":"g2-1"}}"""
            + "\n");
    }

    [Fact]
    public async Task A_user_who_may_not_list_groups_is_refused_only_if_there_are_several()
    {
        using var single = new FakeNode("single", new(99));
        foreach (var port in (string[])[single.Port, _cluster["g1-1"].Port])
            await _kv.RunAsync(port, "ACL", "SETUSER", "default", "-kvshards");
        (await _kv.RunAsync("replicas", "--at", single.Port)).ShouldBe(ExitCode.Ok, _kv.Error);
        (await _kv.RunAsync("replicas", "--at", _cluster["g1-1"].Port)).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldContain("NOPERM");
    }

    [Fact]
    public async Task A_verb_about_one_node_goes_to_its_group()
    {
        // It has moved from g2 to g1.
        _cluster["g1-1"].Replicas = [new("n9", new(1), new(1), ReplicaState.Live, 0, 0, 0)];
        _cluster["g2-1"].Replicas = [new("n9", new(2), new(2), ReplicaState.Away, -1, -1, 1)];
        (await RunAsync("forget n9 --yes")).ShouldBe(ExitCode.Ok, _kv.Error);
        (await RunAsync("voters add n9")).ShouldBe(ExitCode.Ok, _kv.Error);
        _cluster["g2-1"].Requests.ShouldBe(["forget n9"]);
        _cluster["g1-1"].Requests.ShouldBe(["voters +n9 -"]);
        (await RunAsync("cluster leader g2-2")).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("g2-2\n");
        (await RunAsync("forget n8 --yes")).ShouldBe(ExitCode.ErrorReply);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_backup_has_every_key_once_although_a_range_moves_between_its_pages(bool isExact)
    {
        await SplitAsync(100);
        for (var i = 0; i < 4 && !isExact; i++)
            _cluster["g1-1"].Replica.Copies.Read(0, 1, out _);
        // Enough for several pages in the last range.
        for (var n = 0; n < 8; n++)
            _cluster.Set($"{{{UpperKey}}}{n}", new string('v', 100_000));
        _cluster.Pass(600);
        var (first, pages) = (_cluster["g1-1"].Replica, 0);
        _cluster["g2-1"].OnBatch = () =>
        {
            // The handshake, the check of its id, 31 small ranges unless exact, and the first page of the last.
            if (++pages != (isExact ? 4 : 35))
                return;
            GroupSlots[] targets = [new("g1", default, RangeSet.All), new("g2", default, RangeSet.None)];
            _cluster.Net.Turn(first, replica => replica.Groups.RequestPlan(2, replica.Groups.Map.With(targets), 0));
            _cluster.Pass(5_000);
        };
        (await RunAsync($"backup {_folder}")).ShouldBe(isExact ? ExitCode.Ok : ExitCode.ErrorReply, _kv.Error);
        _kv.Output.ShouldStartWith("108 keys");
        first.Groups.Owned.ShouldBe(RangeSet.All);

        using var single = new FakeNode("single", new(99));
        (await _kv.RunAsync("restore", $"{_folder}", "--at", single.Port)).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("108 keys restored\n");
        single.Replica.Data.Count.ShouldBe(108);
    }

    [Fact]
    public async Task A_backup_has_every_key_although_all_move_to_a_group_that_had_none()
    {
        _cluster.Fill(100);
        var (first, batches) = (_cluster["g1-1"].Replica, 0);
        _cluster["g1-1"].OnBatch = () =>
        {
            if (++batches != 1)
                return;
            GroupSlots[] targets = [new("g1", default, RangeSet.None), new("g2", default, RangeSet.All)];
            _cluster.Net.Turn(first, replica => replica.Groups.RequestPlan(1, replica.Groups.Map.With(targets), 0));
            _cluster.Pass(5_000);
        };

        (await RunAsync($"backup {_folder} --exact")).ShouldBe(ExitCode.Ok, _kv.Error);

        _kv.Output.ShouldStartWith("100 keys");
        first.Data.Count.ShouldBe(0);
    }

    [Fact]
    public async Task A_backup_that_cannot_be_exact_succeeds_only_if_less_is_accepted()
    {
        await SplitAsync(100);
        for (var i = 0; i < 4; i++)
            _cluster["g1-1"].Replica.Copies.Read(0, 1, out _);

        _kv.PauseFactor = 30;
        (await RunAsync($"backup {_folder} --exact --timeout 60")).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldBe("kv: no exact backup can be made now: the node is serving too many backups\n");
        (await RunAsync($"backup {_folder}/first.kvb --timeout 60")).ShouldBe(ExitCode.ErrorReply);
        (await RunAsync($"backup {_folder} --timeout 60 --json --allow-partial")).ShouldBe(ExitCode.Ok, _kv.Error);

        _kv.Error.ShouldStartWith("kv: the backup is not exact");
        _kv.Output.ShouldMatch("""^{"keys":100,"bytes":[0-9]+,"exact":false}$""");
    }

    [Fact]
    public async Task A_backup_without_one_group_fails_and_leaves_no_file()
    {
        await SplitAsync(100);
        _cluster.Kill("g2-1");
        _cluster.Kill("g2-2");
        _kv.PauseFactor = 60;
        (await RunAsync($"backup {_folder} --timeout 60")).ShouldBe(ExitCode.NoConnection);
        _kv.Error.ShouldStartWith("kv: no backup was made: no connection to group g2");
        _folder.EnumerateFiles().ShouldBeEmpty();
    }

    [Fact]
    public async Task Restore_checks_the_keys_and_the_memory_of_every_group()
    {
        _cluster.Fill(100, new string('v', 10_000));
        (await RunAsync($"backup {_folder}")).ShouldBe(ExitCode.Ok, _kv.Error);
        using var small = new FakeCluster("g1-1");
        small.Start("g2-1", memoryLimitBytes: 600_000);
        _kv.OnPause = () => small.Pass(100);
        (await _kv.RunAsync("rebalance", "--yes", "--at", small["g1-1"].Port)).ShouldBe(ExitCode.Ok, _kv.Error);
        small.Set(UpperKey, "in the other group");
        string[] restore = ["restore", $"{_folder}", "--at", small["g1-1"].Port];

        (await _kv.RunAsync(restore)).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldStartWith("kv: the store has 1 keys");
        (await _kv.RunAsync([.. restore, "--merge"])).ShouldBe(ExitCode.ErrorReply);
        _kv.Error.ShouldMatch(@"nothing was changed: the backup needs [789]\d{5} bytes of memory in group g2");
    }

    [Fact]
    public async Task A_node_of_another_cluster_at_an_advertised_address_is_not_used()
    {
        await SplitAsync(100);
        using var stranger = new FakeNode("g1-1", new(99));
        _cluster["g1-1"].Replica.Administration.Gateway = stranger.Gateway;
        _cluster.Pass(600);
        var problem = $"g1-1 is expected at {stranger.Gateway}, but another node answers: set kv.gateway.advertised-";

        _kv.PauseFactor = 60;
        (await RunAsync($"backup {_folder} --timeout 60")).ShouldBe(ExitCode.NoConnection);
        _kv.Error.ShouldContain(problem);
        _folder.EnumerateFiles().ShouldBeEmpty();
    }

    [Fact]
    public async Task Verify_does_not_take_one_node_for_another()
    {
        await SplitAsync(0);
        _cluster["g2-2"].Replica.Administration.Gateway = _cluster["g2-1"].Gateway;
        _cluster.Pass(600);

        (await RunAsync("verify")).ShouldBe(ExitCode.ErrorReply);
        _kv.Output.ShouldContain("g2-2 is expected at");
    }

    [Fact]
    public async Task A_loopback_address_from_another_machine_is_not_dialed()
    {
        var node = new GroupNode("n4", "id", "ready", _cluster["g2-1"].Gateway, IsAsked: false, "192.0.2.1:6100");

        var error = await Should.ThrowAsync<NoConnectionException>(node.ConnectAsync(new(), TimeSpan.FromSeconds(30)));

        error.Message.ShouldContain("set kv.gateway.advertised-host");
        _cluster["g2-1"].ConnectionsReceived.ShouldBe(0);
    }

    [Fact]
    public async Task The_timeout_of_a_backup_includes_the_time_of_failed_attempts()
    {
        await SplitAsync(0);
        _cluster.Kill("g1-1");
        var attempts = 0;
        _kv.OnPause = () =>
        {
            attempts++;
            _kv.Pass(TimeSpan.FromSeconds(36));
        };

        (await RunAsync($"backup {_folder} --timeout 60")).ShouldBe(ExitCode.NoConnection);

        attempts.ShouldBe(2);
    }

    [Fact]
    public async Task A_spare_beside_one_group_changes_neither_output_nor_permissions()
    {
        using var single = new FakeCluster("g1-1", "spare-1");
        var port = single["g1-1"].Port;
        single["g1-1"].Nodes = [.. single["g1-1"].Nodes, single["spare-1"].Nodes[0] with { Group = "spare" }];

        (await _kv.RunAsync("verify", "--at", port)).ShouldBe(ExitCode.Ok, _kv.Output);
        _kv.Output.ShouldNotContain("spare");
        (await _kv.RunAsync("cluster", "leader", "--at", port)).ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("g1-1\n");
        await _kv.RunAsync(port, "ACL", "SETUSER", "default", "-kvshards");
        (await _kv.RunAsync("backup", $"{_folder}", "--at", port)).ShouldBe(ExitCode.Ok, _kv.Error);
    }

    [Fact]
    public async Task Restore_checks_the_limits_of_the_asked_node_although_it_owns_no_slots()
    {
        _cluster.Fill(1, new string('v', 10_000));
        (await RunAsync($"backup {_folder}")).ShouldBe(ExitCode.Ok, _kv.Error);
        _cluster.Start("g3-1", limits: RequestLimits.Default with { MaxValueBytes = 5_000 });

        (await ReplaceAsync("g3-1")).ShouldBe(ExitCode.ErrorReply);

        _kv.Error.ShouldStartWith("kv: nothing was changed: the node would refuse k0");
    }

    [Fact]
    public async Task Restore_does_not_replace_during_a_rebalance()
    {
        _cluster.Fill(1);
        (await RunAsync($"backup {_folder}")).ShouldBe(ExitCode.Ok, _kv.Error);
        // The move waits for this node.
        _cluster.Kill("g2-2");
        GroupSlots[] targets = [new("g1", default, RangeSet.None), new("g2", default, RangeSet.All)];
        _cluster.Net.Turn(_cluster["g1-1"].Replica, r => r.Groups.RequestPlan(1, r.Groups.Map.With(targets), 0));
        _cluster.Pass(600);

        (await ReplaceAsync("g1-1")).ShouldBe(ExitCode.ErrorReply);

        _kv.Error.ShouldStartWith("kv: nothing was changed: a rebalance is running");
    }

    private Task<int> ReplaceAsync(string node) =>
        _kv.RunAsync("restore", $"{_folder}", "--replace", "--at", _cluster[node].Port);

    private static string UpperKey => Enumerable.Range(0, 1_000).Select(static n => $"u{n}")
        .First(static key => RangeSet.Of(63).ContainsSlot(Slot.Of(System.Text.Encoding.UTF8.GetBytes(key))));

    private async Task SplitAsync(int keys)
    {
        _cluster.Fill(keys);
        (await RunAsync("rebalance --yes")).ShouldBe(ExitCode.Ok, _kv.Error);
        _cluster.Pass(600);
    }

    // A spare has no data, so every answer must come from another node.
    private Task<int> RunAsync(string words) => _kv.RunAsync([.. words.Split(' '), "--at", _cluster["spare-1"].Port]);
}
