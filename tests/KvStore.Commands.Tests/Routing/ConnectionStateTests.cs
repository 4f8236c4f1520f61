using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Routing;

/// <summary>WAIT, SESSION, tracking, cursors and monitoring across groups.</summary>
[Trait("Category", "Slow")]
public sealed class ConnectionStateTests : RoutingSpec
{
    private const string InvalidatesAll = ">2 $10 invalidate _";

    [Fact]
    public void WAIT_reports_the_lowest_count_of_the_groups_that_were_written_to()
    {
        Client.Lines("CONSISTENCY one");
        Client.Lines($"SET {Near} 1", $"SET {Far} 1", "WAIT 1 0", "WAITAOF 1 1 0").ShouldBe("OK OK 1 1 1");
        foreach (var (group, key) in new[] { ("g1", Near), ("g2", Far) })
        {
            Groups.Delays = (to, message) => to.Groups.Name == group && message is Mutations or BackfillRequest;
            Client.Lines($"SET {key} 2", "WAIT 1 200").ShouldBe("OK 0");
            Groups.Delays = static (_, _) => false;
            Client.Lines("WAIT 1 0").ShouldBe("1");
        }
    }

    [Fact]
    public void WAIT_in_another_group_ends_with_UNBLOCK_or_a_disconnect()
    {
        Client.Begin($"SET {Far} 1", "WAIT 5 0");
        Groups.Run(300);
        Groups.Connect("g1-2").Lines($"CLIENT UNBLOCK {Client.Session.Id}").ShouldBe("1");
        Client.AwaitLines().ShouldBe("OK 1");
        Client.Begin("WAIT 5 0").Close();
        Client.AwaitLines().ShouldBe("1");
    }

    [Fact]
    public void A_session_token_has_a_part_for_each_group_that_was_used()
    {
        Client.Lines("SESSION").ShouldNotContain(".");
        Groups.Delays = static (_, message) => message is Mutations or BackfillRequest;
        var token = Client.Lines($"SET {Far} 1", "SESSION")["OK ".Length..];
        token.ShouldMatch(@"^g1\.[\w-]+\.g2\.[\w-]+$");
        TestClient[] readers = [Groups.Connect("g1-2"), Groups.Connect("g1-2")];
        Array.ForEach(readers, static reader => reader.Lines("CONSISTENCY one"));
        readers.Select(reader => reader.Lines($"SESSION {token} 0")[..2]).Order().ShouldBe(["ER", "OK"]);
        Groups.Delays = static (_, _) => false;
        readers.ShouldAllBe(reader => reader.Lines($"SESSION {token}", $"GET {Far}") == "OK 1");
        Client.Lines("SESSION g2.nonsense").ShouldStartWith("ERR invalid session token");
    }

    [Fact]
    public void A_key_in_another_group_is_invalidated_once_and_not_by_an_own_write_with_NOLOOP()
    {
        Client.Resp("HELLO 3", "CLIENT TRACKING ON NOLOOP", $"GET {Far}", $"SET {Far} 1", $"GET {Far}");
        Groups.Run(100);
        Client.TakePushes().ShouldBe("");
        Groups.Connect("g2-1").Lines($"SET {Far} 2", $"SET {Far} 3");
        Groups.Run(100);
        Client.TakePushes().ShouldBe($">2 $10 invalidate *1 ${Far.Length} {Far}");
    }

    [Fact]
    public void A_key_that_leaves_a_full_tracking_table_does_not_disturb_the_request_that_displaced_it()
    {
        Groups["g1-2"].Store.Parts.Tracking.MaxKeys = 1;
        TestClient[] readers = [Groups.Connect("g2-1"), Groups.Connect("g2-1")];
        foreach (var reader in readers)
            reader.Resp("HELLO 3", "CONSISTENCY one", "CLIENT TRACKING ON", $"GET {Near}");
        Client.Resp("HELLO 3", $"INCR {{{Near}}}linked", "CLIENT TRACKING ON");
        Client.Resp("MULTI", $"GET {{{Near}}}read", $"INCR {{{Near}}}linked", "EXEC").ShouldContain(":2");
        string.Concat(readers.Select(static reader => reader.TakePushes())).ShouldEndWith(Near);
    }

