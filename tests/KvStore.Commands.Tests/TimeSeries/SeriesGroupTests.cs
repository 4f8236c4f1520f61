using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.TimeSeries;

public sealed class SeriesGroupTests : RoutingSpec
{
    public SeriesGroupTests()
    {
        Groups.Run(3_000);
        Client.Lines($"TS.ADD {{{Near}}}a 1 1 LABELS l v", $"TS.ADD {{{Far}}}b 1 2 LABELS l v").ShouldBe("1 1");
    }

    [Fact]
    public void Queries_by_labels_join_the_series_of_all_groups_in_the_selected_database()
    {
        Client.Lines("TS.QUERYINDEX l=v").Split(' ')
            .ShouldBe(new[] { $"{{{Near}}}a", $"{{{Far}}}b" }.Order(StringComparer.Ordinal));
        Client.Lines("TS.MGET WITHLABELS FILTER l=v").ShouldContain($"{{{Far}}}b l v 1 2");
        Client.Resp("TS.MRANGE - + FILTER l=v GROUPBY l REDUCE avg").ShouldEndWith("*1 *2 :1 +1.5");

        Client.Resp("SELECT 1", "TS.QUERYINDEX l=v").ShouldBe("+OK *0");
    }

    [Fact]
    public void A_join_that_takes_many_slices_is_complete()
    {
        foreach (var some in Enumerable.Range(0, 1_500).Chunk(100))
            Client.Lines([.. some.Select(static i => $"TS.ADD s{i} 1 1 LABELS many v")]);

        Client.Resp("TS.MRANGE - + FILTER many=v GROUPBY many REDUCE sum").ShouldEndWith(":1 +1500");
    }

    [Fact]
    public void A_user_finds_and_reads_only_permitted_series_in_each_group()
    {
        Client.Lines("ACL SETUSER u on nopass +@all ~*a").ShouldBe("OK");
        Groups.Run(1_000);
        Client.Lines("AUTH u any").ShouldBe("OK");

        Client.Lines("TS.QUERYINDEX l=v").ShouldBe($"{{{Near}}}a");
        Client.Resp("TS.MGET FILTER l=v").ShouldStartWith("-NOPERM TSDB");
    }

    [Fact]
    public void A_series_is_refused_if_the_compaction_policy_would_put_a_key_in_another_slot()
    {
        foreach (var host in Groups.Hosts)
            host.Store.Parts.Defaults["ts-compaction-policy"].Change("sum:10m:0");

        Client.Resp($"TS.ADD {Far} 1 1").ShouldStartWith("-CROSSSLOT ts-compaction-policy");
        Client.Lines($"EXISTS {Far}").ShouldBe("0");

        Client.Lines($"TS.ADD {{{Far}}}c 1 3", $"TS.ADD {{{Far}}}c 10 1", $"TS.GET {{{Far}}}c_SUM_10")
            .ShouldBe("1 10 0 3");
    }

    [Fact]
    public void A_rule_needs_one_slot_and_its_source_takes_no_samples_if_it_has_two()
    {
        Client.Resp($"TS.CREATERULE {{{Near}}}a {{{Far}}}b AGGREGATION sum 10").ShouldStartWith("-CROSSSLOT");
        Client.Lines($"TS.CREATE {{{Far}}}d", $"TS.CREATERULE {{{Far}}}b {{{Far}}}d AGGREGATION sum 10");
        Client.Lines($"TS.MADD {{{Far}}}b 2 3 {{{Far}}}b 10 1").ShouldBe("2 10");
        Client.Lines($"TS.GET {{{Far}}}d").ShouldBe("0 3");

        using var single = new TestStore();
        var other = Enumerable.Range(0, 99).Select(static i => $"o{i}")
            .First(key => Client.Resp($"TS.CREATE {key}") == "+OK" && Client.Resp($"RENAME {key} {Far}") != "+OK");
        single.Send($"TS.CREATE {Far}\nTS.CREATE {other}\nTS.CREATERULE {Far} {other} AGGREGATION sum 10\n");
        foreach (var key in new[] { Far, other })
        {
            var payload = single.Resp("DUMP", key).Split("\r\n", 2)[1][..^2];
            Client.BeginRaw(TestStore.Encode("RESTORE", key, "0", payload, "REPLACE")).AwaitRaw().ShouldBe("+OK\r\n");
        }

        foreach (var write in new[] { $"TS.ADD {Far} 1 1", $"TS.INCRBY {Far} 1", $"TS.DEL {Far} 0 9" })
            Client.Resp(write).ShouldStartWith("-CROSSSLOT the destination of a compaction rule");
        Client.Lines($"TS.INFO {Far}").ShouldContain($"rules {other} 10 SUM");
        Client.Resp($"TS.GET {Far}", $"TS.DELETERULE {Far} {other}", $"TS.MADD {Far} 1 1 {Far} 20 1", $"TS.GET {other}")
            .ShouldBe("*0 +OK *2 :1 :20 *0");
        Client.Resp($"TS.DELETERULE {Far} {other}").ShouldEndWith("compaction rule does not exist");

        Client.Resp($"TS.CREATE {{{other}}}s", $"TS.CREATERULE {{{other}}}s {other} AGGREGATION sum 10")
            .ShouldBe("+OK +OK");
        Client.Lines($"TS.MADD {{{other}}}s 1 5 {{{other}}}s 20 1").ShouldBe("1 20");
        Client.Lines($"TS.GET {other}").ShouldBe("0 5");
    }
}
