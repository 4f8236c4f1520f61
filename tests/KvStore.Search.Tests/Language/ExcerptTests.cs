using KvStore.Protocol.Resp;
using KvStore.Search.Tests.Queries;
using static KvStore.Search.Tests.Language.Sample;

namespace KvStore.Search.Tests.Language;

public sealed class ExcerptTests : SingleNodeSpec
{
    private const string Story = "one two  fox\nthree four five six seven eight nine ten eleven fox met dog near home";

    [Theory]
    [InlineData("run", "HIGHLIGHT", "The <b>Running</b> dog, x\\-y <b>runs</b>")]
    [InlineData("runs", "VERBATIM HIGHLIGHT TAGS [ ]", "The Running dog, x\\-y [runs]")]
    [InlineData("x\\-y ~%dig% -runs", "HIGHLIGHT TAGS [ ]", "The Running [dog], [x\\-y] runs")]
    [InlineData("th* | \"running dog\"", "HIGHLIGHT FIELDS 1 t TAGS [ ] HIGHLIGHT", "The [Running] [dog], x\\-y runs")]
    [InlineData("dog", "HIGHLIGHT FIELDS 1 u", "The Running dog, x\\-y runs")]
    public void HIGHLIGHT_tags_the_words_of_the_query(string query, string options, string expected) =>
        Excerpt("The Running dog, x\\-y runs", query, options).ShouldBe(expected);

    [Theory]
    [InlineData("fox", "SUMMARIZE LEN 4 SEPARATOR /", "two fox three four/ten eleven fox met dog/")]
    [InlineData("fox dog", "SUMMARIZE FRAGS 1 LEN 1 HIGHLIGHT", "<b>fox</b> met <b>dog</b>... ")]
    [InlineData("home", "SUMMARIZE LEN 2", "near home... ")]
    [InlineData("*", "SUMMARIZE FRAGS 1 LEN 2", "one two fox")]
    public void SUMMARIZE_keeps_the_best_fragments(string query, string options, string expected) =>
        Excerpt(Story, query, options).ShouldBe(expected);

    [Theory]
    [InlineData(2, "[new] dog [sic]", "[new] <b>dog</b> [sic]")]
    [InlineData(2, """["dog"]""", """["dog"]""")]
    [InlineData(3, """["a\ndog"]""", "a\n<b>dog</b>")]
    [InlineData(3, """["dog","dog"]""", """["dog","dog"]""")]
    public void Only_a_single_JSON_string_is_highlighted(int dialect, string loaded, string expected) =>
        Excerpt(loaded, "dog", $"HIGHLIGHT RETURN 1 t DIALECT {dialect}", Create("ON JSON SCHEMA $.t AS t TEXT"))
            .ShouldBe(expected);

    [Fact]
    public void An_indexed_empty_text_is_a_match() => Excerpt("", "@t:''", "HIGHLIGHT").ShouldBe("<b></b>");

    [Fact]
    public void A_word_is_highlighted_exactly_if_the_index_finds_it()
    {
        var words = Split("run Runs running runner ran use used using us its it dies die dying the theory");
        Ask([.. words.Select(word => $"HSET d{word} w {word} t {word}")]);
        foreach (var query in words.SelectMany(word => new[] { word, $"{word}*", $"*{word}", $"%{word}%" }))
        {
            var found = Split(Ask($"FT.SEARCH i {query} NOCONTENT LIMIT 0 99")).Skip(1);
            Split(Ask($"FT.SEARCH i \"* ~{query}\" HIGHLIGHT TAGS d ! LIMIT 0 99 DIALECT 2"))
                .Where(word => word.EndsWith('!')).ShouldBe(found.Select(key => key + "!"), ignoreOrder: true, query);
        }
    }

    [Fact]
    public void A_summary_has_every_match_once_and_cuts_no_character()
    {
        var random = new Random(78);
        string[] pieces = [" dog ", "dog", "x ", "x ", "x ", "\u00c3\u00a0", ",", "\\", "the ", "\n"];
        for (var round = 0; round < 500; round++)
        {
            var text = string.Concat(random.GetItems(pieces, random.Next(1, 90)));
            var whole = Excerpt(text, "dog", "HIGHLIGHT TAGS < >");
            var summary = Excerpt(text, "dog", $"HIGHLIGHT TAGS < > SUMMARIZE FRAGS 99 LEN {random.Next(12)}");

            string.Concat(whole.Split('<', '>')).ShouldBe(text);
            summary.Count(c => c == '<').ShouldBe(whole.Count(c => c == '<'));
            string.Concat(summary.Split("\u00c3\u00a0")).All(char.IsAscii).ShouldBeTrue(text);
        }
    }

    [Fact]
    public void Long_tags_cannot_multiply_a_reply_without_bound() =>
        Refusal(() => Excerpt(string.Join(' ', new int[999]), "0", $"HIGHLIGHT TAGS < {new string('>', 99_999)}"))
            .ShouldContain("take more than");

    [Theory]
    [InlineData("SCHEMA t TEXT", "HIGHLIGHT FIELDS 1 none", "`none` is not in schema")]
    [InlineData("ON JSON SCHEMA $.t TEXT", "SUMMARIZE", "need RETURN")]
    [InlineData("LANGUAGE chinese SCHEMA t TEXT", "HIGHLIGHT", "chinese is not supported")]
    public void An_option_that_cannot_be_applied_is_refused(string definition, string options, string reason) =>
        Refusal(() => Request("x", options, Create(definition))).ShouldContain(reason);

    private static string Excerpt(string text, string query, string options, IndexSchema? schema = null)
    {
        var answer = Request(query, options, schema).Answer(new(1, [new("k") { Values = [("t", text)] }]), new());
        return Reply(ReplyFormat.Resp2, answer)["*3 :1 k *2 t ".Length..];
    }
}
