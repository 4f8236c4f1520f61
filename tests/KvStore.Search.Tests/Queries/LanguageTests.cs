using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;
using KvStore.Search.Text;

namespace KvStore.Search.Tests.Queries;

public sealed class LanguageTests : SingleNodeSpec
{
    private const string Refusal = "ERR a fuzzy or wildcard pattern";

    [Fact]
    public void A_Hungarian_word_finds_its_inflections()
    {
        Index("LANGUAGE hungarian SCHEMA w TEXT", "kézben", "kézből");
        Find("kéz").ShouldBe("2 k0 k1");
    }

    [Fact]
    public void The_language_of_a_query_stems_only_the_query()
    {
        Index("SCHEMA w TEXT", "kind", "kindes");
        Find("kindern").ShouldBe("0");
        Find("kindern", "LANGUAGE German").ShouldBe("2 k0 k1");
    }

    [Fact]
    public void A_dotted_capital_I_matches_its_lower_case()
    {
        Index("SCHEMA w TEXT w AS t TAG", "İzmir");
        Find("i\u0307zmir @t:{i\u0307zmir} İZM*").ShouldBe("1 k0");
    }

    [Fact]
    public void Sortable_text_is_case_folded_but_its_words_are_not()
    {
        Index("SCHEMA w TEXT SORTABLE", "Mast", "Maße", "MASSE");
        Find("*", "SORTBY w").ShouldBe("3 k1 k2 k0");
        Find("maße").ShouldBe("1 k1");
        Ask("FT.AGGREGATE j * GROUPBY 1 @w SORTBY 1 @w").ShouldBe("2 w masse w mast");
    }

    [Theory]
    [InlineData("数据库", "1 k0")]
    [InlineData("库", "1 k0")]
    [InlineData("上海", "1 k1")]
    [InlineData("数据 -上海", "1 k0")]
    [InlineData("REDIS客户端。", "1 k0")]
    [InlineData("\\\"redis 客户端\\\"", "1 k0")]
    [InlineData("*dis客户* 使用red*", "1 k0")]
    [InlineData("2024 年", "1 k1")]
    [InlineData("%数据%", Refusal)]
    [InlineData("w'数?库'", Refusal)]
    public void A_Chinese_word_is_found_within_a_sentence(string query, string hits)
    {
        Index("LANGUAGE chinese SCHEMA w TEXT", "在海上使用Redis客户端，连接数据库。", "２０２４年上海的数据");
        Find(query).ShouldStartWith(hits);
    }

    [Fact]
    public void A_long_Chinese_text_is_split_like_its_words()
    {
        string[] words = ["数", "据", "𠮷", "库|redis|库", "库|café|库"];
        var expected = Utf8Text.Encode(string.Join('|', new Random(78).GetItems(words, 5000))).Split('|');
        Words.Enumerate("chinese", string.Concat(expected)).ShouldBe(expected);
    }

    [Fact]
    public void A_language_or_option_that_an_older_node_cannot_read_is_refused()
    {
        using var old = new SearchCluster(
            TestGroups.OfDefaultGroup(settings: new() { ProtocolLimit = ProtocolVersion.LastingFaults }, "n1"));
        var client = old.Connect("n1");
        old.Ask(client, "FT.CREATE j LANGUAGE greek SCHEMA w TEXT").ShouldContain("upgrade all nodes");
        old.Ask(client, "FT.CREATE j NOOFFSETS SCHEMA w TEXT").ShouldContain("upgrade all nodes");
        old.Ask(client, "FT.CREATE j NOHL LANGUAGE german SCHEMA w TEXT").ShouldBe("OK");
    }

    private void Index(string definition, params string[] texts)
    {
        Ask($"FT.CREATE j PREFIX 1 k {definition}").ShouldBe("OK");
        Ask([.. texts.Select((text, i) => $"HSET k{i} w {Utf8Text.Encode(text)}")]);
    }

    private string Find(string query, string options = "") =>
        Ask($"FT.SEARCH j \"{Utf8Text.Encode(query)}\" {options} NOCONTENT DIALECT 2");
}
