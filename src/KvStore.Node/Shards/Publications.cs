using System.Buffers;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Shards;

/// <summary>
/// Combines a busy node's publications while its replies wait for copies. The peer that confirms them has the mutations
/// already (<see cref="EarlyMutations"/>), and a publication for each round would cost more than the commands. No reply
/// relies on these, so a killed process loses nothing with them.
/// </summary>
internal sealed class Publications
{
    /// <summary>The other peers of a busy node lag by about this much more.</summary>
    private const long MaxDelayMs = 1;

    /// <summary>The last mutations of a burst wait this long, since a timer for each costs too much.</summary>
    private const long TrailingMs = 10;

    /// <summary>Sending a larger message twice costs more than its publication.</summary>
    private const int MaxMessageBytes = 6 * 1024;

    /// <summary>The combined message stays small enough for the mediator.</summary>
    private const int MaxBytes = 24 * 1024;

    private readonly ArrayBufferWriter<byte> _records = new();
    private Mutations? _combined;
    private long _publishedMs = long.MinValue / 2;

    /// <summary>When the owner must publish what waits, in elapsed time; null if nothing does.</summary>
    public long? DueAtMs => _combined is null ? null : _publishedMs + TrailingMs;

    /// <summary>Whether a message may wait. The first one after a pause does not.</summary>
    public bool MayHold(Mutations message, long nowMs)
    {
        if (message.Records.Length > MaxMessageBytes || message.HasPatch)
            return false;
        if (_combined is null)
            return nowMs - _publishedMs <= MaxDelayMs;
        return message.Origin == _combined.Origin && message.First == _combined.Last + 1;
    }

    /// <summary>Adds a message that <see cref="MayHold"/> allows. True if they should all be published now.</summary>
    public bool Hold(Mutations message, long nowMs)
    {
        _records.Write(message.Records.Span);
        var first = _combined?.First ?? message.First;
        _combined = message with { First = first, Count = (int)(message.Last - first + 1), Records = default };
        return _records.WrittenCount >= MaxBytes || nowMs - _publishedMs > MaxDelayMs;
    }

    /// <summary>Takes the waiting mutations as one message; null if there are none.</summary>
    public Mutations? Take()
    {
        if (_combined is not { } combined)
            return null;
        var message = combined with { Records = _records.WrittenSpan.ToArray() };
        _records.ResetWrittenCount();
        _combined = null;
        return message;
    }

    public void OnPublished(long nowMs) => _publishedMs = nowMs;
}
