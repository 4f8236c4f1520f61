namespace KvStore.Search.Model;

/// <summary>A document that a selection has found. An absent number is NaN.</summary>
internal readonly record struct Hit(SharedText SharedKey)
{
    public Hit(string key) : this(new SharedText(key))
    {
    }

    public string Key => SharedKey.Decode()!;

    public double Score { get; init; }

    public double Distance { get; init; } = double.NaN;

    /// <summary>The value of the numeric field that the hits are ordered by.</summary>
    public double SortNumber { get; init; } = double.NaN;

    /// <summary>The value of any other field that the hits are ordered by.</summary>
    public SharedText SharedSortText { get; init; }

    public string? SortText { get => SharedSortText.Decode(); init => SharedSortText = new(value); }

    /// <summary>The length of the key and the sort text.</summary>
    public int TextBytes => SharedKey.Length + SharedSortText.Length;

    /// <summary>The values of the selection's <see cref="Load"/>. A JSON null is null.</summary>
    public (string Name, string? Value)[] Values { get; init; } = [];
}

/// <summary>The number of a selection's hits, and some of them in its order.</summary>
internal sealed record Hits(long Total, List<Hit> Items);
