using KvStore.Commands.Sessions;

namespace KvStore.Commands.Execution;

/// <summary>Where a run of a batch ended.</summary>
public enum BatchStatus
{
    /// <summary>All requests were answered; the batch can be reset once its output is sent.</summary>
    Done,

    /// <summary>
    /// The output is full, or the next command has to wait: send and clear it, do the work in
    /// <see cref="ClientSession.Waiting"/> if it is <see cref="IOutsideWork"/>, and run the batch again. If it is a
    /// <see cref="Slices.BatchYield"/>, serve the other clients first.
    /// </summary>
    OutputFull,

    /// <summary>Send the output and close the connection: QUIT, or a protocol error. The rest is dropped.</summary>
    Close,

    /// <summary>
    /// A command waits: keep the batch and run it again when <see cref="ClientSession.Waiting"/> is over. The output is
    /// empty, and later commands wait too.
    /// </summary>
    Suspended,
}
