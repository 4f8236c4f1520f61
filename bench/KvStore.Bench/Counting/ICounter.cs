namespace KvStore.Bench.Counting;

/// <summary>Counts one kind of work of running nodes.</summary>
internal interface ICounter : IDisposable
{
    /// <summary>The total so far. Reading does not add to it.</summary>
    long Read();
}