    [Fact]
    public void An_invalidation_waits_for_a_reply_that_came_ahead_also_during_a_read_barrier()
    {
        var later = Groups.KeysOf("g2", 2)[1];
        Client.Resp("HELLO 3", "CLIENT TRACKING ON", "CONSISTENCY READ leader");
        Groups.Delays = static (to, message) => to.Administration.Settings.Name == "g1-1" && message is LinkSegment;
        Client.BeginRaw(string.Concat(new[] { Far, Near, later }.Select(static key => TestStore.Encode("GET", key))));
        Groups.Run(100);
        Groups.Connect("g2-1").Lines($"SET {later} 1");
        Groups.Run(100);
        Groups.Delays = static (_, _) => false;
        Client.AwaitLines().ShouldBe("_ _ _");
        Client.TakePushes().ShouldEndWith(later);
    }

    [Fact]
    public void BCAST_covers_other_groups_and_goes_on_after_a_node_is_lost()
    {
        // The other two are a majority.
        using var groups = new TestGroups(replicas: 3);
        var (client, far) = (groups.Connect("g1-2"), groups.KeyOf("g2"));
        client.Resp("HELLO 3", "CLIENT TRACKING ON BCAST PREFIX k");
        groups.Connect("g2-1").Lines($"SET {far} 1");
        groups.Run(100);
        client.TakePushes().ShouldBe($">2 $10 invalidate *1 ${far.Length} {far}");
        groups.Net.Kill(groups.Hosts.Single(static host => host.Remote.HasCallers).Replica);
        groups.Run(2_000);
        client.TakePushes().ShouldStartWith(InvalidatesAll);
        groups.Connect("g1-1").Lines($"SET {far} 2").ShouldBe("OK");
        groups.Run(100);
        client.TakePushes().ShouldEndWith(far);
    }

    [Theory]
    [InlineData("g1")]
    [InlineData("g2")]
    public void A_tracked_key_that_moves_away_invalidates_everything(string group)
    {
        Client.Resp("HELLO 3", "CLIENT TRACKING ON", $"GET {Groups.KeyOf(group)}");
        Groups.Rebalance(group);
        Client.TakePushes().ShouldStartWith(InvalidatesAll);
    }

    [Theory]
    [InlineData("SCAN", "MSET")]
    [InlineData("SSCAN {far}", "SADD {far}")]
    [InlineData("HSCAN {far}", "HSET {far}")]
    public void A_scan_can_be_continued_on_any_connection_of_any_gateway(string command, string write)
    {
        string[] names = [.. Enumerable.Range(0, 600).Select(n => $"{{{Far}}}{n}")];
        Client.Lines($"{write.Replace("{far}", Far, StringComparison.Ordinal)} {string.Join(" 1 ", names)} 1");
        Groups.Run(100);
        TestClient[] pool = [Client, Groups.Connect("g1-2"), Groups.Connect("g2-1"), Groups.Connect("g2-2")];
        var (turn, scan) = (0, command.Replace("{far}", Far, StringComparison.Ordinal));
        ScanAll(cursor => pool[turn++ % pool.Length].Lines($"{scan} {cursor} COUNT 50"))
            .Where(static found => found != "1").Order().ShouldBe(names.Order());
    }

    [Fact]
    public void The_gateway_counts_and_shows_a_split_command_once()
    {
        var (monitor, counters) = (Groups.Connect("g1-2"), Groups["g1-2"].Store.Parts.Statistics.Counters);
        monitor.Lines("MONITOR");
        var before = counters.Processed;
        Client.Lines($"MSET {Near} 1 {Far} 1", $"GET {Far}");
        (counters.Processed - before).ShouldBe(2);
        monitor.TakePushes().ShouldMatch($"^[^\"]*\"MSET\" \"{Near}\" \"1\" \"{Far}\" \"1\" [^\"]*\"GET\" \"{Far}\"$");
    }
}
