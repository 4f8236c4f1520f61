using System.Text;
using KvStore.Search.Text;

namespace KvStore.Search.Tests.Text;

public sealed class TextTests
{
    [Theory]
    [InlineData("Hello, wide-World!\nit's a_b", "hello|wide|world|it|s|a_b")]
    [InlineData(@"e\-mail a\ b c\\ d\", @"e-mail|a b|c\|d")]
    [InlineData("ÉCOLE Привет voilà", "école|привет|voilà")]
    [InlineData(" .. ", "")]
    public void Text_is_split_at_unescaped_separators_and_folded(string text, string words) =>
        string.Join('|', Words.Enumerate(Bytes(text))).ShouldBe(Bytes(words));

    [Fact]
    public void Invalid_UTF8_is_kept_and_equals_no_character()
    {
        Words.Fold("A\u00FF\u00C3\u0089\u00C3").ShouldBe("a\u00FF\u00C3\u00A9\u00C3");
        Stemmer.Stem("english", "\u00FFrunning").ShouldBe("\u00FFrunning");
        new TermMatcher(new(Bytes("*é"), PatternKind.Wildcard), new()).IsMatch("caf\u00E9").ShouldBeFalse();
    }

    [Fact]
    public void A_list_of_stop_words_replaces_the_default()
    {
        var schema = new IndexSchema("i", []);
        Words.IsStopWord(schema, "The").ShouldBeTrue();
        Words.IsStopWord(schema with { StopWords = ["Foo"] }, "the").ShouldBeFalse();
        Words.IsStopWord(schema with { StopWords = ["Foo"] }, "foo").ShouldBeTrue();
    }

    [Theory]
    [InlineData("english", "generously", "generous")]
    [InlineData("german", "häuser", "haus")]
    [InlineData("french", "chevaux", "cheval")]
    [InlineData("russian", "книгами", "книг")]
    [InlineData("russian", "актёры", "актер")]
    [InlineData("hungarian", "képviselőből", "képviselő")]
    [InlineData("arabic", "والكتاب", "كتاب")]
    [InlineData("greek", "άνθρωπος", "ανθρωπ")]
    [InlineData("hindi", "किताबें", "किताब")]
    [InlineData("indonesian", "bukunya", "buku")]
    public void Words_are_stemmed_in_their_language(string language, string word, string stem)
    {
        Words.HasLanguage(language.ToUpperInvariant()).ShouldBeTrue();
        Stemmer.Stem(language, Bytes(word)).ShouldBe(Bytes(stem));
    }

    [Theory]
    [InlineData(',', false, " New York ,, Voilà,", "new york|voilà")]
    [InlineData(',', true, "a, ,", "a||")]
    [InlineData(null, false, " A,b ", " a,b ")]
    public void Tags_are_split_and_trimmed(char? separator, bool indexesEmpty, string value, string expected)
    {
        List<string> tags = [];
        var field = new Field(0, "t", "t", FieldType.Tag) { Separator = separator, IndexesEmpty = indexesEmpty };
        Tags.Split(field, Bytes(value), tags);
        string.Join('|', tags).ShouldBe(Bytes(expected));
    }

    [Theory]
    [InlineData("caf?", "café", true)]
    [InlineData("caf??", "café", false)]
    [InlineData(@"a\*", "a*", true)]
    [InlineData(@"a\*", "ab", false)]
    [InlineData(@"*\-b", "a-b", true)]
    [InlineData("*.*", "ab", false)]
    [InlineData("[a]<*", "[a]<", true)]
    public void A_wildcard_has_stars_question_marks_and_escapes(string pattern, string term, bool isMatch) =>
        new TermMatcher(new(Bytes(pattern), PatternKind.Wildcard), new()).IsMatch(Bytes(term)).ShouldBe(isMatch);

    [Fact]
    public void An_edit_is_one_character() =>
        new TermMatcher(new("cafe", PatternKind.Fuzzy, 1), new()).IsMatch(Bytes("café")).ShouldBeTrue();

    // An exception would fail the index again each time that it is rebuilt.
    [Trait("Category", FuzzRuns.Category)]
    [Theory]
    [InlineData("basque catalan french italian portuguese romanian spanish", "aeiouáéíãçăşţbcdgklmnqrstz'~")]
    [InlineData("danish dutch english german irish norwegian swedish", "aeiouyäøßbdfghlmnrst'-")]
    [InlineData("finnish hungarian turkish", "aeiouyäöüıáéşcdjklmnrstz")]
    [InlineData("russian", "аеиоуыяьйвлмнстш")]
    [InlineData("armenian", "աեիոըւնրցվմք")]
    [InlineData("arabic", "الوبكفهنتيةأـ\u064E")]
    [InlineData("greek", "αεηιουωάέγδθκμνστς")]
    [InlineData("hindi", "कतनयएओ\u093E\u093F\u0940\u0947\u0902")]
    [InlineData("indonesian", "aeiubdghklmnprsty")]
    public void Any_word_has_a_stem(string languages, string letters)
    {
        var (random, names) = (new Random(63), languages.Split(' '));
        for (var i = FuzzRuns.Of(20_000) * names.Length; i > 0; i--)
        {
            var (language, word) = (names[i % names.Length], random.GetItems<char>(letters, random.Next(9)));
            if (Record.Exception(() => Stemmer.Stem(language, Bytes(new(word)))) is { } error)
                Assert.Fail($"{language} {new string(word)}: {error}");
        }
    }

    private static string Bytes(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));
}
