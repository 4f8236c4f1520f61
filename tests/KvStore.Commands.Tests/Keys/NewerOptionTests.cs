using KvStore.Commands.Tests.Routing;

namespace KvStore.Commands.Tests.Keys;

/// <summary>The newer commands that the differential tests cannot compare with Redis 8.</summary>
public sealed class NewerOptionTests
{
    [Fact]
    public void DELIFEQ_and_NOSCORES_answer_as_in_Valkey()
    {
        using var store = new TestStore();
        store.Send("SET k v\nZADD z 1 a 2 b\n");

        store.Send("DELIFEQ k w\nDELIFEQ k v\nDELIFEQ k v\n").ShouldBe("0\n1\n0\n");
        store.Resp("DELIFEQ", "z", "v").ShouldStartWith("-WRONGTYPE");
        store.Send("ZSCAN z 0 NOSCORES COUNT 5\n").ShouldBe("0\na\nb\n\n");
        store.Send("SCAN 0 NOSCORES\n").ShouldBe("ERR NOSCORES option can only be used in ZSCAN\n");
    }

    [Fact]
    public void Only_an_exact_trim_looks_behind_a_long_backlog_of_pending_entries()
    {
        using var store = new TestStore();
        for (var i = 1; i <= 1_001; i++)
            store.Send($"XADD s {i} f v\n");
        store.Send("XGROUP CREATE s g 0\nXREADGROUP GROUP g c STREAMS s >\nXACK s g 1001\n");

        store.Send("XTRIM s MAXLEN ~ 0 ACKED\nXTRIM s MAXLEN 0 ACKED\n").ShouldBe("0\n1\n");
    }

    [Theory]
    [InlineData("one")]
    [InlineData("linearizable")]
    public void With_NO_TOUCH_only_TOUCH_counts_as_a_use(string level)
    {
        using var nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
        nodes.Run(10_000);
        var client = nodes.Connect("n3");
        client.Lines($"CONSISTENCY {level}", "SET k v", "CLIENT NO-TOUCH ON").ShouldBe("OK OK OK");
        nodes.Run(5_500);

        client.Lines("GET k", "OBJECT IDLETIME k", "TOUCH k", "OBJECT IDLETIME k").ShouldBe("v 5 1 0");
        // At linearizable, a write takes the whole pipeline to the leader.
        client.Lines("SET k v");
        nodes.Run(3_000);
        client.Lines("GET k", "OBJECT IDLETIME k", "TOUCH k", "OBJECT IDLETIME k", "DEL k").ShouldBe("v 3 1 0 1");
    }

    // The replies are those of Valkey 9.1.
    [Theory]
    [InlineData("3 0 0 6 0 2 4 WITHDIST ASC", "c 41366.6647 b 104780.9186 a 189059.0444")]
    [InlineData("4 0 0 6 0 1.5 1.5 0 6", "a")]
    [InlineData("4 0 0 6 0 2 4", "ERR GEOSEARCH BYPOLYGON must have at least 3 vertices")]
    [InlineData("3 0 0 6 0 2 4 FROMMEMBER a", "ERR syntax error")]
    public void BYPOLYGON_finds_the_places_inside(string polygon, string reply)
    {
        using var store = new TestStore();
        store.Send("GEOADD g 1 1 a 2 2 b 3 1.5 c 9 9 d\n");

        store.Send($"GEOSEARCH g BYPOLYGON {polygon}\n").Replace('\n', ' ').Trim().ShouldBe(reply);
    }

    [Theory]
    [InlineData("NAME me LIB-NAME lib DB 2 CAPA r FLAGS e NOT-ID 98 99 NOT-TYPE primary", true)]
    [InlineData("NOT-NAME me", false)]
    [InlineData("NAME me DB 0", false)]
    [InlineData("ID 98 99 NAME me", false)]
    [InlineData("NOT-CAPA r", false)]
    [InlineData("FLAGS eP", false)]
    [InlineData("IDLE 5", false)]
    public void CLIENT_LIST_and_KILL_take_the_filters_of_Valkey(string filters, bool matches)
    {
        using var store = new TestStore();
        store.Send("CLIENT SETNAME me\nCLIENT SETINFO LIB-NAME lib\nSELECT 2\nCLIENT NO-EVICT ON\n");
        store.Send("CLIENT CAPA unknown redirect\n").ShouldBe("OK\n");

        store.Send($"CLIENT LIST {filters}\n").Contains("name=me", StringComparison.Ordinal).ShouldBe(matches);
        store.Send($"CLIENT KILL {filters} SKIPME no\n").ShouldBe(matches ? "1\n" : "0\n");
    }
}
