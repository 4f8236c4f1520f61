using KvStore.Search.Indexing.Storage;

namespace KvStore.Search.Tests.Indexing;

public sealed class VocabularyTests
{
    [Fact]
    public void A_term_keeps_its_documents_as_it_becomes_common_and_rare_again()
    {
        var (random, term, set) = (new Random(1), new Term(0, "t", null), new SortedSet<int>());
        foreach (var target in (int[])[3, 0, 400, 100, 20, 200, 1, 0])
        {
            while (set.Count != target)
            {
                var document = random.Next(1_000);
                if (set.Count < target && set.Add(document))
                    term.Add(document);
                else if (set.Count > target && set.Remove(document = set.ElementAt(document % set.Count)))
                    term.Remove(document);
                List<int> ids = [];
                term.Collect(ids, new());
                Assert.True(ids.Order().SequenceEqual(set) && term.Documents == set.Count);
            }
        }

        term.PostingBytes.ShouldBe(0);
    }

    [Fact]
    public void A_table_finds_its_items_by_name_as_it_grows_and_shrinks()
    {
        var (random, table, known) = (new Random(1), new IdTable<Term>(), new Dictionary<string, Term>());
        foreach (var additions in (int[])[9, 1, 5, 0])
        {
            for (var i = 0; i < 20_000; i++)
            {
                var name = $"t{random.Next(1_000)}";
                var found = table.Find(name);
                Assert.Same(known.GetValueOrDefault(name), found);
                if (found is null && random.Next(10) < additions)
                    table.Add(known[name] = new(table.Reserve(), name, null));
                else if (found is not null && random.Next(10) >= additions && known.Remove(name))
                    table.Remove(found);
            }
        }

        (table.Count, table.End).ShouldBe((0, 0));
        table.Bytes.ShouldBeLessThan(1_000);
    }

    [Fact]
    public void Unused_terms_are_not_found_and_do_not_pile_up()
    {
        var vocabulary = new Vocabulary(language: null);
        vocabulary.Post(vocabulary.FindOrAdd("kept").Id, 0);
        for (var i = 0; i < 10_000; i++)
        {
            var id = vocabulary.FindOrAdd($"t{i}").Id;
            vocabulary.Post(id, 1);
            vocabulary.Unpost(id, 1);
        }

        vocabulary.Expand(new("t9999"), new()).ShouldBeEmpty();
        vocabulary.All(new()).ShouldHaveSingleItem().Text.ShouldBe("kept");
        vocabulary.Bytes.ShouldBeLessThan(4_000);
    }

    [Fact]
    public void Terms_are_ordered_by_all_of_their_bytes()
    {
        var (random, vocabulary, document) = (new Random(1), new Vocabulary(language: null), 0);
        var texts = Enumerable.Range(0, 2_000)
            .Select(_ => new string('a', random.Next(14)) + random.GetString("\0a\u00ff", random.Next(5))).ToList();
        texts.ForEach(text => vocabulary.Post(vocabulary.FindOrAdd(text).Id, document++));

        vocabulary.All(new()).Select(static term => term.Text).ShouldBe(texts.Distinct().Order(StringComparer.Ordinal));
    }
}
