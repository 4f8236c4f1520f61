using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Tables;

namespace KvStore.Search.Tests.Indexing;

/// <summary>Each packed structure against a plain collection, as it grows and shrinks.</summary>
public sealed class TableTests
{
    private readonly Random _random = new(1);

    [Fact]
    public void A_column_agrees_with_a_dictionary()
    {
        var (column, model) = (new Column(), new Dictionary<int, string>());
        foreach (var isAdded in Changes(3_000))
        {
            var (id, other) = (_random.Next(200), _random.Next(300));
            if (isAdded)
                column.SetText(id, model[id] = _random.GetString("\0a\u00ff", _random.Next(id % 2 == 0 ? 4 : 400)));
            else if (model.Remove(id))
                column.Remove(id);
            Assert.Equal(model.GetValueOrDefault(other), column.TextOf(other));
            Assert.True(column.End == model.Keys.Append(-1).Max() + 1);
        }

        column.Bytes.ShouldBeLessThan(100);
    }

    [Fact]
    public void A_table_finds_its_names_and_reuses_the_lowest_id()
    {
        const int names = 2_600;
        var (table, known) = (new NameTable(), new Dictionary<string, int>(StringComparer.Ordinal));
        var free = new PriorityQueue<int, int>(Enumerable.Range(0, names).Select(id => (id, id)));
        foreach (var isAdded in Changes(12 * names))
        {
            var name = $"t{_random.Next(names)}";
            var id = table.Find(name);
            Assert.True(id == known.GetValueOrDefault(name, NameTable.None));
            if (isAdded && id == NameTable.None)
            {
                Assert.True((known[name] = table.Add(name)) == free.Dequeue());
            }
            else if (!isAdded && known.Remove(name))
            {
                table.Remove(id);
                free.Enqueue(id, id);
            }
        }

        (table.Count, table.Names.End).ShouldBe((0, 0));
        table.Bytes.ShouldBeLessThan(400);
    }

    [Fact]
    public void A_tree_agrees_with_a_sorted_set_while_ids_change_their_names()
    {
        const int range = 8_000;
        var (names, set) = (new NameTable(), new SortedSet<int>());
        var tree = new BTree(names.Names);
        var ascending = Enumerable.Range(0, range).Select(item => (true, item));
        var changes = ascending.Concat(Changes(2 * range).Select(isAdded => (isAdded, _random.Next(range))));
        foreach (var (step, (isAdded, item)) in changes.Index())
        {
            var id = names.Find($"{item:D4}") is var known and >= 0 ? known : names.Add($"{item:D4}");
            Assert.True(
                isAdded ? tree.Add(item / 100, id) == set.Add(item) : tree.Remove(item / 100, id) == set.Remove(item));
            if (!isAdded)
                names.Remove(id);
            if (step % range < range - 1)
                continue;
            var (from, found) = (_random.Next(range / 200), new List<string>());
            tree.Visit(from, [], (_, each) =>
            {
                found.Add(names[each]);
                return true;
            });
            Assert.Equal(set.GetViewBetween(100 * from, range).Select(each => $"{each:D4}"), found);
            tree.Before(from).ShouldBe(set.Where(each => each < 100 * from).Max(each => (long?)each / 100));
            tree.Estimate(from, range).ShouldBeInRange(found.Count / 2, found.Count * 2);
            tree.Bytes.ShouldBeLessThan(set.Count * 30);
        }
    }

    [Theory]
    [InlineData(400, 1, 1)]
    [InlineData(130, 3, 16_000_000)]
    [InlineData(2, 200, 1)]
    public void A_term_keeps_its_postings(int documents, int fields, int gap)
    {
        var (table, model) = (new PostingTable(), new Posting[documents * fields]);
        foreach (var (step, isAdded) in Changes(4_000).Index())
        {
            var at = step < model.Length ? step : _random.Next(model.Length);
            model[at] = new(at / fields * gap, at % fields, isAdded ? 1 << (10 * _random.Next(3)) : 0);
            Assert.True(table.Apply(0, model[at]) == Array.Exists(model, posting => posting.Count > 0));
            if (step % 20 > 0)
                continue;
            var (kept, from) = (Array.FindAll(model, posting => posting.Count > 0), _random.Next(documents) * gap);
            Assert.True(table.CountDocuments(0) == kept.DistinctBy(posting => posting.Document).Count());
            var (cursor, found) = (table.Open(0), new List<Posting>());
            for (cursor.Seek(from); cursor.Document != PostingCursor.End; cursor.Advance())
                found.Add(cursor.Current);
            Assert.True(found.SequenceEqual(kept.Where(posting => posting.Document >= from)));
        }

        table.Bytes.ShouldBeLessThan(400);
    }

    // True for an addition.
    private IEnumerable<bool> Changes(int perPhase) =>
        from additions in (int[])[9, 1, 5, 0]
        from step in Enumerable.Range(0, perPhase)
        select _random.Next(10) < additions;
}
