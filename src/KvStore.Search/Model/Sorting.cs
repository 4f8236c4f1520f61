namespace KvStore.Search.Model;

internal static class Sorting
{
    /// <summary>Sorts with a comparison that spends a <see cref="Budget"/>, whose exception Sort would wrap.</summary>
    public static void SortWithinBudget<T>(this List<T> items, Comparison<T> compare)
    {
        try
        {
            items.Sort(compare);
        }
        catch (InvalidOperationException wrapped) when (wrapped.InnerException is TimeoutException)
        {
            throw new TimeoutException(null, wrapped);
        }
    }
}
