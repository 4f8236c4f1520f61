namespace KvStore.Core.Replication.MutationStreams;

/// <summary>A forwarded request whose writes must not leave without its receipt.</summary>
public interface IRunningRequest
{
    /// <summary>The message ends now. It adds its receipt, if it has written since the last one.</summary>
    void OnMessageEnding();

    /// <summary>The current command is too large for one message, so a successor may get only a part of it.</summary>
    void OnCommandSplit();
}
