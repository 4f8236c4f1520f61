using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Slices;

/// <summary>
/// What a long command has found when its slice of the store's time is over: the others have theirs, and the command
/// goes on in the next round. Its reply leaves as a whole. Used on the store's turn only.
/// </summary>
public sealed class SlicedReply : SlicedWork
{
    /// <summary>In the end the values are held twice: in their parts, and in the reply.</summary>
    internal const int Copies = 2;

    private readonly List<byte[]> _parts = [];
    private long _bytes;

    /// <inheritdoc/>
    public override bool HasRead => true;

    /// <summary>Where the command goes on, in its own terms.</summary>
    internal ulong Next { get; private set; }

    /// <summary>How much it has left to do, in its own terms.</summary>
    internal long Left { get; private set; }

    /// <summary>How many values it has found.</summary>
    internal int Count { get; private set; }

    /// <summary>What it has taken of the store's time, in timestamps.</summary>
    internal long Taken { get; private set; }

    /// <summary>The size of the reply so far.</summary>
    internal ReplyMeter Meter { get; set; }

    /// <summary>The command's state, if it is written as an iterator.</summary>
    internal SteppedRead? Read { get; init; }

    /// <summary>The size of the values found so far.</summary>
    internal long PartBytes => _bytes;

    /// <summary>The memory that it takes between slices.</summary>
    internal long SizeBytes => _bytes + (Read?.HeldBytes ?? 0);

    /// <summary>Drops the values found so far: the command writes its reply again from the start.</summary>
    internal void Clear()
    {
        _parts.Clear();
        (_bytes, Count) = (0, 0);
    }

    /// <summary>
    /// Keeps the values that the command wrote behind <paramref name="mark"/>, and suspends it.
    /// </summary>
    /// <param name="context">The command.</param>
    /// <param name="mark">From <see cref="ReplyWriter.BeginDeferred"/>.</param>
    /// <param name="count">How many values.</param>
    /// <param name="taken">What the slice took, in timestamps.</param>
    /// <param name="next">Where to go on.</param>
    /// <param name="left">How much is left to do.</param>
    /// <exception cref="ReplyTooLongException">All together are longer than a reply may be.</exception>
    internal void Suspend(ref CommandContext context, int mark, int count, long taken, ulong next, long left)
    {
        var part = context.Reply.Since(mark);
        _bytes += part.Length;
        if (_bytes > context.Limits.MaxReplyBytes)
            throw new ReplyTooLongException();
        if (Copies * _bytes > context.Host.ResultBytes)
            throw new ReplyTooLongException { LackingBytes = Copies * _bytes };
        _parts.Add(part.ToArray());
        Count += count;
        Taken += taken;
        (Next, Left) = (next, left);
        context.Suspend(this);
    }

    /// <summary>
    /// Writes the values of the earlier slices before those behind <paramref name="mark"/>; how many they are.
    /// </summary>
    internal int Complete(ref CommandContext context, int mark)
    {
        context.StartedAt -= Taken;
        _parts.Add(context.Reply.Since(mark).ToArray());
        context.Reply.Replace(mark, _parts);
        return Count;
    }
}
