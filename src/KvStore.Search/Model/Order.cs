namespace KvStore.Search.Model;

internal enum OrderKind
{
    Key,
    Score,
    Distance,
    Field,
}

/// <summary>
/// The order of hits. Those without a value come last. Ties go by key, so that all nodes cut the same pages.
/// </summary>
internal sealed record Order(OrderKind Kind, bool IsDescending = false, Field? Field = null) : IComparer<Hit>
{
    public static Order ByKey { get; } = new(OrderKind.Key);

    public static Order ByScore { get; } = new(OrderKind.Score, IsDescending: true);

    public static Order ByDistance { get; } = new(OrderKind.Distance);

    public int Compare(Hit x, Hit y)
    {
        var order = Kind switch
        {
            OrderKind.Key => 0,
            OrderKind.Score => Compare(x.Score, y.Score),
            OrderKind.Distance => Compare(x.Distance, y.Distance),
            _ when Field!.Type == FieldType.Numeric => Compare(x.SortNumber, y.SortNumber),
            _ => Compare(x.SharedSortText, y.SharedSortText),
        };
        return order != 0 ? order : SharedText.Compare(x.SharedKey, y.SharedKey);
    }

    /// <summary>Compares two scores, distances or numbers.</summary>
    public int Compare(double x, double y) => Direct(x.CompareTo(y), double.IsNaN(x) || double.IsNaN(y));

    private int Compare(SharedText x, SharedText y) => Direct(SharedText.Compare(x, y), x.IsAbsent || y.IsAbsent);

    // .NET puts null and NaN first.
    private int Direct(int order, bool isAnyAbsent) => IsDescending || isAnyAbsent ? -order : order;
}
