using System.Runtime.InteropServices;
using KvStore.Core.Replication.Leader;

namespace KvStore.Serving.Sessions;

/// <summary>The state of a connection's current batch. The dispatcher resets it when a batch begins.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct BatchState
{
    /// <summary>After this many, a batch reads anyway, so that a long repair cannot starve it.</summary>
    private const int MaxExtraBarriers = 32;

    private int _extraBarriers;

    /// <summary>True once this node has caught up with the leader since the batch arrived.</summary>
    public bool IsCaughtUp { get; set; }

    /// <summary>True once a command has needed or preferred this group's leader.</summary>
    public bool HasUsedLeader { get; set; }

    /// <summary>True once such a command has run, here or there, and was not only refused.</summary>
    public bool HasLeadersData { get; set; }

    /// <summary>True once a replica has handed a command back for its leader.</summary>
    public bool WasHandedBack { get; set; }

    /// <summary>The barrier for its reads, until it has seen how that ended.</summary>
    public object? Barrier { get; set; }

    /// <summary>The position for its linearizable reads, until it sends a command elsewhere.</summary>
    public ReadWait? Read { get; set; }

    /// <summary>The places of its writes that run again, and may have run before; null for none.</summary>
    public HashSet<int>? RepeatedWrites { get; set; }

    /// <summary>The limit with which it goes on after the one that it waits for.</summary>
    public int NextLimit { get; set; }

    /// <summary>Adds a place to <see cref="RepeatedWrites"/>.</summary>
    public void NoteRepeatedWrite(int at)
    {
        RepeatedWrites ??= [];
        RepeatedWrites.Add(at);
    }

    /// <summary>
    /// Has it take another barrier, which fetches the writes that are missing before those that came out of order. Call
    /// this before it goes on after a wait.
    /// </summary>
    public void ConfirmCaughtUp(Leadership leadership)
    {
        if (!IsCaughtUp || !leadership.HasWritesOutOfOrder)
            return;
        IsCaughtUp = ++_extraBarriers > MaxExtraBarriers;
    }
}
