namespace KvStore.Core.Replication.Messages;

/// <summary>The steps of a node's removal, in their order.</summary>
public enum RemovalStep : byte
{
    /// <summary>It is not being removed.</summary>
    None,

    /// <summary>It hands the leader's role over.</summary>
    Leader,

    /// <summary>The leader takes its vote, and the other voters install that change.</summary>
    Vote,

    /// <summary>Its owner sends the clients away. From here on, only a restart cancels the removal.</summary>
    Clients,

    /// <summary>It refuses writes, and waits until every other replica has synced all that it has.</summary>
    Writes,

    /// <summary>Its owner marks the data folder, so that no process starts on it again.</summary>
    Folder,

    /// <summary>The others forget it.</summary>
    Leaving,

    /// <summary>It is forgotten.</summary>
    Removed,
}

/// <summary>Asks a node to remove itself. If it is lost, the operator's tool sees no progress and asks again.</summary>
/// <param name="Target">The process, so that a late request does not reach its successor.</param>
public sealed record RemovalRequest(IncarnationId Target) : PeerMessage;

/// <summary>
/// Tells the peers which step a removal needs them for. It is repeated, so a loss only delays it. A peer answers with
/// the last step once its disk says that the node is forgotten.
/// </summary>
/// <param name="Replica">The node that is being removed.</param>
/// <param name="Step">Its step.</param>
/// <param name="Detail">What the step waits for; without a step, why the removal was refused.</param>
public sealed record RemovalReport(IncarnationId Replica, RemovalStep Step, string Detail) : PeerMessage;
