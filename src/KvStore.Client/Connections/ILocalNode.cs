namespace KvStore.Client;

/// <summary>A node in the client's process, whose state the client need not infer from timeouts. Any thread.</summary>
internal interface ILocalNode
{
    /// <summary>Why the node is not ready; null if it is.</summary>
    string? Problem { get; }

    /// <summary>Starts the node for a command, unless it has been started. It does not block.</summary>
    /// <returns>The command's error if the node has ended; otherwise null.</returns>
    KvConnectionException? Demand();
}
