using KvStore.Search.Indexing.Storage;

namespace KvStore.Search.Tests.Indexing;

public sealed class VocabularyTests
{
    private readonly Vocabulary _vocabulary = new();

    [Fact]
    public void Unused_terms_are_not_found_and_do_not_pile_up()
    {
        _vocabulary.StartStemming("english");
        Post("kept", 1);
        for (var i = 0; i < 1_000; i++)
        {
            Post($"{i}cats", 1);
            Post($"{i}cats", 0);
        }

        _vocabulary.Expand(new("999cats"), new()).ShouldBeEmpty();
        _vocabulary.Inflections("999cat", new()).ShouldBeEmpty();
        Texts(_vocabulary.All(new())).ShouldBe(["kept"]);
        _vocabulary.Bytes.ShouldBeLessThan(2_000);
    }

    [Fact]
    public void A_first_stemmed_field_finds_the_stems_of_older_terms()
    {
        Post("cats", 1);
        _vocabulary.StartStemming("english");
        Texts(_vocabulary.Inflections("cat", new())).ShouldBe(["cats"]);
    }

    [Fact]
    public void Terms_are_ordered_by_all_of_their_bytes()
    {
        var random = new Random(1);
        var texts = Enumerable.Range(0, 2_000)
            .Select(_ => new string('a', random.Next(14)) + random.GetString("\0a\u00ff", random.Next(5))).ToList();
        texts.ForEach(text => Post(text, 1));

        var sorted = new SortedSet<string>(texts, StringComparer.Ordinal).ToList();
        Texts(_vocabulary.All(new())).ShouldBe(sorted);
        foreach (var prefix in texts.Where(text => text.Length > 0).Take(30))
        {
            Texts(_vocabulary.Expand(new(prefix, PatternKind.Prefix), new()))
                .ShouldBe(sorted.FindAll(text => text.StartsWith(prefix, StringComparison.Ordinal)));
        }
    }

    private void Post(string text, int count) => _vocabulary.Post(_vocabulary.FindOrAdd(text), new(0, 0, count));

    private List<string> Texts(List<int> terms) => terms.ConvertAll(term => _vocabulary.Terms[term]);
}
