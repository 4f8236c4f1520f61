using KvStore.Search.Model;

namespace KvStore.Search.Queries;

/// <summary>The hits of one aggregation: from this node's index, or from all groups.</summary>
internal interface IHitSource
{
    /// <summary>True if the last fetch was a scan that another one must continue.</summary>
    bool HasMore { get; }

    /// <summary>The number of groups, each of which answers a fetch up to its limit.</summary>
    int Groups { get; }

    IEnumerable<Until> Get(Fetch fetch);

    /// <summary>The hits of the last fetch. Runs on any thread, and again if the budget was too small.</summary>
    Hits Read(Budget budget);
}
