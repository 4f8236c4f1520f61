using KvStore.Core.Binary;
using KvStore.Core.Replication.Leading;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Sessions;

/// <summary>Consecutive commands of a batch that were forwarded to the leader and are not all answered yet.</summary>
/// <param name="call">The request.</param>
/// <param name="commands">How many requests of the batch it covers; 0 for a read barrier.</param>
/// <param name="startedAt">The timestamp at which it was submitted.</param>
internal sealed class ForwardedRun(ForwardedCall call, int commands, long startedAt) : ISuspension
{
    // The status byte comes first.
    private int _offset = 1;

    public ForwardedCall Call => call;

    public bool IsBarrier { get; } = commands == 0;

    public long StartedAt => startedAt;

    /// <summary>The requests that still need a reply.</summary>
    public int Remaining { get; set; } = commands;

    /// <summary>True until the first reply is taken.</summary>
    public bool IsAtStart => _offset == 1;

    public bool HasReply => _offset < call.Reply.Length;

    /// <inheritdoc/>
    public bool IsOver => call.Outcome != ForwardOutcome.Pending;

    /// <summary>Takes the next block of the leader's reply.</summary>
    public ReadOnlySpan<byte> TakeReply()
    {
        var from = new ByteReader(call.Reply[_offset..], "reply of the leader");
        var block = from.Block();
        _offset += from.Position;
        return block.Span;
    }
}
