using KvStore.Commands.Sessions;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline;

/// <summary>Where a run of a batch ended.</summary>
public enum BatchStatus
{
    /// <summary>All requests were answered; the batch can be reset once its output is sent.</summary>
    Done,

    /// <summary>
    /// The output is full, or the next command has to wait: send and clear it, do the work in
    /// <see cref="ClientSession.Continuation"/> if it is <see cref="IOutsideWork"/>, and run the batch again.
    /// </summary>
    OutputFull,

    /// <summary>Send the output and close the connection: QUIT, or a protocol error. The rest is dropped.</summary>
    Close,

    /// <summary>
    /// A command waits: park the batch in the <see cref="Waits.ReadyQueue"/>. The output is empty, and later commands
    /// wait too.
    /// </summary>
    Suspended,
}
