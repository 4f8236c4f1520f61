namespace KvStore.Node.Observation;

/// <summary>The reason for a shutdown after a part of the node has failed.</summary>
internal sealed class NodeFailed(Exception? cause) : CoordinatedShutdown.Reason
{
    /// <summary>What the failed part threw; null if it stopped without an exception.</summary>
    public Exception? Cause => cause;

    /// <inheritdoc/>
    public override int ExitCode => 1;
}
