using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>
/// A part of a query, bound to an index for one run. The most selective clauses supply candidates, and each
/// candidate's row is tested against the whole query. So the postings of the other clauses are never read.
/// </summary>
internal abstract class Clause
{
    /// <summary>The estimate of a clause that cannot list candidates. Sums of it do not overflow.</summary>
    protected const long Unbounded = int.MaxValue;

    /// <summary>About how many ids <see cref="Collect"/> adds.</summary>
    public virtual long Estimate => Unbounded;

    /// <summary>Adds the ids of all matches, and maybe others, in any order and maybe repeatedly.</summary>
    public virtual void Collect(List<int> ids, Budget budget) =>
        throw new InvalidOperationException("An unbounded clause has no candidates.");

    /// <summary>Null if the document does not match.</summary>
    public abstract double? Score(Row row, Budget budget);
}
