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
    public void A_document_is_stemmed_in_the_language_of_its_field()
    {
        Index("LANGUAGE_FIELD l SCHEMA w TEXT", "arance", "arancio", "arancio");
        Ask("FT.INFO j").ShouldContain("language_field l");
        Ask("HSET k1 l Italian", "HSET k2 l unknown", "DEL k0");
        Find("arancia", "LANGUAGE italian").ShouldBe("1 k1");
        Ask("FT.SEARCH j arancia LANGUAGE italian HIGHLIGHT").ShouldContain("<b>arancio</b>");
        Ask("HDEL k1 l");
        Find("arancia", "LANGUAGE italian").ShouldBe("0");
    }

    [Fact]
    public void A_JSON_document_names_its_language_in_a_string()
    {
        Ask("FT.CREATE j ON JSON LANGUAGE_FIELD $.l SCHEMA $.w AS w TEXT").ShouldBe("OK");
        Ask("""JSON.SET k0 $ '{"l":"italian","w":["x","arancio"]}'""").ShouldBe("OK");
        Ask("""JSON.SET k1 $ '{"l":["italian"],"w":"arancio"}'""").ShouldBe("OK");
        Find("arancia", "LANGUAGE italian").ShouldBe("1 k0");
    }

    [Fact]
    public void An_index_of_several_languages_finds_what_an_index_for_each_does()
    {
        string[] languages = ["english", "italian", "german"];
        string[] words = ["arance", "arancio", "kinder", "kinds", "kind", "kindo"];
        Ask("FT.CREATE j PREFIX 1 k LANGUAGE_FIELD l SCHEMA w TEXT v TEXT").ShouldBe("OK");
        foreach (var name in languages)
            Ask($"FT.CREATE {name} PREFIX 1 k LANGUAGE {name} FILTER \"@l=='{name}'\" SCHEMA w TEXT v TEXT");
        var random = new Random(1);
        for (var step = 0; step < 200; step++)
        {
            var (key, text) = ($"k{random.Next(6)}", $"{Pick(["w", "v", "other"])} \"{Pick(words, 4)}\"");
            Ask(random.Next(5) == 0 ? $"DEL {key}" : $"HSET {key} l {Pick(languages)} {text}");
            var query = $"\"{Pick(words, 1 + (step % 2))}\" SLOP 0 INORDER LANGUAGE {Pick(languages)} NOCONTENT";
            Keys("j").ShouldBe(languages.SelectMany(Keys), ignoreOrder: true, query);

            string[] Keys(string index) => Ask($"FT.SEARCH {index} {query}").Split(' ')[1..];
        }

        string Pick(string[] choices, int count = 1) => string.Join(' ', random.GetItems(choices, count));
    }

    [Theory]
    [InlineData("{0} {0}")]
    [InlineData("'{0} {0}'")]
    public void The_Chinese_text_of_a_query_is_limited_even_if_it_has_few_words(string format)
    {
        Index("LANGUAGE chinese SCHEMA w TEXT", "中");
        var word = "中" + new string('。', 3000);
        Find(word).ShouldBe("1 k0");
        Find(format.Replace("{0}", word, StringComparison.Ordinal)).ShouldContain("bytes of Chinese text");
    }

    private void Index(string definition, params string[] texts)
    {
        Ask($"FT.CREATE j PREFIX 1 k {definition}").ShouldBe("OK");
        Ask([.. texts.Select((text, i) => $"HSET k{i} w {Utf8Text.Encode(text)}")]);
    }

    private string Find(string query, string options = "") =>
        Ask($"FT.SEARCH j \"{Utf8Text.Encode(query)}\" {options} NOCONTENT DIALECT 2");
}
