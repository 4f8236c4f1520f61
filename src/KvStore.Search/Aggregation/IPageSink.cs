using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>Makes a result from the pages of a scan, whose hits have no order.</summary>
/// <typeparam name="T">The result.</typeparam>
internal interface IPageSink<out T>
{
    /// <summary>The memory that it keeps between pages.</summary>
    long Bytes { get; }

    void Add(List<Hit> hits, Budget budget);

    T Finish(Budget budget);
}
