using System.Runtime.InteropServices;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Storage;

/// <summary>
/// The stems of an index with LANGUAGE_FIELD. Languages share terms and postings, and each stems the terms that its
/// documents use.
/// </summary>
internal sealed class DocumentLanguages(NameTable terms, string usual)
{
    // By document; only those that differ from the schema's.
    private readonly Column _names = new();

    // With the number of occurrences of each term.
    private readonly SortedList<string, (StemTable Stems, Column Uses)> _languages = new(StringComparer.Ordinal);

    public long Bytes => Costs.ObjectBytes + _names.Bytes
        + _languages.Values.Sum(static own => Costs.ObjectBytes + own.Stems.Bytes + own.Uses.Bytes);

    public bool IsIn(int id, string language) => _names.Has(id) ? _names.Compare(id, language) == 0 : language == usual;

    /// <summary>Records a document's language, after all of its fields have been updated.</summary>
    public void Set(int id, string language)
    {
        if (language == usual)
            _names.Remove(id);
        else
            _names.SetText(id, language);
    }

    /// <summary><see cref="TermIndex.Update"/> for a stemmed field.</summary>
    public long Update(TermIndex field, int id, string[] texts, string language)
    {
        if (IsIn(id, language) && field.IsUnchanged(id, texts))
            return 0;
        Count(field.TermsOf(id), _names.TextOf(id) ?? usual, -1);
        var growth = field.Update(id, texts);
        Count(field.TermsOf(id), language, 1);
        return growth;
    }

    /// <summary>The words with a stem, for each language that has some.</summary>
    public List<(string Language, List<int> Words)> Inflections(string stem, Budget budget) =>
    [
        .. _languages.Select(own => (own.Key, Words: own.Value.Stems.Inflections(stem, budget)))
            .Where(static found => found.Words.Count > 0),
    ];

    private void Count(TermIndex.TermReader words, string language, int change)
    {
        if (!_languages.TryGetValue(language, out var own))
            _languages[language] = own = (new(terms, language), new());
        foreach (var term in words)
        {
            if (term == TermIndex.Gap)
                continue;
            var before = own.Uses.Has(term) ? MemoryMarshal.Read<long>(own.Uses[term]) : 0;
            var after = before + change;
            own.Uses.SetOrRemove(term, after == 0 ? [] : MemoryMarshal.AsBytes([after]));
            if (before == 0)
                own.Stems.Add(term, terms[term]);
            else if (after == 0)
                own.Stems.Remove(term);
        }
    }
}
