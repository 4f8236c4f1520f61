using KvStore.Protocol.Resp;

namespace KvStore.Search.Model;

/// <summary>A parsed FT.SEARCH or FT.AGGREGATE. It is immutable.</summary>
internal interface IRequest
{
    Selection Selection { get; }

    /// <summary>The TIMEOUT option; 0 if there is none.</summary>
    long TimeoutMs { get; }

    /// <summary>True if its reply opens a cursor, and so must be written on the store's turn.</summary>
    bool HasCursor => false;

    /// <summary>
    /// Computes the reply from the loaded hits of all groups, from the selection's offset to its limit. Runs on any
    /// thread, and again with the same hits if the budget was too small.
    /// </summary>
    Action<ReplyWriter> Answer(Hits hits, Budget budget);
}
