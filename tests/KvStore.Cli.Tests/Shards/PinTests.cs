using KvStore.Cli.Errors;
using KvStore.Cli.Shards;
using KvStore.Core.Replication.Context;

namespace KvStore.Cli.Tests.Shards;

public sealed class PinTests : IDisposable
{
    private const string Crossing = "SUNION bull:a bull:b";

    private const string Warning = """
        warning: these commands use keys of several slots, and would fail with CROSSSLOT:
          SUNION bull:a, in database 0
        these pins keep them working:
          kv shards pin 'bull:'

        """;

    private readonly FakeCluster _cluster = new("g1-1", "g2-1");
    private readonly KvRun _kv = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("kv-pins-");

    public PinTests()
    {
        // 52 of the keys k0 to k99 are in the upper half of the slots. Eleven begin with k1.
        _cluster.Fill(100);
        _kv.OnPause = () => _cluster.Pass(100);
    }

    private bool IsSplit => _cluster["g1-1"].Replica.Groups.Map.IsSplit;

    public void Dispose()
    {
        _cluster.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_pin_gathers_its_keys_in_one_group_until_it_is_removed()
    {
        await SucceedAsync("rebalance --yes");

        (await SucceedAsync("shards pin k --group g2")).ShouldBe("pinned 'k' to g2\n");
        KeysByGroup().ShouldBe([0, 100]);
        (await SucceedAsync("shards pin k --group g1")).ShouldBe("pinned 'k' to g1\n");
        KeysByGroup().ShouldBe([100, 0]);
        (await SucceedAsync("shards unpin k")).ShouldBe("unpinned 'k'\n");
        KeysByGroup().ShouldBe([48, 52]);
    }

    [Fact]
    public async Task Pins_are_listed_with_their_group_and_size()
    {
        await SucceedAsync("rebalance --yes");
        (await SucceedAsync("shards")).ShouldNotContain("pin");
        await SucceedAsync("shards pin k1 --group g2");
        await SucceedAsync("shards pin --db 1 --group g1");
        await SucceedAsync("shards pin a: --db 2 --group g2");

        (await SucceedAsync("shards")).ShouldMatch(
            @"\n\npin +state +group +keys +memory\n'k1' +pinned +g2 +11 +[1-9]\S*\n"
            + @"database 1 +pinned +g1 +0 +\S+\n'a:' in database 2 +pinned +g2 +0 +\S+\n$");
    }

    [Fact]
    public async Task A_line_break_in_a_prefix_is_escaped_in_the_list_and_in_the_command_that_pins_it()
    {
        await SucceedAsync("rebalance --yes");
        await SucceedAsync("shards pin a\nb: --group g2");

        (await SucceedAsync("shards")).ShouldContain(@"'a\x0ab:'  pinned");
        new PinRule(0, [.. "a\nb:"u8]).Command.ShouldBe(@"kv shards pin $'a\x0ab\x3a'");
    }

    [Theory]
    [InlineData("shards pin", ExitCode.Usage, "shards pin takes a PREFIX, or --db N")]
    [InlineData("shards nail k", ExitCode.Usage, "shards does not take 'nail'")]
    [InlineData("shards unpin k --group g1", ExitCode.Usage, "shards unpin does not take --group")]
    [InlineData("shards --db 1", ExitCode.Usage, "only with pin or unpin")]
    [InlineData("shards pin k --group g9", ExitCode.ErrorReply, "g9")]
    public async Task A_wrong_command_line_pins_nothing(string words, int exitCode, string error)
    {
        (await RunAsync(words)).ShouldBe(exitCode);
        _kv.Error.ShouldContain(error);
        _cluster["g1-1"].Replica.Groups.Map.Pins.All.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("rebalance")]
    [InlineData("rebalance --yes")]
    public async Task A_rebalance_that_would_break_commands_proposes_pins_and_stops(string command)
    {
        await CrossAsync(_cluster);
        _kv.Typed = "y";

        (await RunAsync(command)).ShouldBe(ExitCode.ErrorReply);

        _kv.Error.ShouldBe(Warning + "kv: nothing was started: use --pin to add these pins, or --without-pins\n");
        IsSplit.ShouldBeFalse();
    }

    [Theory]
    [InlineData("--without-pins", "y")]
    [InlineData("--without-pins --yes", null)]
    public async Task A_flag_goes_on_without_pins_after_the_warning(string flag, string? typed)
    {
        await CrossAsync(_cluster);
        _kv.Typed = typed;

        (await SucceedAsync($"rebalance {flag}")).ShouldEndWith("done; slots: g1 8192, g2 8192\n");

        _kv.Error.ShouldStartWith(Warning);
        (await RunAsync(Crossing)).ShouldBe(ExitCode.ErrorReply);
        (_kv.Output + _kv.Error).ShouldContain("CROSSSLOT");
    }

    [Fact]
    public async Task The_proposed_pins_are_added_first_and_keep_the_commands_working()
    {
        await CrossAsync(_cluster);

        (await SucceedAsync("rebalance --pin --yes")).ShouldStartWith("pinned 'bull:' to g1\n");

        _kv.Error.ShouldBeEmpty();
        IsSplit.ShouldBeTrue();
        await SucceedAsync(Crossing);
    }

    [Fact]
    public async Task A_rebalance_says_before_it_asks_that_a_new_pin_leaves_no_keys_to_move()
    {
        await SucceedAsync("MSETNX k1 1 other 2");
        _kv.Typed = "n";

        (await RunAsync("rebalance --pin")).ShouldBe(ExitCode.ErrorReply);

        _kv.Error.ShouldContain("nothing is gained: 100 of 100 keys are pinned");
        _kv.Output.ShouldContain("about 0 keys");
        _cluster["g2-1"].Replica.Groups.Owned.Unpinned.Count.ShouldBe(0);
    }

    [Fact]
    public async Task A_plan_is_made_again_if_a_pin_has_grown_before_its_start()
    {
        await SucceedAsync("shards pin k");
        _cluster["g2-1"].OnBatch = () =>
        {
            if (!_kv.Output.Contains("slots afterwards", StringComparison.Ordinal))
                return;
            _cluster["g2-1"].OnBatch = null;
            _cluster.Fill(100, new string('v', 10_000));
        };

        (await SucceedAsync("rebalance --yes")).ShouldMatch(
            @"slots afterwards: g1 8192, g2 8192\n.*\nslots afterwards: (g1 7\d+, g2 8\d+)\ndone; slots: \1\n$");
    }

    [Fact]
    public async Task An_automatic_rebalance_waits_until_the_proposed_pins_exist()
    {
        using var cluster = new FakeCluster(new GroupSettings { RebalancesAutomatically = true }, "g1-1");
        _kv.OnPause = () => cluster.Pass(100);
        await CrossAsync(cluster);
        cluster.Start("g2-1");
        cluster.Pass(20_000);
        cluster["g1-1"].Replica.Groups.Map.IsSplit.ShouldBeFalse();

        (await _kv.RunAsync("shards", "pin", "bull:", "--at", cluster["g1-1"].Port)).ShouldBe(ExitCode.Ok, _kv.Error);

        cluster.Pass(20_000);
        cluster["g2-1"].Replica.Groups.Owned.Unpinned.Count.ShouldBe(32);
    }

    [Fact]
    public async Task A_backup_has_every_key_once_although_pins_divide_the_ranges()
    {
        await SucceedAsync("rebalance --yes");
        await SucceedAsync("shards pin k1 --group g1");
        await SucceedAsync("shards pin k2 --group g2");

        (await SucceedAsync($"backup {_folder}")).ShouldStartWith("100 keys");

        using var single = new FakeNode("single", new(99));
        (await _kv.RunAsync("restore", $"{_folder}", "--without-pins", "--at", single.Port))
            .ShouldBe(ExitCode.Ok, _kv.Error);
        _kv.Output.ShouldBe("100 keys restored\n");
        single.Replica.Data.Count.ShouldBe(100);

        // A fake node does not forward, so one group gets all keys.
        using var other = new FakeCluster("g1-1", "g2-1");
        _kv.OnPause = () => other.Pass(100);
        string[] at = ["--at", other["g2-1"].Port];
        (await _kv.RunAsync(["rebalance", "--yes", .. at])).ShouldBe(ExitCode.Ok, _kv.Error);
        (await _kv.RunAsync(["shards", "pin", "k", "--group", "g2", .. at])).ShouldBe(ExitCode.Ok, _kv.Error);
        (await _kv.RunAsync(["restore", $"{_folder}", .. at])).ShouldBe(ExitCode.Ok, _kv.Error);
        other["g2-1"].Replica.Data.Count.ShouldBe(100);
    }

    [Fact]
    public async Task A_restore_counts_the_keys_of_a_group_that_has_only_a_pin()
    {
        await SucceedAsync("shards pin k --group g2");
        KeysByGroup().ShouldBe([0, 100]);
        (await SucceedAsync($"backup {_folder}")).ShouldStartWith("100 keys");

        (await RunAsync($"restore {_folder}")).ShouldBe(ExitCode.ErrorReply);

        _kv.Error.ShouldStartWith("kv: the store has 100 keys");
    }

    private long[] KeysByGroup() => [_cluster["g1-1"].Replica.Data.Count, _cluster["g2-1"].Replica.Data.Count];

    private async Task CrossAsync(FakeCluster cluster)
    {
        (await _kv.RunAsync([cluster["g1-1"].Port, .. Crossing.Split(' ')])).ShouldBe(ExitCode.Ok, _kv.Error);
        cluster.Pass(600);
    }

    private async Task<string> SucceedAsync(string words)
    {
        (await RunAsync(words)).ShouldBe(ExitCode.Ok, _kv.Error);
        _cluster.Pass(600);
        return _kv.Output;
    }

    private Task<int> RunAsync(string words) => char.IsUpper(words[0])
        ? _kv.RunAsync([_cluster["g1-1"].Port, .. words.Split(' ')])
        : _kv.RunAsync([.. words.Split(' '), "--at", _cluster["g2-1"].Port]);
}
