using KvStore.Search.Expressions;
using KvStore.Search.Language;

namespace KvStore.Search.Aggregation;

/// <summary>A column to sort by. Rows without a value come last in both directions.</summary>
internal sealed record SortKey(int Column, bool IsDescending)
{
    // property [ASC | DESC]
    public static SortKey Read(ArgumentReader reader, Columns columns, string option) =>
        new(columns.Resolve(Columns.NameOf(reader.Next(option))), !reader.Take("ASC") && reader.Take("DESC"));

    public int Compare(Value left, Value right, Allowance allowance)
    {
        allowance.Read(left);
        return IsDescending || !left.Exists || !right.Exists ? Value.Compare(right, left) : Value.Compare(left, right);
    }
}
