using KvStore.Search.Indexing.Storage;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>Words that count only in the documents of one language.</summary>
internal sealed class LanguageClause(Scope scope, WordClause words, string language) : DerivedClause(scope, words)
{
    public override IReadOnlyList<Clause> Parts => [];

    public override bool Accepts(int id, TermIndex field, int term) =>
        Source.Accepts(id, field, term) && Corpus.Languages!.IsIn(id, language);

    protected override double? Derive(int id, double score) => Corpus.Languages!.IsIn(id, language) ? score : null;
}
