using System.Globalization;
using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>
/// SORTBY the distance of a vector range in a KNN query. The index does not know it, so all neighbours are loaded.
/// </summary>
internal sealed record DistanceSort(Query.VectorRange Range, bool IsDescending, int Offset, int Count)
{
    private const int StepsPerHit = 30;

    // Apart from the names of RETURN, which may rename the distance or leave it out.
    private const string Name = "__sorted_distance";

    public Selection Widen(Selection selection) => selection with
    {
        Offset = 0,
        Limit = selection.Nearest!.Count,
        Load = selection.Load with { Distances = [(Range, Name), .. selection.Load.Distances] },
    };

    public List<Hit> Page(List<Hit> neighbours, Budget budget)
    {
        budget.Spend((long)neighbours.Count * StepsPerHit);
        var order = new Order(OrderKind.Distance, IsDescending);
        var sorted = neighbours.Select(WithSortNumber).OrderBy(hit => hit with { Distance = hit.SortNumber }, order);
        return [.. sorted.Skip(Offset).Take(Count)];
    }

    private static Hit WithSortNumber(Hit hit) => hit.Values is [(Name, { } distance), .. var others]
        ? hit with { SortNumber = double.Parse(distance, CultureInfo.InvariantCulture), Values = others }
        : hit;
}
