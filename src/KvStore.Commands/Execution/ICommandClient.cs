using KvStore.Commands.Sessions;

namespace KvStore.Commands.Execution;

/// <summary>The connection for which a command runs, as far as a data command depends on it.</summary>
internal interface ICommandClient
{
    /// <summary>The state of its command, if that has begun and cannot answer yet.</summary>
    IContinuation? Continuation { get; set; }

    /// <summary>True for one group's share of a command, whose reply the client's node joins with others.</summary>
    bool IsPart { get; }

    /// <summary>True if its reads promise no more than level one.</summary>
    bool ReadsAtLevelOne { get; }

    /// <summary>Whether other clients' commands may run before this one is complete.</summary>
    bool MayRunInSlices(CommandSpec spec);
}

/// <summary>A blocking command that has found nothing to take. The server queues it when the method returns.</summary>
internal interface IWaiter
{
    /// <summary>How long it may wait; 0 for no limit.</summary>
    long TimeoutMs { get; }
}
