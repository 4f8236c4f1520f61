using KvStore.Commands.Tests.Consensus;

namespace KvStore.Commands.Tests.TimeSeries;

public sealed class SeriesRenameTests : SeriesSpec
{
    public SeriesRenameTests()
    {
        Ask("TS.CREATE k; TS.CREATE d; TS.CREATE e");
        Ask("TS.CREATERULE k d AGGREGATION sum 10; TS.CREATERULE k e AGGREGATION max 10; TS.ADD k 1 3");
    }

    [Theory]
    [InlineData("RENAME k n", "n", "d")]
    [InlineData("RENAMENX d n", "k", "n")]
    [InlineData("RENAME k n; RENAME d k; RENAME n d", "d", "k")]
    [InlineData("MULTI; RENAME d n; RENAME k m; EXEC", "m", "n")]
    [InlineData("COPY k c; RENAME c n; COPY d c; RENAME c m", "k", "d")]
    public void A_rule_keeps_its_place_and_open_bucket_when_its_series_are_renamed(
        string commands, string source, string destination)
    {
        Ask(commands).ShouldNotContain("-ERR");

        Ask($"TS.MADD {source} 2 4 {source} 10 1");

        Ask($"TS.GET {destination}; TS.GET e").ShouldBe("*2 :0 +7 *2 :0 +4");
        Store.Send($"TS.INFO {source}\n").Replace('\n', ' ').ShouldContain($"rules {destination} 10 SUM 0 e 10 MAX 0");
        Store.Send($"TS.INFO {destination}\n").Replace('\n', ' ').ShouldContain($"sourceKey {source} ");
    }

    [Fact]
    public void A_destination_that_replaces_another_does_not_inherit_its_rule_or_bucket()
    {
        Ask("TS.CREATE f; TS.CREATERULE k f AGGREGATION count 10; RENAME f d");

        Ask("TS.MADD k 2 4 k 10 1");

        Ask("TS.GET d").ShouldBe("*2 :0 +1");
    }

    [Theory]
    [InlineData("RENAME k d", "d")]
    [InlineData("RENAME d k", "k")]
    public void A_series_that_replaces_the_other_end_of_its_rule_does_not_feed_itself(string command, string key)
    {
        Ask(command).ShouldBe("+OK");

        Ask($"TS.MADD {key} 11 4 {key} 20 1; TS.RANGE {key} 10 +").ShouldEndWith("*2 *2 :11 +4 *2 :20 +1");
        Ask($"TS.INFO {key}").ShouldContain("sourceKey $-1");
    }

    [Fact]
    public void Only_the_renamed_key_has_keyspace_events()
    {
        var listener = TestStore.Connect(9);
        Store.SendAs(listener, "PSUBSCRIBE __keyevent@*\n");
        Store.Notify("EAn");

        Ask("RENAME k n; RENAME d m");

        ((TestPushes)listener.Pushes!).Take().Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(static line => line.Split("__:")[^1])
            .ShouldBe(["new n", "rename_from k", "rename_to n", "new m", "rename_from d", "rename_to m"]);
    }
}

public sealed class SeriesRenameClusterTests : RoundSpec
{
    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void Every_node_has_the_rule_of_two_renamed_series(string level)
    {
        var client = Connect("n3", level);
        client.Lines("TS.CREATE k", "TS.CREATE d", "TS.CREATERULE k d AGGREGATION sum 10", "TS.ADD k 1 3");

        client.Lines("RENAME k n", "RENAME d m", "TS.ADD n 2 4").ShouldBe("OK OK 2");
        Nodes.Run(500);

        OnEachNode("TS.GET m LATEST").ShouldAllBe(static sample => sample == "0 7");
    }
}
