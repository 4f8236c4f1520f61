namespace KvStore.Core.Replication.Messages;

/// <summary>
/// A script has run for longer than <c>busy-reply-threshold</c>, or such a script has ended. It is repeated while the
/// script runs, and receivers forget a script that they no longer hear of, so any one may be lost.
/// </summary>
/// <param name="Sender">The node that runs it.</param>
/// <param name="Run">Counts the sender's long scripts.</param>
/// <param name="HasEnded">True for the last message about it.</param>
/// <param name="ElapsedMs">How long it has run.</param>
/// <param name="Call">The start of the FCALL's words; empty for a script that is no function.</param>
public sealed record LongScript(
    IncarnationId Sender, long Run, bool HasEnded, long ElapsedMs, IReadOnlyList<byte[]> Call) : ServiceMessage
{
    /// <summary>Whether FUNCTION KILL ends it, and not SCRIPT KILL.</summary>
    public bool IsFunction => Call.Count > 1;
}

/// <summary>Asks a node to end a long script. It is repeated for each <see cref="LongScript"/> of that run.</summary>
public sealed record KillScript(IncarnationId Receiver, long Run) : ServiceMessage;
