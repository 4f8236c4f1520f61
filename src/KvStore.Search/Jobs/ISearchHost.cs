namespace KvStore.Search.Jobs;

/// <summary>The threads and turns that search gets from its node.</summary>
public interface ISearchHost
{
    /// <summary>Runs work on another thread, and then asks for a turn. Queries must not hold up indexing.</summary>
    void Offload(Action work, bool isIndexing);

    /// <summary>Asks for a turn of the store, after the clients that are waiting now.</summary>
    void RequestTurn();
}
