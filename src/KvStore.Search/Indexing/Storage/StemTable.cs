using System.Runtime.InteropServices;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Indexing.Storage;

/// <summary>Finds terms by their stem in one language. A term must be removed before its name is.</summary>
internal sealed class StemTable(NameTable terms, string language)
{
    // The fingerprint of each stem that differs from its term.
    private readonly Column _stems = new();
    private readonly BTree _byStem = new(terms.Names);

    public long Bytes => _stems.Bytes + _byStem.Bytes;

    public void Add(int term, string text)
    {
        var stem = Stemmer.StemIndexed(language, text);
        if (stem == text)
            return;
        var fingerprint = Fingerprint.Of([stem]);
        _stems.Set(term, MemoryMarshal.AsBytes([fingerprint]));
        _byStem.Add(fingerprint, term);
    }

    public void Remove(int term)
    {
        if (_stems.Has(term))
            _byStem.Remove(MemoryMarshal.Read<long>(_stems[term]), term);
        _stems.Remove(term);
    }

    /// <summary>The words with a stem, except the stem itself, in order.</summary>
    public List<int> Inflections(string stem, Budget budget)
    {
        var (wanted, found) = (Fingerprint.Of([stem]), new List<int>());
        _byStem.Visit(wanted, [], (fingerprint, term) =>
        {
            if (fingerprint == wanted)
                found.Add(term);
            return fingerprint == wanted;
        });
        budget.Spend(Costs.SeekSteps + found.Count);
        return found;
    }
}
