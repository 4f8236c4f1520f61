using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Slices;

/// <summary>A point at which a <see cref="SteppedRead"/> may let others run, or ends with an error.</summary>
internal readonly record struct Step(string? Error);

/// <summary>The kind of aggregate that a <see cref="SteppedRead"/> replies with.</summary>
internal enum ReplyShape
{
    Array,
    Map,
    Set,
}

/// <summary>
/// A long read that is written as an iterator, which writes the elements of its reply and yields after each short step.
/// It must keep nothing that points into the keyspace across a step. It may be dropped, and started again.
/// It fails after the step in which its reply and what it holds exceed the memory for one result.
/// </summary>
internal sealed class SteppedRead
{
    private readonly SlicedReply _earlier;
    private readonly IEnumerator<Step> _steps;

    private SteppedRead(ref readonly CommandContext context, Func<SteppedRead, IEnumerable<Step>> steps)
    {
        (Reply, _earlier) = (context.Reply, new() { Read = this });
        _steps = steps(this).GetEnumerator();
    }

    /// <summary>Where the current step writes.</summary>
    public ReplyWriter Reply { get; private set; }

    public ReplyShape Shape { get; set; }

    /// <summary>The elements written so far; the pairs of a map.</summary>
    public int Count { get; set; }

    /// <summary>The memory that it takes besides its reply.</summary>
    public long HeldBytes { get; private set; }

    public static void Start(ref CommandContext context, Func<SteppedRead, IEnumerable<Step>> steps) =>
        new SteppedRead(in context, steps).Run(ref context);

    /// <summary>Runs the next slice of a command that has started; false if it has not.</summary>
    public static bool TryResume(ref CommandContext context)
    {
        if (context.IsNested || context.Client.Continuation is not SlicedReply { Read: { } read })
            return false;
        read.Run(ref context);
        return true;
    }

    /// <summary>Counts memory that it keeps. Yield between this and a large allocation.</summary>
    public void Hold(long bytes) => HeldBytes += bytes;

    public void Release(long bytes) => HeldBytes -= bytes;

    private static string Refusal(long roomBytes) =>
        $"OOM the command needs more than the {roomBytes} bytes that this node has for one result; ask for less at once";

    private void Run(ref CommandContext context)
    {
        Reply = context.Reply;
        var (mark, slice) = (Reply.BeginDeferred(), new TurnSlice(in context));
        var roomBytes = context.Host.RoomForRead(in context);
        while (_steps.MoveNext())
        {
            if (_steps.Current.Error is { } error)
            {
                Reply.Rollback();
                Reply.Error(error);
                return;
            }
            var neededBytes = HeldBytes + (SlicedReply.Copies * (_earlier.PartBytes + Reply.Since(mark).Length));
            if (neededBytes > roomBytes)
            {
                Reply.Rollback();
                context.ExceedLimit(Refusal(roomBytes));
                return;
            }
            if (!slice.IsOver())
                continue;
            _earlier.Suspend(ref context, mark, count: 0, slice.Taken, next: 0, left: 0);
            return;
        }
        if (context.Client.Continuation == _earlier)
            _earlier.Complete(ref context, mark);
        if (Shape == ReplyShape.Map)
            Reply.EndDeferredMap(mark, Count);
        else if (Shape == ReplyShape.Set)
            Reply.EndDeferredSet(mark, Count);
        else
            Reply.EndDeferredArray(mark, Count);
    }
}
