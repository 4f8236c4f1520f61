using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Slices;

// A very large trim leaves its members to a removal, which writes one slice after each round. Its ranges are bounded by
// members and not by ranks, and it skips the members that were written after it began. So a writer that cannot be made
// to wait loses nothing. Admission suspends the other commands on the key. A flush in slices is a removal that locks
// its database. Followers send their reads to the leader meanwhile (SliceRecord). The write window paces the slices by
// the peers' acknowledgements.

/// <summary>
/// The deletions that a command has yet to write. They are written in slices, between other turns of the store, whether
/// or not the client is still there. The command is answered after the last slice.
/// </summary>
internal abstract class Removal : IContinuation
{
    private string? _error;

    /// <summary>The keyspace events that the command names, which are published with the last slice.</summary>
    public KeyEvent[] Events { get; init; } = [];

    /// <summary>The command. Set when the removal begins.</summary>
    public RemovingCommand Command { get; set; } = null!;

    /// <inheritdoc/>
    public bool IsOver => Lock.IsOver;

    /// <summary>The wait of the other commands on its key.</summary>
    public Wait Lock { get; } = new("removal");

    /// <inheritdoc/>
    public bool IsBlocked => false;

    /// <inheritdoc/>
    public Wait NextChange(Signals signals) => Lock;

    /// <summary>Writes the next deletions. True if they were the last.</summary>
    /// <param name="context">The command, with a reply that is not sent.</param>
    public abstract bool RemoveSlice(ref CommandContext context);

    /// <summary>Ends it, with an error if it could not be completed.</summary>
    public void End(string? error)
    {
        _error = error;
        Lock.End();
    }

    /// <summary>Writes the command's reply, once it is over.</summary>
    public void WriteReply(ReplyWriter writer)
    {
        if (_error is null)
            WriteResult(writer);
        else
            writer.Error(_error);
    }

    /// <summary>Writes the reply of a removal that was completed.</summary>
    protected abstract void WriteResult(ReplyWriter writer);
}

/// <summary>The command that began a <see cref="Removal"/>.</summary>
/// <param name="Shape">The command.</param>
/// <param name="Arguments">Its own copy of the arguments.</param>
/// <param name="Client">The connection for which it runs.</param>
/// <param name="Key">The key that it locks; null for a flush.</param>
/// <param name="Region">The keys that it may write to.</param>
/// <param name="Pins">The pins of that region.</param>
/// <param name="Clock">The replica's clock when it began. Members that were written later stay.</param>
internal sealed record RemovingCommand(
    CommandShape Shape, ArgumentList Arguments, ICommandClient Client, byte[]? Key, KeyRegion Region, PinTable Pins,
    ulong Clock)
{
    /// <summary>Its region under the current pins.</summary>
    public KeyRegion RegionIn(Groups groups) => groups.Map.Pins.Translate(Region, Pins);
}
