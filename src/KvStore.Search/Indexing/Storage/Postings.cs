using System.Runtime.InteropServices;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Storage;

/// <summary>An inverted index from numbers, geohashes or fields' ordinals to document ids.</summary>
internal sealed class Postings
{
    private readonly BTree<Posting> _tree = new();

    public long Bytes => _tree.Bytes;

    public void Add(double value, int id) => _tree.Add(new(value, id));

    public void Remove(double value, int id) => _tree.Remove(new(value, id));

    public bool Contains(double value, int id) => _tree.Contains(new(value, id));

    public long Estimate(double min, double max) => _tree.Estimate(new(min, 0), new(max, int.MaxValue));

    /// <summary>Adds a document's id for each of its values in an inclusive range.</summary>
    public void Collect(double min, double max, List<int> ids, Budget budget)
    {
        budget.Spend(Costs.SeekSteps);
        _tree.Visit(new(min, 0), posting =>
        {
            budget.Spend();
            if (posting.Value <= max)
                ids.Add(posting.Id);
            return posting.Value <= max;
        });
    }

    [StructLayout(LayoutKind.Sequential, Pack = 4)]
    private readonly record struct Posting(double Value, int Id) : IComparable<Posting>
    {
        public int CompareTo(Posting other) => Value < other.Value ? -1 : Value > other.Value ? 1 : Id - other.Id;
    }
}
