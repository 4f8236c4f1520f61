namespace KvStore.Search.Jobs;

/// <summary>The threads, turns and files that search gets from its node.</summary>
public interface ISearchHost
{
    /// <summary>Null if the node has no data folder.</summary>
    IGraphStore? Graphs { get; }

    /// <summary>Runs work on another thread, and then asks for a turn. Queries must not hold up indexing.</summary>
    void Offload(Action work, bool isIndexing);

    /// <summary>As <see cref="Offload"/>, on threads that neither queries nor indexing wait for.</summary>
    void OffloadGraphWork(Action work);

    /// <summary>Asks for a turn of the store, after the clients that are waiting now.</summary>
    void RequestTurn();
}
