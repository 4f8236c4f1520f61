using System.Runtime.InteropServices;
using KvStore.Commands.Sessions;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Serving.Sessions;

/// <summary>
/// The state of a connection's current command while it is suspended. The dispatcher resets it when such a command
/// has answered.
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal struct CommandState
{
    /// <inheritdoc cref="ClientSession.Continuation"/>
    public IContinuation? Continuation { get; set; }

    /// <summary>True if it has been suspended before.</summary>
    public bool IsResumed { get; set; }

    /// <summary>True if it has let the waiters of an offer go first.</summary>
    public bool HasAwaitedOffer { get; set; }

    /// <summary>How often it has waited for cold values.</summary>
    public int ColdWaits { get; set; }

    /// <summary>The credit that has granted it its turn.</summary>
    public Credit? Turn { get; set; }

    /// <summary>The level at which it may change definitions; null for other commands.</summary>
    public ConsistencyLevel? DefinesAt { get; set; }

    /// <summary>The other nodes' replies to it, if it is about to run here too.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>>? Gathered { get; set; }
}
