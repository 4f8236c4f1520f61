using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>The names of a row's values, in the reply's order. Each GROUPBY starts a new set.</summary>
internal class Columns
{
    /// <summary>Every row has room for all columns.</summary>
    public const int MaxCount = 1024;

    private readonly OrderedDictionary<string, int> _positions = new(StringComparer.Ordinal);

    public int Count => _positions.Count;

    public string this[int column] => _positions.GetAt(column).Key;

    /// <summary>The name of a property that may be written with <c>@</c>.</summary>
    public static string NameOf(string property) => property.StartsWith('@') ? property[1..] : property;

    public int? Find(string name) => _positions.TryGetValue(name, out var column) ? column : null;

    /// <summary>The column of a property that a step reads.</summary>
    public virtual int Resolve(string name) =>
        Find(name) ?? throw new SearchException($"Property `{Literal.Excerpt(name)}` not loaded nor in pipeline");

    public int Add(string name)
    {
        if (Count == MaxCount)
            throw new SearchException($"ERR a row may have at most {MaxCount} properties");
        if (!_positions.TryAdd(name, Count))
            throw new SearchException($"Property `{Literal.Excerpt(name)}` specified more than once");
        return Count - 1;
    }
}
