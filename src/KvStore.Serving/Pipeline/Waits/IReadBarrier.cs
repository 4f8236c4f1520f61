using KvStore.Commands.Execution;

namespace KvStore.Serving.Pipeline.Waits;

/// <summary>
/// Holds a follower's read until this node has what the leader had when the read arrived. The reads that arrive
/// before a request to the leader leaves share that request. Used on the store's turn.
/// </summary>
internal interface IReadBarrier
{
    /// <summary>Suspends the current command, or refuses it for lack of a leader; null if it may run.</summary>
    Verdict? Hold(ref CommandContext context);

    /// <summary>Wakes the reads whose request has ended. Call it after every input.</summary>
    void Settle();

    /// <summary>Sends one request for the reads that have arrived since the last.</summary>
    void Flush();
}
