namespace KvStore.Commands.Tests.Pins;

public sealed class PinnedCommandTests : PinSpec
{
    [Theory]
    [InlineData("g1")]
    [InlineData("g2")]
    public void Keys_under_pins_of_one_group_are_used_together(string group)
    {
        string[] transaction =
            ["MULTI", "RPUSH q:wait job", "INCR stat:jobs", "LMOVE q:wait q:active LEFT LEFT", "EXEC"];
        Client.Lines(transaction).ShouldContain("CROSSSLOT");
        Shards($"PIN 0 q: {group}");
        Shards("PIN 0 stat:");
        Client.Lines(transaction).ShouldEndWith("1 1 job");
        Client.Lines("WATCH q:a stat:b", "MULTI", "SET q:c 1", "EXEC").ShouldBe("OK OK QUEUED OK");
        Client.Lines("RPUSH q:ids 1", "SET stat:1 x", "SORT q:ids GET stat:*").ShouldBe("1 OK x");
    }

    [Theory]
    [InlineData("RENAME q:a other:a")]
    [InlineData("RENAME q:{a} {a}")]
    [InlineData("RENAME q:a far:a")]
    [InlineData("MOVE q:a 1")]
    [InlineData("COPY q:a q:a DB 1")]
    [InlineData("SORT {a} GET q:{a}*")]
    [InlineData("SORT q:{a} GET {a}*")]
    [InlineData("MULTI\nSET q:a 1\nSELECT 1\nSET q:a 1\nEXEC")]
    public void A_pinned_key_is_not_used_with_keys_that_may_be_elsewhere(string commands)
    {
        Shards("PIN 0 q: g1");
        Shards("PIN 0 far: g2");
        Client.Lines(commands.Split('\n')).ShouldContain("CROSSSLOT");
    }

    [Fact]
    public void A_script_uses_undeclared_keys_of_its_pin_and_no_others()
    {
        Shards("PIN 0 q: g2");
        Client.Lines("EVAL \"INCR q:other\" 1 q:a", "EVAL \"INCR q:other\" 0 q:a").ShouldBe(":1 :2");
        Client.Lines("EVAL \"INCR outside\" 1 q:a").ShouldContain("CROSSSLOT");
        Client.Lines("EXISTS outside").ShouldBe("0");
    }

    [Fact]
    public void A_pinned_database_takes_commands_on_all_of_its_keys_in_a_transaction()
    {
        Fill(Near, Far);
        Shards("PIN 1 \"\" g2");
        Shards("PIN 2 \"\"");
        Client.Lines("SELECT 1", "MULTI", "MSET a 1 b 2", "RENAME a c", "DBSIZE", "EXEC").ShouldEndWith("OK OK 2");
        Client.Lines("EVAL \"INCR b\" 0", "SWAPDB 1 2", "DBSIZE", "SELECT 2", "DBSIZE").ShouldBe(":3 OK 0 OK 2");
        Client.Lines("FLUSHDB", "DBSIZE", "SELECT 0", "DBSIZE").ShouldBe("OK 0 OK 2");
    }

    [Fact]
    public void Commands_on_separate_keys_find_pinned_and_other_keys()
    {
        string[] keys = [.. Keys("q:", 100), .. Keys("k", 100)];
        Fill(keys);
        Shards("PIN 0 q: g2");
        Client.Lines($"EXISTS {string.Join(' ', keys)}", "DBSIZE").ShouldBe("200 200");
        Client.Lines("KEYS *").Split(' ').ShouldBe(keys, ignoreOrder: true);
        var nodes = Groups.Hosts.Select(host => Groups.Connect(host.Replica.Groups.Self.Name)).ToList();
        var page = 0;
        ScanAll(cursor => nodes[page++ % nodes.Count].Lines($"SCAN {cursor} COUNT 1").Replace(" (empty)", ""))
            .Where(static key => key.Length > 0).ShouldBe(keys, ignoreOrder: true);
        Client.Lines("FLUSHDB", "DBSIZE").ShouldBe("OK 0");
    }

    [Theory]
    [InlineData("PIN 0 q: g7", "there is no group 'g7'")]
    [InlineData("PIN 16 q:", "DB index is out of range")]
    [InlineData("UNPIN 0 q:", "there is no such pin")]
    public void A_wrong_request_names_its_cause(string command, string error) =>
        Client.Lines($"KVSHARDS {command}").ShouldContain(error);
}
