using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>A page of a query's hits.</summary>
public sealed class KvSearchResult
{
    internal KvSearchResult(Reply reply)
    {
        Total = Integer(Item(reply, "total_results"));
        Hits = [.. Item(reply, "results").Items.Select(static hit => new KvHit(hit))];
    }

    /// <summary>The number of hits on all pages.</summary>
    public long Total { get; }

    /// <summary>The hits of this page, in order.</summary>
    public IReadOnlyList<KvHit> Hits { get; }
}

/// <summary>A key that a query has found.</summary>
public sealed class KvHit
{
    internal KvHit(Reply reply)
    {
        var fields = Map(reply.Find("extra_attributes") ?? Reply.Null, Value);
        Key = Item(reply, "id").Value;
        if (reply.Find("score") is { } score)
            Score = (double)score.Value;
        else if (fields.Remove(KvQuery.DistanceName, out var distance))
            Distance = (double)distance;
        Fields = fields;
    }

    /// <summary>The key of the hash or document.</summary>
    public KvValue Key { get; }

    /// <summary>The relevance, where more is better; 0 in a search for the nearest vectors.</summary>
    public double Score { get; }

    /// <summary>The distance in a search for the nearest vectors; otherwise 0.</summary>
    public double Distance { get; }

    /// <summary>The returned fields.</summary>
    public IReadOnlyDictionary<KvValue, KvValue> Fields { get; }

    /// <summary>A returned field; null if there is none.</summary>
    public KvValue this[KvValue field] => Fields.GetValueOrDefault(field);
}
