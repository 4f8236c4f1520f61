using KvStore.Search.Model;

namespace KvStore.Search.Expressions;

/// <summary>Computes a value from a row's columns, or from a function's arguments.</summary>
internal delegate Value Formula(Value[] values, Allowance allowance);

/// <summary>A condition on named values, as in the FILTER of an index.</summary>
internal sealed class Expression
{
    /// <summary>About 100 ms, since a document is tested on the store's thread.</summary>
    private const long MaxSteps = 5_000_000;

    private readonly List<string> _properties = [];
    private readonly Formula _formula;

    private Expression(string text) => _formula = ExpressionParser.Parse(text, ColumnOf);

    /// <summary>The distinct names that it uses, without <c>@</c>.</summary>
    public IReadOnlyList<string> Properties => _properties;

    /// <summary>Compiles a condition.</summary>
    /// <exception cref="SearchException">The text is not an expression.</exception>
    public static Expression Parse(string text) => new(text);

    /// <summary>False also if a value has the wrong type, or the computation exceeds its bounds.</summary>
    /// <param name="valueOf">Returns null for a missing property.</param>
    /// <param name="budget">Is charged afterwards, so that the result does not depend on it.</param>
    /// <param name="schema">Its numeric fields are compared with each other as numbers.</param>
    public bool IsTrue(Func<string, string?> valueOf, Budget budget, IndexSchema? schema = null)
    {
        var row = new Value[_properties.Count];
        for (var i = 0; i < row.Length; i++)
        {
            if (valueOf(_properties[i]) is { } text)
                row[i] = text;
            if (schema?.Find(_properties[i])?.Type == FieldType.Numeric && row[i].AsNumber() is { } number)
                row[i] = number;
        }
        var own = new Budget(MaxSteps);
        try
        {
            return _formula(row, new Allowance(own, QueryMemory.FixedBytes)).IsTrue;
        }
        catch (Exception error) when (error is SearchException or TimeoutException)
        {
            return false;
        }
        finally
        {
            budget.Spend(own.Steps);
        }
    }

    private int ColumnOf(string name)
    {
        if (!_properties.Contains(name))
            _properties.Add(name);
        return _properties.IndexOf(name);
    }
}
