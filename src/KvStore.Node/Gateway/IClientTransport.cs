namespace KvStore.Node.Gateway;

/// <summary>
/// Carries one client's bytes for its <see cref="ConnectionActor"/>. No call blocks: results arrive as messages, and a
/// failure as <see cref="Disconnected"/>.
/// </summary>
internal interface IClientTransport
{
    /// <summary>True while a send waits for the client. Read by any thread.</summary>
    bool IsStalled { get; }

    /// <summary>Begins to send the actor <see cref="Received"/>, and at last <see cref="InputEnded"/>.</summary>
    void Start(ConnectionInbox connection);

    /// <summary>Gives received bytes back, which makes room for more.</summary>
    /// <param name="chunks">The bytes, which nothing points into any more.</param>
    /// <param name="requests">How many requests have ended in them.</param>
    void Release(ReadOnlySpan<Received> chunks, int requests);

    /// <summary>Stops reading ahead, or goes on. The two alternate.</summary>
    void Pause(bool isPaused);

    /// <summary>Reads further ahead until the stalled send ends; false if the budget allows no more.</summary>
    bool TryReadFurther(bool isLoggedIn);

    /// <summary>Counts a check of timeouts, and returns how many there were since a send last made progress.</summary>
    int CountStall();

    /// <summary>Reads and drops all further input, so that the client gets to reading its replies.</summary>
    void DiscardInput();

    /// <summary>Sends bytes, which must not change until <see cref="Sent"/>. One send at a time.</summary>
    void Send(ReadOnlyMemory<byte> bytes);

    /// <summary>Tells the client that nothing more will be sent. No send may be in flight.</summary>
    void EndOutput();

    /// <summary>True if the client is known to have ended its input. Called from any thread.</summary>
    bool IsClosedByClient();

    /// <summary>Closes the connection.</summary>
    /// <param name="isAbort">Resets it, and drops what the client has not taken.</param>
    Task CloseAsync(bool isAbort);
}
